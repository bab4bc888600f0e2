package io.synap.extension.command;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A pattern of SQL's LIKE: {@code %} is any text, {@code _} is one character, and a backslash makes the next character
 * literal. A test reads each character of the text once: bit n of its state says that n symbols have matched. Immutable.
 */
final class SqlLikePattern implements Predicate<String> {
    private final long[] repeats;
    private final long[] anyCharacter;
    private final long[][] ascii = new long[128][];
    private final Map<Integer, long[]> others = new HashMap<>();
    private final int symbols;

    SqlLikePattern(String pattern) {
        int[] points = pattern.codePoints().toArray();
        repeats = new long[points.length / Long.SIZE + 1];
        anyCharacter = new long[repeats.length];
        int count = 0;
        boolean escaped = false;
        for (int point : points) {
            if (escaped || (point != '%' && point != '_' && point != '\\')) {
                set(others.computeIfAbsent(point, each -> new long[repeats.length]), ++count);
            } else if (point == '%') {
                set(repeats, count);
            } else if (point == '_') {
                set(anyCharacter, ++count);
            }
            escaped = !escaped && point == '\\';
        }
        if (escaped) {
            throw ExtensionRequest.invalid("a pattern of like must not end with a backslash");
        }
        symbols = count;
        for (int point = 0; point < ascii.length; point++) {
            ascii[point] = others.getOrDefault(point, anyCharacter);
        }
    }

    private static void set(long[] bits, int bit) {
        bits[bit / Long.SIZE] |= 1L << bit;
    }

    @Override
    public boolean test(String text) {
        long[] state = new long[repeats.length];
        state[0] = 1;
        for (int at = 0; at < text.length(); ) {
            int point = text.codePointAt(at);
            at += Character.charCount(point);
            long[] fits = point < ascii.length ? ascii[point] : others.getOrDefault(point, anyCharacter);
            long carry = 0;
            for (int word = 0; word < state.length; word++) {
                long before = state[word];
                state[word] = ((before << 1 | carry) & (fits[word] | anyCharacter[word])) | (before & repeats[word]);
                carry = before >>> (Long.SIZE - 1);
            }
        }
        return (state[symbols / Long.SIZE] & 1L << symbols) != 0;
    }
}
