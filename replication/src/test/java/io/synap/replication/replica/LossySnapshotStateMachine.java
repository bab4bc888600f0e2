package io.synap.replication.replica;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.StateMachine;
import java.io.IOException;

/** A state whose images lack the events that consumers of groups hold: a planted bug. */
record LossySnapshotStateMachine(StateMachine state) implements StateMachine {
    private static final int VERSION_BYTES = 8;

    @Override
    public long sequence(int shard) {
        return state.sequence(shard);
    }

    @Override
    public long time(int shard) {
        return state.time(shard);
    }

    @Override
    public void replay(int shard, long sequence, long time, long operation) {
        state.replay(shard, sequence, time, operation);
    }

    @Override
    public ShardImage openImage(int shard) {
        return new Image(state.openImage(shard));
    }

    @Override
    public void restoreItems(int shard, long address, long length) {
        state.restoreItems(shard, address, length);
    }

    @Override
    public void completeRestore(int shard, long sequence, long time) {
        state.completeRestore(shard, sequence, time);
    }

    private record Image(ShardImage image) implements ShardImage {
        @Override
        public long sequence() {
            return image.sequence();
        }

        @Override
        public long time() {
            return image.time();
        }

        @Override
        public boolean next(Sink sink) throws IOException {
            return image.next((address, length) -> {
                for (long at = address; at < address + length; ) {
                    long bytes = VERSION_BYTES + (long) EncodedOperation.length(at + VERSION_BYTES);
                    if (EncodedOperation.type(at + VERSION_BYTES) != OperationType.SHARED_PENDING_IMAGE) {
                        sink.items(at, bytes);
                    }
                    at += bytes;
                }
            });
        }

        @Override
        public void close() {
            image.close();
        }
    }
}
