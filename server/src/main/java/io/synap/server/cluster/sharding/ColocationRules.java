package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.topic.ShardTopicStore;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.value.NativeByteString;
import java.util.Objects;

/**
 * Checks whether a shard can migrate: a topic, its partitions and its exclusive groups change together, which only one
 * group can do. Stateless.
 */
final class ColocationRules {

    private ColocationRules() {}

    /**
     * All shards must be locked.
     *
     * @throws RpcRefusedException if the shard has a part of something whose other parts are in other shards
     */
    static void ensureMovable(StorageEngine engine, int moved) throws RpcRefusedException {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            check(engine.shard(index), moved);
        }
    }

    private static void check(Shard shard, int moved) throws RpcRefusedException {
        ShardTopicStore space = shard.topics();
        NativeByteString name = new NativeByteString();
        for (Bytes each : space.topicNames(null, Integer.MAX_VALUE)) {
            byte[] topic = each.toArray();
            int partitions = Objects.requireNonNull(space.topic(name.set(topic).address(), name.length()))
                    .partitions();
            long shards = 1L << shard.index();
            for (int partition = 0; partition < partitions; partition++) {
                name.set(TopicPartitioner.roomOf(topic, partition));
                shards |= 1L << HashSlots.shardOf(name.address(), name.length());
            }
            check(shards, moved, "the topic '" + each + "'");
        }
        for (Bytes each : space.groupNames(null, Integer.MAX_VALUE)) {
            Bytes source = Objects.requireNonNull(
                            space.group(name.set(each.toArray()).address(), name.length()))
                    .sourceName();
            check(
                    1L << shard.index() | 1L << HashSlots.shardOf(source.toArray()),
                    moved,
                    "the consumer group '" + each + "'");
        }
    }

    private static void check(long shards, int moved, String what) throws RpcRefusedException {
        if ((shards & 1L << moved) != 0 && shards != 1L << moved) {
            throw new RpcRefusedException("shard " + moved + " cannot move, because " + what
                    + " also uses other shards; a topic and its groups stay in one shard if their names have the same"
                    + " part in braces, such as {orders}");
        }
    }
}
