package io.synap.logs.query.logql;

import java.util.ArrayList;
import java.util.List;

/**
 * A pattern such as {@code <ip> - <_> "<method>}, of the parser {@code pattern} and of the filter {@code |>}.
 *
 * @param literals the text before each capture, and that after the last one; only the first and the last can be empty
 */
record LogQlLinePattern(List<String> literals, List<String> captures) {
    /** @throws IllegalArgumentException if the pattern is invalid, or does not suit its use */
    static LogQlLinePattern parse(String pattern, boolean isFilter) {
        List<String> literals = new ArrayList<>();
        List<String> captures = new ArrayList<>();
        int next = 0;
        for (int open = pattern.indexOf('<'); open >= 0; open = pattern.indexOf('<', open + 1)) {
            int close = open + 1;
            while (close < pattern.length() && LabelSets.isNameChar(pattern.charAt(close))) {
                close++;
            }
            if (close == open + 1 || !pattern.startsWith(">", close) || LogQlLexer.isDigit(pattern.charAt(open + 1))) {
                continue;
            }
            String name = pattern.substring(open + 1, close);
            if (open == next && !captures.isEmpty()) {
                throw new IllegalArgumentException(
                        "found consecutive capture <" + name + ">: a text must be between captures");
            }
            if (!name.equals("_") && (isFilter || captures.contains(name))) {
                throw new IllegalArgumentException(
                        (isFilter ? "named captures are not allowed: " : "duplicate capture name: ") + name);
            }
            literals.add(pattern.substring(next, open));
            captures.add(name);
            next = close + 1;
        }
        literals.add(pattern.substring(next));
        if (!isFilter && captures.stream().allMatch("_"::equals)) {
            throw new IllegalArgumentException("at least one named capture is required");
        }
        return new LogQlLinePattern(literals, captures);
    }

    /** If the text after a capture is missing, the capture takes the rest of the line. */
    void extract(LogQlPipelineLine entry) {
        String text = entry.text();
        if (text.isEmpty() || !text.startsWith(literals.getFirst())) {
            return;
        }
        int next = literals.getFirst().length();
        for (int i = 0; i < captures.size(); i++) {
            String after = literals.get(i + 1);
            int end = after.isEmpty() ? -1 : text.indexOf(after, next);
            if (!captures.get(i).equals("_")) {
                entry.extract(captures.get(i), text.substring(next, end < 0 ? text.length() : end));
            }
            if (end < 0) {
                return;
            }
            next = end + after.length();
        }
    }

    /**
     * Whether the line matches. Each capture needs at least one character. As in Loki, the first literal is not
     * anchored.
     */
    boolean matches(String text) {
        int next = text.indexOf(literals.getFirst());
        if (next < 0) {
            return false;
        }
        next += literals.getFirst().length();
        for (String after : literals.subList(1, literals.size())) {
            int end = after.isEmpty() ? text.length() : text.indexOf(after, next);
            if (end <= next) {
                return false;
            }
            next = end + after.length();
        }
        return next == text.length();
    }
}
