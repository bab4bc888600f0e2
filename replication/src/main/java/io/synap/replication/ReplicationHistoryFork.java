package io.synap.replication;

import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.ShardControlOperation;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.log.OperationLog;
import java.io.IOException;

/** Starts a new history that may lack the last operations of the previous one. Stateless. */
final class ReplicationHistoryFork {
    /** Sequences have 48 bits, of which one is used for other purposes. That is enough for 32,000 such starts. */
    private static final long SEQUENCE_MAX = 1L << 47;

    private ReplicationHistoryFork() {}

    /**
     * Skips numbers in every shard, durably. This must be done before the server accepts requests: lost operations had
     * numbers that clients may still hold, and these must not be used again.
     */
    static void skipSequences(StateMachine machine, OperationLog log) throws IOException {
        long position = 0;
        try (FileIoBuffer buffer = new FileIoBuffer(EncodedOperation.PREFIX_BYTES_MAX)) {
            long skip = buffer.address();
            int length = OperationCodec.encode(new ShardControlOperation.Skip(), skip);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                long sequence = EncodedOperation.sequenceAfter(machine.sequence(shard), skip);
                if (sequence < SEQUENCE_MAX) {
                    // Not the wall clock, which may be wrong; nothing depends on the time here.
                    long time = machine.time(shard);
                    machine.replay(shard, sequence, time, skip);
                    position = log.append(shard, sequence, time, skip, length);
                }
            }
        }
        log.awaitSynced(position);
    }
}
