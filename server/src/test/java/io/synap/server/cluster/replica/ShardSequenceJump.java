package io.synap.server.cluster.replica;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.replication.log.OperationLog;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/** Advances the sequence of an idle shard as the end of a migration does. Stateless. */
public final class ShardSequenceJump {
    private ShardSequenceJump() {}

    public static void to(long sequence, String key, DataNode node, OperationLog log) throws IOException {
        int shard = HashSlots.shardOf(key.getBytes(StandardCharsets.UTF_8));
        var load = new ShardControlOperation.LoadMigrationChunks(sequence);
        try (Arena arena = Arena.ofConfined()) {
            long operation =
                    arena.allocate(OperationCodec.encodedLengthMax(load)).address();
            int length = OperationCodec.encode(load, operation);
            long time = node.engine().time(shard);
            node.engine().replay(shard, sequence, time, operation);
            log.awaitSynced(log.append(shard, sequence, time, operation, length));
        }
    }
}
