package io.synap.server.data.feed;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.nio.ByteBuffer;

/**
 * A position in the log of one server or shard group: the sequence of each shard in a replication history. Immutable. The text form is a cursor, in
 * URL-safe base64: a u8 version, the 16-byte history ID, and the sequence of each shard as a varint.
 */
public record ChangeFeedPosition(ReplicationHistoryId history, ShardSequenceVector sequences) {
    private static final byte VERSION = 1;

    /** The version byte, the history ID, and a varint for each shard's sequence. */
    private static final int BYTES_MAX = 1 + 16 + HashSlots.SHARDS * FeedCursorCodec.SEQUENCE_BYTES_MAX;

    /** Maximum length of a cursor in characters. */
    public static final int CURSOR_CHARS_MAX = (BYTES_MAX * 4 + 2) / 3;

    /** The text form. */
    public String cursor() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
        bytes.put(VERSION).putLong(history.high()).putLong(history.low());
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            FeedCursorCodec.putVarint(bytes, sequences.get(shard));
        }
        return FeedCursorCodec.encode(bytes);
    }

    /**
     * Parses a cursor.
     *
     * @throws SynapException INVALID_CURSOR if it is malformed
     */
    public static ChangeFeedPosition parse(String cursor) {
        ByteBuffer bytes = FeedCursorCodec.decode(cursor, CURSOR_CHARS_MAX);
        FeedCursorCodec.require(bytes.remaining() >= 1 + 16 + HashSlots.SHARDS && bytes.get() == VERSION);
        ReplicationHistoryId history = new ReplicationHistoryId(bytes.getLong(), bytes.getLong());
        long[] sequences = new long[HashSlots.SHARDS];
        for (int shard = 0; shard < sequences.length; shard++) {
            sequences[shard] = FeedCursorCodec.getVarint(bytes, FeedCursorCodec.SEQUENCE_BYTES_MAX);
        }
        FeedCursorCodec.require(!bytes.hasRemaining());
        return new ChangeFeedPosition(history, ShardSequenceVector.of(sequences));
    }
}
