package io.synap.protocol.tiering;

import java.util.HexFormat;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The id of a history file: 128 random bits that the leader generates for one operation. An id therefore identifies the
 * same bytes on every replica, and a later leader never reuses it.
 */
public record HistoryFileId(long high, long low) {
    private static final int HALF_DIGITS = 16;
    private static final Pattern NAME = Pattern.compile("[0-9a-f]{32}");

    /** @param random must not repeat the numbers of another process */
    public static HistoryFileId random(RandomGenerator random) {
        return new HistoryFileId(random.nextLong(), random.nextLong());
    }

    /** The inverse of {@link #toString}; null for any other text. */
    public static @Nullable HistoryFileId parse(String text) {
        if (!NAME.matcher(text).matches()) {
            return null;
        }
        return new HistoryFileId(
                HexFormat.fromHexDigitsToLong(text, 0, HALF_DIGITS),
                HexFormat.fromHexDigitsToLong(text, HALF_DIGITS, 2 * HALF_DIGITS));
    }

    /** 32 hexadecimal digits, which are also the name of the file. */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }
}
