package io.synap.server.transport.http.openapi;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A section of a text resource in the folder {@code openapi}: a line {@code [heading] text}, and the lines below it. An
 * indented line continues the previous line, and a line that starts with {@code #} is a comment. Immutable.
 */
record OpenApiTextSection(String heading, String text, List<String> lines) {
    static List<OpenApiTextSection> read(String file) {
        List<OpenApiTextSection> sections = new ArrayList<>();
        for (String part : content(file).replaceAll("\\R +", " ").split("(?m)^\\[", -1)) {
            List<String> lines = part.lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
            if (!lines.isEmpty()) {
                String[] first = lines.getFirst().split("]", 2);
                sections.add(new OpenApiTextSection(first[0], first[1].strip(), lines.subList(1, lines.size())));
            }
        }
        return sections;
    }

    private static String content(String file) {
        try (InputStream in = OpenApiTextSection.class.getResourceAsStream(file + ".txt")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
