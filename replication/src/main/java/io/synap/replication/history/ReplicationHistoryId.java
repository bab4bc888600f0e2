package io.synap.replication.history;

import java.util.HexFormat;
import java.util.random.RandomGenerator;

/** The id of a history: 128 random bits. */
public record ReplicationHistoryId(long high, long low) {
    /** Stands for no history. A copy of a data directory has this id until a server uses it. */
    public static final ReplicationHistoryId NONE = new ReplicationHistoryId(0, 0);

    public static ReplicationHistoryId random(RandomGenerator random) {
        return new ReplicationHistoryId(random.nextLong(), random.nextLong());
    }

    /** Parses the format of {@link #toString}. */
    public static ReplicationHistoryId parse(String text) {
        if (text.length() != 32) {
            throw new IllegalArgumentException("a history id has 32 hexadecimal digits: " + text);
        }
        return new ReplicationHistoryId(
                HexFormat.fromHexDigitsToLong(text, 0, 16), HexFormat.fromHexDigitsToLong(text, 16, 32));
    }

    /** 32 hexadecimal digits. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(high) + hex.toHexDigits(low);
    }
}
