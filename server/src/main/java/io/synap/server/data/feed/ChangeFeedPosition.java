package io.synap.server.data.feed;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.nio.ByteBuffer;
import java.util.Base64;

/**
 * A position in the feed: the sequence of each shard in a replication history. Immutable. The text form is a cursor, in
 * URL-safe base64: a u8 version, the 16-byte history ID, and the sequence of each shard as a varint.
 */
public record ChangeFeedPosition(ReplicationHistoryId history, ShardSequenceVector sequences) {
    private static final byte VERSION = 1;
    private static final int SEQUENCE_BITS = 48;

    /** The version byte, the history ID, and at most 7 varint bytes for each shard's 48-bit sequence. */
    private static final int BYTES_MAX = 1 + 16 + HashSlots.SHARDS * 7;

    /** Maximum length of a cursor in characters. */
    public static final int CURSOR_CHARS_MAX = (BYTES_MAX * 4 + 2) / 3;

    /** The text form. */
    public String cursor() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
        bytes.put(VERSION).putLong(history.high()).putLong(history.low());
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            long rest = sequences.get(shard);
            while (rest >= 0x80) {
                bytes.put((byte) (rest | 0x80));
                rest >>>= 7;
            }
            bytes.put((byte) rest);
        }
        byte[] used = new byte[bytes.position()];
        bytes.get(0, used);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(used);
    }

    /**
     * Parses a cursor.
     *
     * @throws SynapException INVALID_CURSOR if it is malformed
     */
    public static ChangeFeedPosition parse(String cursor) {
        if (cursor.length() > CURSOR_CHARS_MAX) {
            throw invalid();
        }
        byte[] decoded;
        try {
            decoded = Base64.getUrlDecoder().decode(cursor);
        } catch (IllegalArgumentException e) {
            throw invalid();
        }
        ByteBuffer bytes = ByteBuffer.wrap(decoded);
        if (bytes.remaining() < 1 + 16 + HashSlots.SHARDS || bytes.get() != VERSION) {
            throw invalid();
        }
        ReplicationHistoryId history = new ReplicationHistoryId(bytes.getLong(), bytes.getLong());
        long[] sequences = new long[HashSlots.SHARDS];
        for (int shard = 0; shard < sequences.length; shard++) {
            sequences[shard] = sequence(bytes);
        }
        if (bytes.hasRemaining()) {
            throw invalid();
        }
        return new ChangeFeedPosition(history, ShardSequenceVector.of(sequences));
    }

    private static long sequence(ByteBuffer bytes) {
        long sequence = 0;
        for (int bits = 0; bits < SEQUENCE_BITS + 1; bits += 7) {
            if (!bytes.hasRemaining()) {
                throw invalid();
            }
            byte octet = bytes.get();
            sequence |= (octet & 0x7fL) << bits;
            if (octet >= 0) {
                return sequence;
            }
        }
        throw invalid();
    }

    private static SynapException invalid() {
        return new SynapException(ErrorCode.INVALID_CURSOR);
    }
}
