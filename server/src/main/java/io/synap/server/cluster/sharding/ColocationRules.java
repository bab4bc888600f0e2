package io.synap.server.cluster.sharding;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ShardTopicStore;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.cluster.sharding.MigrationRpcs.ShareTopicsRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.value.NativeByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a shard can migrate to another shard group, given the objects that span several shards. Stateless.
 *
 * <p>A room (an event stream) and its exclusive consumer groups are updated atomically, so their shards must stay in
 * one shard group. The same holds for a topic, its partitions and its consumer groups, until the topic is
 * <em>shared</em>: shard group 1 then turns it into a {@link SharedTopic}, whose definition other groups have a copy
 * of, so that its partitions can be in different groups.
 */
public final class ColocationRules {

    /**
     * A set of shards that must stay in one shard group.
     *
     * @param shards a bit mask: bit i is shard i
     * @param name the name of the topic, or of the consumer group that reads a room
     */
    private record Constraint(long shards, boolean isTopic, Bytes name) {
        boolean includes(int shard) {
            return (shards & 1L << shard) != 0;
        }
    }

    private ColocationRules() {}

    /** The shards that cannot migrate; bit i is shard i. All shards must be locked. */
    static long pinnedShards(DataNode node) {
        return constraints(node).stream()
                .filter(constraint -> !constraint.isTopic())
                .mapToLong(Constraint::shards)
                .reduce(0, (left, right) -> left | right);
    }

    /**
     * The topics that must be shared before a shard migrates. All shards must be locked.
     *
     * @throws RpcRefusedException if an exclusive group of a room pins the shard
     */
    static Set<Bytes> topicsToShare(DataNode node, int migratingShard) throws RpcRefusedException {
        Set<Bytes> topics = new LinkedHashSet<>();
        for (Constraint constraint : constraints(node)) {
            if (constraint.includes(migratingShard) && !constraint.isTopic()) {
                throw new RpcRefusedException("shard " + migratingShard + " cannot move, because the consumer group '"
                        + constraint.name()
                        + "' reads a room in another shard; they stay in one shard if their names have"
                        + " the same part in braces, such as {orders}");
            }
            if (constraint.includes(migratingShard)) {
                topics.add(constraint.name());
            }
        }
        return topics;
    }

    /** Blocks until these topics are shared, and the migration target has copies of all shared topics. */
    static void share(DataNode node, Set<Bytes> topics, int migratingShard, int target) throws IOException {
        ShardGroupTopology topology = node.groups();
        if (topics.isEmpty() && topology.sharedTopics().isEmpty()) {
            return;
        }
        String refusal = "shard " + migratingShard + " cannot move, because "
                + (topics.isEmpty()
                        ? "group " + target + " does not get the shared topics: "
                        : "the topic '" + topics.iterator().next() + "' also uses other shards and cannot be shared: ");
        try {
            var _ = topology.scatterGather()
                    .call(
                            ShardGroupTopology.FIRST,
                            MigrationRpcs.SHARE_TOPICS,
                            new ShareTopicsRequest(List.copyOf(topics), target, Optional.empty()));
        } catch (RpcRefusedException e) {
            throw new RpcRefusedException(refusal + e.getMessage());
        } catch (SynapException e) {
            // Only a reached limit is a permanent refusal. Other errors are retried, because a group may be
            // electing its leader.
            throw e.code() == ErrorCode.LIMIT_REACHED
                    ? new RpcRefusedException(refusal + e.getMessage())
                    : new IOException(refusal + e.getMessage(), e);
        }
    }

    /**
     * Returns a constraint for each unshared topic and each exclusive consumer group that spans more than one shard.
     */
    private static List<Constraint> constraints(DataNode node) {
        List<Constraint> constraints = new ArrayList<>();
        NativeByteString name = new NativeByteString();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            ShardTopicStore store = node.engine().shard(index).topics();
            for (Bytes topic : store.topicNames(null, Integer.MAX_VALUE)) {
                if (!isShared(node, topic)) {
                    constraints.add(new Constraint(
                            SharedTopic.shards(topic, store.partitionCount(topic)), /* isTopic= */ true, topic));
                }
            }
            for (Bytes groupName : store.groupNames(null, Integer.MAX_VALUE)) {
                ExclusiveGroupState group = Objects.requireNonNull(
                        store.group(name.set(groupName.toArray()).address(), name.length()));
                Bytes source = group.sourceName();
                boolean isTopic = group.source() == Source.TOPIC;
                if (!(isTopic && isShared(node, source))) {
                    long shards = 1L << index | 1L << HashSlots.shardOf(source.toArray());
                    constraints.add(new Constraint(shards, isTopic, isTopic ? source : groupName));
                }
            }
        }
        constraints.removeIf(constraint -> Long.bitCount(constraint.shards()) == 1);
        return constraints;
    }

    private static boolean isShared(DataNode node, Bytes topic) {
        SharedTopic shared = node.groups().sharedTopics().find(topic);
        return shared != null && shared.state() != SharedTopic.State.SHARING;
    }
}
