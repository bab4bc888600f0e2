package io.synap.logs.query.loki;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Converts a template to an argument for LogQL's pattern filter {@code |>}. The template describes only the message,
 * while the filter sees the whole line with its header, escapes and lists. So the filter uses only those parts of the
 * template that occur in the line. Immutable.
 */
final class LokiPatternFilter {
    private static final String ANY = "<_>";
    /** LogQL takes a word in angle brackets as a placeholder. The last alternative is the end of a status class. */
    private static final Pattern PLACEHOLDER = Pattern.compile("<\\*>|<(?=\\w)|<$|<(?=<)|(?<= [1-5])xx");

    private final List<String> literals;

    LokiPatternFilter(String template) {
        literals = PLACEHOLDER.splitAsStream(template).toList();
    }

    /**
     * Builds a filter that matches this line. As in LogQL, each literal matches its first occurrence, and a placeholder
     * is never empty.
     */
    String filterFor(String line) {
        StringBuilder filter = new StringBuilder();
        int linePosition = 0;
        for (String literal : literals) {
            for (int from = 0; from < literal.length(); ) {
                String part = longestPart(literal, from, line, linePosition);
                if (part.equals(literal) || part.codePoints().anyMatch(Character::isLetterOrDigit)) {
                    int foundAt = line.indexOf(part, linePosition);
                    filter.append(foundAt > linePosition ? ANY : "").append(part);
                    linePosition = foundAt + part.length();
                }
                from = part.isEmpty() ? tokenEnd(literal, from) : from + part.length();
            }
        }
        return filter.append(linePosition < line.length() ? ANY : "").toString();
    }

    /**
     * Returns the longest run of the literal's tokens, starting at {@code from}, that occurs in the rest of the line.
     */
    private static String longestPart(String literal, int from, String line, int linePosition) {
        if (line.indexOf(literal.substring(from), linePosition) >= 0) {
            return literal.substring(from);
        }
        int to = from;
        for (int foundAt = linePosition;
                (foundAt = line.indexOf(literal.substring(from, tokenEnd(literal, to)), foundAt)) >= 0; ) {
            to = tokenEnd(literal, to);
        }
        // Drop a trailing angle bracket, which could form a placeholder with the next part.
        return literal.substring(from, to > from && literal.charAt(to - 1) == '<' ? to - 1 : to);
    }

    private static int tokenEnd(String text, int from) {
        int end = from;
        while (end < text.length() && Character.isLetterOrDigit(text.charAt(end))) {
            end++;
        }
        return end > from ? end : text.offsetByCodePoints(from, 1);
    }
}
