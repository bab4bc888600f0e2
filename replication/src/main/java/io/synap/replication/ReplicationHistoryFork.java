package io.synap.replication;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.log.OperationLog;
import java.io.IOException;

/**
 * Starts a replication history that may lack the last operations of the previous one, as after a promotion or a crash.
 * Stateless.
 */
final class ReplicationHistoryFork {
    /** Sequences have 48 bits, of which one is reserved. That is enough for 32,000 forks. */
    private static final long SEQUENCE_MAX = 1L << 47;

    private ReplicationHistoryFork() {}

    /**
     * Durably skips a range of sequence numbers in every shard. This must be done before the server accepts requests:
     * clients may still hold the numbers of lost operations, so those must not be reused.
     */
    static void skipSequences(StateMachine machine, OperationLog log) throws IOException {
        long position = 0;
        try (FileIoBuffer buffer = new FileIoBuffer(EncodedOperation.PREFIX_BYTES_MAX)) {
            long skip = buffer.address();
            int length = OperationCodec.encode(new ShardControlOperation.SkipSequences(), skip);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                long sequence = EncodedOperation.sequenceAfter(machine.sequence(shard), skip);
                if (sequence < SEQUENCE_MAX) {
                    // Use the shard's time, because the wall clock may be wrong. Nothing depends on the time of this
                    // operation.
                    long time = machine.time(shard);
                    machine.replay(shard, sequence, time, skip);
                    position = log.append(shard, sequence, time, skip, length);
                }
            }
        }
        log.awaitSynced(position);
    }
}
