package io.synap.logs.query.loki;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Turns a template into an argument of LogQL's filter {@code |>}. The template is that of the message, but the filter sees the whole
 * line, with its header, its escapes and its lists. So the filter gets those parts of the template that a line really has. Immutable.
 */
final class LokiPatternFilter {
    private static final String ANY = "<_>";
    /** LogQL takes a word in angle brackets as a placeholder. The last alternative is the end of a status class. */
    private static final Pattern PLACEHOLDER = Pattern.compile("<\\*>|<(?=\\w)|<$|<(?=<)|(?<= [1-5])xx");

    private final List<String> constants;

    LokiPatternFilter(String template) {
        constants = PLACEHOLDER.splitAsStream(template).toList();
    }

    /** A filter that matches this line. As in LogQL, each text is at its first occurrence, and a placeholder is never empty. */
    String matching(String line) {
        StringBuilder filter = new StringBuilder();
        int next = 0;
        for (String constant : constants) {
            for (int from = 0; from < constant.length(); ) {
                String part = longestPart(constant, from, line, next);
                if (part.equals(constant) || part.codePoints().anyMatch(Character::isLetterOrDigit)) {
                    int at = line.indexOf(part, next);
                    filter.append(at > next ? ANY : "").append(part);
                    next = at + part.length();
                }
                from = part.isEmpty() ? tokenEnd(constant, from) : from + part.length();
            }
        }
        return filter.append(next < line.length() ? ANY : "").toString();
    }

    /** The most tokens of a constant, from an index on, that the rest of the line has in a row. */
    private static String longestPart(String constant, int from, String line, int next) {
        if (line.indexOf(constant.substring(from), next) >= 0) {
            return constant.substring(from);
        }
        int to = from;
        for (int at = next; (at = line.indexOf(constant.substring(from, tokenEnd(constant, to)), at)) >= 0; ) {
            to = tokenEnd(constant, to);
        }
        // It could form a placeholder with the next part.
        return constant.substring(from, to > from && constant.charAt(to - 1) == '<' ? to - 1 : to);
    }

    private static int tokenEnd(String text, int from) {
        int end = from;
        while (end < text.length() && Character.isLetterOrDigit(text.charAt(end))) {
            end++;
        }
        return end > from ? end : text.offsetByCodePoints(from, 1);
    }
}
