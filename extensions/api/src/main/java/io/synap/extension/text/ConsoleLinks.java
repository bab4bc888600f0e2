package io.synap.extension.text;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Builds links to pages of the web console. Thread-safe. */
public final class ConsoleLinks {
    private ConsoleLinks() {}

    /** @param parameters alternating names and values; pairs with an empty value are omitted */
    public static String page(String page, String... parameters) {
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        for (int i = 0; i < parameters.length; i += 2) {
            if (!parameters[i + 1].isEmpty()) {
                query.add(parameters[i] + "=" + URLEncoder.encode(parameters[i + 1], StandardCharsets.UTF_8));
            }
        }
        return "/#/" + page + query;
    }

    /** Returns the link to a tab of a log project. */
    public static String path(String project, String tab, String... parameters) {
        return page(
                "logs",
                Stream.concat(Stream.of("name", project, "tab", tab), Stream.of(parameters))
                        .toArray(String[]::new));
    }
}
