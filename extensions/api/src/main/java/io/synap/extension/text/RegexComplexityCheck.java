package io.synap.extension.text;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.util.ArrayDeque;
import java.util.Deque;

/** Detects regular expressions that RE2/J cannot compile in bounded time and memory. Stateless. */
final class RegexComplexityCheck {
    /** Enough characters for the longest match of {@link #REPETITION}. */
    private static final int REPETITION_CHARS_MAX = 22;

    /**
     * The size limit. A literal character costs 1; operators cost more, because RE2/J recurses through operator chains.
     */
    static final int SIZE_MAX = 10_000;

    private static final int UNICODE_CLASS_SIZE = 50;
    private static final int OPERATOR_SIZE = 4;
    private static final int DEPTH_MAX = 64;
    private static final Pattern REPETITION = Pattern.compile("\\{(\\d{1,9})(,(\\d{0,9}))?\\}");
    private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[msU]*i");
    private static final Pattern ESCAPE = Pattern.compile("(?s)\\\\(?:x\\{0*([[:xdigit:]]{1,6})\\}|(.))");
    private static final Pattern LETTER_WITHOUT_FOLD = Pattern.compile("[\\x{1c80}-\\x{1c88}]");
    private static final Pattern RANGE_WITHOUT_FOLD = Pattern.compile("[\\x00-\\x{1c88}]-[\\x{1c80}-\\x{10ffff}]");

    private RegexComplexityCheck() {}

    /**
     * Guards against an infinite loop in RE2/J 1.8, whose case-folding tables lack U+1C80 to U+1C88 although Java maps
     * them.
     *
     * @throws IllegalArgumentException if a case-insensitive expression contains one of these letters, even in a
     *     range
     */
    static void checkCaseFolding(String regex) {
        // A case-sensitive expression skips the loop.
        int index = IGNORES_CASE.matcher(regex).find() ? 0 : regex.length();
        while (index < regex.length()) {
            int end = Math.min(itemEnd(regex, index), regex.length());
            String item = unescape(regex.substring(index, end));
            if (LETTER_WITHOUT_FOLD.matcher(item).find()
                    || RANGE_WITHOUT_FOLD.matcher(item).find()) {
                throw new IllegalArgumentException(
                        "with (?i), a regular expression cannot have the letters U+1C80 to U+1C88 or a range that"
                                + " includes them; use a class such as [^[:ascii:]]");
            }
            index = end;
        }
    }

    private static String unescape(String item) {
        StringBuilder text = new StringBuilder();
        Matcher escape = ESCAPE.matcher(item);
        int index = 0;
        while (escape.find()) {
            String digits = escape.group(1);
            text.append(item, /* start= */ index, /* end= */ escape.start())
                    .appendCodePoint(
                            digits == null
                                    ? item.codePointAt(escape.start(2))
                                    : Math.min(Integer.parseInt(digits, 16), Character.MAX_CODE_POINT));
            index = escape.end();
        }
        return text.append(item, index, item.length()).toString();
    }

    /**
     * Estimates an upper bound of the compiled size, and stops counting above the limit. RE2/J expands a counted
     * repetition into copies of its operand, so the scan tracks the size of the preceding character, class or group.
     */
    static long estimateSize(String regex) {
        Deque<Long> sizesAtGroupStart = new ArrayDeque<>();
        long size = 0;
        long operandSize = 0;
        int index = 0;
        while (index < regex.length() && size <= SIZE_MAX) {
            char character = regex.charAt(index);
            int end = itemEnd(regex, index);
            long itemSize = "()|*+?^$".indexOf(character) >= 0
                            || regex.startsWith("\\b", index)
                            || regex.startsWith("\\B", index)
                    ? OPERATOR_SIZE
                    : 1;
            // Count the Unicode property classes in this item.
            long unicodeClassesSize = UNICODE_CLASS_SIZE
                    * (regex.substring(index, Math.min(end, regex.length())).split("\\\\[pP]", -1).length - 1L);
            itemSize += unicodeClassesSize;
            var repetition = REPETITION.matcher(
                    character == '{'
                            ? regex.substring(index, Math.min(regex.length(), index + REPETITION_CHARS_MAX))
                            : "");
            if (repetition.lookingAt()) {
                long repeatMin = Long.parseLong(repetition.group(1));
                String upper = repetition.group(3);
                long repeatMax = upper == null
                        ? repeatMin
                        : upper.isEmpty() ? repeatMin + 1 : Math.max(repeatMin, Long.parseLong(upper));
                // One copy of the operand is already counted. Each optional copy also needs an operator.
                itemSize = operandSize * Math.max(0, repeatMax - 1) + (repeatMax - repeatMin) * OPERATOR_SIZE;
                operandSize += itemSize;
                end = index + repetition.end();
            } else if (character == '(' && end == index + 1) {
                sizesAtGroupStart.push(size);
            } else if (character == ')' && !sizesAtGroupStart.isEmpty()) {
                operandSize = size + itemSize - sizesAtGroupStart.pop();
            } else if ("(*+?".indexOf(character) >= 0 || regex.startsWith("\\Q", index)) {
                // A repetition after inline flags or an empty quoted literal applies to the preceding operand.
                itemSize = Math.max(itemSize, end - index);
                operandSize += itemSize;
            } else {
                operandSize = itemSize - unicodeClassesSize;
            }
            // Excessive nesting is rejected by pushing the size over the limit.
            size += sizesAtGroupStart.size() > DEPTH_MAX ? SIZE_MAX : itemSize;
            index = end;
        }
        return size;
    }

    /** Returns the end of the character, escape, character class or inline flag group at {@code start}. */
    private static int itemEnd(String regex, int start) {
        if (regex.startsWith("\\Q", start)) {
            int end = regex.indexOf("\\E", start);
            return end < 0 ? regex.length() : end + 2;
        }
        if (regex.startsWith("\\x{", start)) {
            return Math.max(start + 2, regex.indexOf('}', start) + 1);
        }
        if (regex.startsWith("(?", start)) {
            int end = start + 2;
            while (end < regex.length() && "imsU-".indexOf(regex.charAt(end)) >= 0) {
                end++;
            }
            return regex.startsWith(")", end) ? end + 1 : start + 1;
        }
        if (regex.charAt(start) != '[') {
            return start + (regex.charAt(start) == '\\' ? 2 : 1);
        }
        // In a character class, a leading ] is a literal, and a POSIX class such as [:alpha:] is skipped as a whole.
        int first = start + (regex.startsWith("[^", start) ? 2 : 1);
        int index = first;
        while (index < regex.length() && (index == first || regex.charAt(index) != ']')) {
            int nameEnd = regex.startsWith("[:", index) ? regex.indexOf(":]", index) : -1;
            index = nameEnd >= 0 ? nameEnd + 2 : index + (regex.charAt(index) == '\\' ? 2 : 1);
        }
        return index + 1;
    }
}
