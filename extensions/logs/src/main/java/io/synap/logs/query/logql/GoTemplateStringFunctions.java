package io.synap.logs.query.logql;

/**
 * The string functions of templates. A result above {@link GoTemplate#LENGTH_MAX} is refused before it is made.
 * Stateless.
 */
final class GoTemplateStringFunctions {
    private GoTemplateStringFunctions() {}

    /** Pads a string to the width. A longer string is returned unchanged. */
    static String padded(String text, long width, boolean isLeftAligned, String filler) {
        GoTemplate.checkLength(width);
        String padding = filler.repeat((int) Math.max(0, width - text.codePointCount(0, text.length())));
        return isLeftAligned ? text + padding : padding + text;
    }

    /** Returns the code points in [start, end), clamped to the string. */
    static String substring(String text, long start, long end) {
        int length = text.codePointCount(0, text.length());
        int first = Math.clamp(start, 0, length);
        return text.substring(
                text.offsetByCodePoints(0, first), text.offsetByCodePoints(0, Math.clamp(end, first, length)));
    }

    static String title(String text) {
        StringBuilder title = new StringBuilder(text);
        for (int i = 0; i < text.length(); i++) {
            if (i == 0 || !(Character.isLetterOrDigit(text.charAt(i - 1)) || text.charAt(i - 1) == '_')) {
                title.setCharAt(i, Character.toTitleCase(text.charAt(i)));
            }
        }
        return title.toString();
    }

    /** @param times the most replacements; negative for no limit */
    static String replace(String text, String old, String replacement, long times) {
        StringBuilder result = new StringBuilder();
        int next = 0;
        int matchIndex = text.indexOf(old);
        for (long done = 0; matchIndex >= 0 && done != times; done++) {
            GoTemplate.checkLength(
                    result.append(text, next, matchIndex).append(replacement).length());
            next = matchIndex + old.length();
            matchIndex = matchIndex == text.length() ? -1 : text.indexOf(old, Math.max(next, matchIndex + 1));
        }
        return result.append(text, next, text.length()).toString();
    }

    static String repeat(String text, long times) {
        GoTemplate.checkLength(times);
        GoTemplate.checkLength(times * text.length());
        return text.repeat(Math.clamp(times, -1, Integer.MAX_VALUE));
    }

    static String indent(String text, long width) {
        String blanks = repeat(" ", width);
        return blanks + replace(text, "\n", "\n" + blanks, -1);
    }

    static String last(String text, long count) {
        return substring(text, text.codePointCount(0, text.length()) - count, text.length());
    }

    static String trim(String text, String characters, boolean trimsLeft, boolean trimsRight) {
        int start = 0;
        int end = text.length();
        while (trimsLeft && start < end && characters.indexOf(text.charAt(start)) >= 0) {
            start++;
        }
        while (trimsRight && start < end && characters.indexOf(text.charAt(end - 1)) >= 0) {
            end--;
        }
        return text.substring(start, end);
    }

    static String withoutPrefix(String text, String prefix) {
        return text.startsWith(prefix) ? text.substring(prefix.length()) : text;
    }

    static String withoutSuffix(String text, String suffix) {
        return text.endsWith(suffix) ? text.substring(0, text.length() - suffix.length()) : text;
    }
}
