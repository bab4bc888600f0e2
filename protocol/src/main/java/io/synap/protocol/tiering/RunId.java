package io.synap.protocol.tiering;

import java.util.HexFormat;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The name of a run's content: 128 random bits that the leader generates for one operation. So the name means the same bytes on every
 * copy, and a later leader never reuses it.
 */
public record RunId(long high, long low) {
    private static final int HALF_DIGITS = 16;

    /** @param random must not repeat the numbers of another process */
    public static RunId random(RandomGenerator random) {
        return new RunId(random.nextLong(), random.nextLong());
    }

    /** The inverse of {@link #toString}; null for any other text. */
    public static @Nullable RunId parse(String text) {
        if (!text.matches("[0-9a-f]{32}")) {
            return null;
        }
        return new RunId(
                HexFormat.fromHexDigitsToLong(text, 0, HALF_DIGITS),
                HexFormat.fromHexDigitsToLong(text, HALF_DIGITS, 2 * HALF_DIGITS));
    }

    /** 32 hexadecimal digits, which are also the name of the file. */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }
}
