package io.synap.logs.query.loki;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Converts a mined log template, such as {@code user <*> logged in}, to an argument for LogQL's pattern filter
 * {@code |>}, such as {@code <_>user <_> logged in}.
 *
 * <p>The template describes only the parsed message, while the filter is applied to the raw line, which may have a
 * header or escaped characters. So the filter keeps only the template text that occurs in the line, and has wildcards
 * elsewhere. Immutable.
 */
final class LokiPatternFilter {
    private static final String WILDCARD = "<_>";
    /**
     * Matches template text that cannot be a literal in the filter: the template's wildcard, an opening angle bracket
     * that LogQL could read as the start of a placeholder, and the "xx" of a masked HTTP status such as 5xx.
     */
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
                // Keep a fragment of a literal only if it has a letter or digit.
                if (part.equals(literal) || part.codePoints().anyMatch(Character::isLetterOrDigit)) {
                    int foundAt = line.indexOf(part, linePosition);
                    filter.append(foundAt > linePosition ? WILDCARD : "").append(part);
                    linePosition = foundAt + part.length();
                }
                from = part.isEmpty() ? tokenEnd(literal, from) : from + part.length();
            }
        }
        return filter.append(linePosition < line.length() ? WILDCARD : "").toString();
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

    /**
     * Returns the end of the token at {@code from}. A token is a run of letters and digits, or any other single
     * character.
     */
    private static int tokenEnd(String text, int from) {
        int end = from;
        while (end < text.length() && Character.isLetterOrDigit(text.charAt(end))) {
            end++;
        }
        return end > from ? end : text.offsetByCodePoints(from, 1);
    }
}
