package io.synap.logs.query.records;

import io.synap.logs.parse.KeywordSet;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Finds the text of exceptions that OTLP, GELF, ECS and Loki's metadata send beside the line, so that searches see it. Stateless. */
public final class ExceptionAttributes {
    private static final KeywordSet WORDS =
            new KeywordSet("exception exc error err stack traceback backtrace throwable thrown");

    private ExceptionAttributes() {}

    /** The values of such attributes that the body does not contain, ordered by name. */
    public static List<String> textsOf(ParsedLogEntry entry) {
        Map<String, String> found = null;
        for (Map.Entry<String, String> attribute : entry.fields().entrySet()) {
            if (isExceptionAttribute(attribute.getKey()) && !entry.body().contains(attribute.getValue())) {
                found = found != null ? found : new TreeMap<>();
                found.put(attribute.getKey(), attribute.getValue());
            }
        }
        return found == null ? List.of() : List.copyOf(found.values());
    }

    /** The body, and each of {@link #textsOf} on a further line. */
    public static String withBody(ParsedLogEntry entry) {
        List<String> texts = textsOf(entry);
        return texts.isEmpty() ? entry.body() : entry.body() + "\n" + String.join("\n", texts);
    }

    /** Whether a word of the name does, as in exception.message, exc_info or StackTrace. */
    private static boolean isExceptionAttribute(String name) {
        for (int from = 0, to = 1; to <= name.length(); to++) {
            if (to == name.length() || name.charAt(to) < 'a') {
                if (WORDS.contains(name, from, to)) {
                    return true;
                }
                from = to < name.length() && Character.isLetter(name.charAt(to)) ? to : to + 1;
            }
        }
        return name.endsWith("stacktrace") || name.equals("full_message") || name.equals("@x");
    }
}
