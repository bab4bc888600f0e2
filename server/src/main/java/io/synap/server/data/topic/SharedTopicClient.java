package io.synap.server.data.topic;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.server.cluster.sharding.ColocationRules;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The steps of a topic command that need other shard groups. Confined to one event loop.
 *
 * <p>A method that needs a response {@linkplain CommandExecutor#suspend suspends} the handler. The handler starts again
 * with the response and calls the same method, which then returns.
 */
public final class SharedTopicClient {
    private static final long RETRY_MILLIS = 100;

    /** The jobs that wait for the coordinator have threads of their own, under a number that no group has. */
    private static final int COORDINATOR_JOBS = 0;

    /** The failures after which group 1 is asked again. */
    private static final Set<ErrorCode> TRANSIENT = Set.of(
            ErrorCode.NO_LEADER,
            ErrorCode.SHARD_MOVING,
            ErrorCode.LEADER_LOST,
            ErrorCode.STARTING,
            ErrorCode.READ_ONLY,
            ErrorCode.SHUTTING_DOWN);

    private final CommandExecutor executor;
    private final ShardGroupTopology groups;
    private final RandomGenerator random;

    /** @param random generates the ids of topics */
    public SharedTopicClient(CommandExecutor executor, RandomGenerator random) {
        this.random = random;
        this.executor = executor;
        this.groups = executor.access().groups();
    }

    /** Returns false if this group creates the topic alone. The arguments are checked. */
    public boolean create(Bytes topic, int partitions, Settings settings) {
        if (isResumed()) {
            return true;
        }
        if (!isShared(topic) && !needsAllGroups(SharedTopic.shards(topic, partitions))) {
            return false;
        }
        if (settings.memoryBytes() != null && !groups.othersAllow(FeatureLevel.HISTORY)) {
            throw new SynapException(
                    ErrorCode.FEATURE_NOT_READY,
                    "memory_bytes of a topic needs feature level " + FeatureLevel.HISTORY + " in all shard groups");
        }
        long id = random.nextLong();
        SharedTopic wanted = new SharedTopic(topic, SharedTopic.State.CREATING, partitions, 0, id, settings);
        throw suspend(SharedTopicCoordinator.CREATE, isRepeat -> ShardGroupRpcCodec.bytes(wanted::writeTo));
    }

    /** Returns false if the topic is not shared. */
    public boolean delete(Bytes topic) {
        if (isResumed()) {
            return true;
        }
        SharedTopic shared = TopicShardLookup.shared(groups, topic);
        if (shared == null) {
            return false;
        }
        throw suspend(
                SharedTopicCoordinator.DELETE,
                isRepeat -> ShardGroupRpcCodec.bytes(out -> {
                    ShardGroupRpcCodec.write(out, topic.toArray());
                    out.writeLong(shared.id());
                    out.writeBoolean(isRepeat);
                }));
    }

    /**
     * Shares a topic that gets a consumer group in another shard group.
     *
     * @throws SynapException TOPIC_NOT_FOUND
     */
    public void shareFor(Bytes group, Bytes topic) {
        SharedTopic shared = TopicShardLookup.shared(groups, topic);
        if (isResumed() && shared == null) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        if (isResumed() || groups.servesAll() || (shared != null && shared.state() != SharedTopic.State.SHARING)) {
            return;
        }
        if (topic.length() == 0 || topic.length() > TopicLimits.NAME_BYTES_MAX) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        if (groups.owner(HashSlots.shardOf(group.toArray())) != groups.owner(HashSlots.shardOf(topic.toArray()))) {
            ensureLevel();
            ScatterGather cluster = groups.scatterGather();
            Request share = isRepeat -> ColocationRules.shareRequest(Set.of(topic), 0);
            throw executor.suspend(cluster.start(
                    COORDINATOR_JOBS,
                    shards -> TopicPartExecutor.exists(shards, topic)
                            && callCoordinator(cluster, ColocationRules.SHARE_TOPICS, share)));
        }
    }

    /** The state of partitions that this group does not serve. */
    RemotePartitionStats stats(List<Bytes> rooms) {
        RemotePartitionStats known =
                Objects.requireNonNullElse(executor.resumedWith(RemotePartitionStats.class), RemotePartitionStats.NONE);
        if (known.hasAll(rooms)) {
            return known;
        }
        throw executor.suspend(RemotePartitionStats.request(groups, rooms).thenApply(known::with));
    }

    private boolean isResumed() {
        return executor.resumedWith(Boolean.class) != null;
    }

    private boolean isShared(Bytes topic) {
        return TopicShardLookup.shared(groups, topic) != null;
    }

    /** A topic that fits into one group is shared only when a migration would separate its parts. */
    private boolean needsAllGroups(long shards) {
        if (groups.others().isEmpty() || groups.isInOneGroup(shards)) {
            return false;
        }
        ensureLevel();
        return true;
    }

    private void ensureLevel() {
        if (!ColocationRules.canShareTopics(groups)) {
            throw new SynapException(
                    ErrorCode.FEATURE_NOT_READY,
                    "the topic would use several shard groups, which needs feature level " + FeatureLevel.SHARED_TOPICS
                            + " in all of them; upgrade and start them, or give the names the same part in braces");
        }
    }

    @FunctionalInterface
    private interface Request {
        /** @param isRepeat whether an earlier attempt may have begun the change */
        byte[] body(boolean isRepeat) throws IOException;
    }

    private RuntimeException suspend(String kind, Request request) {
        ScatterGather cluster = groups.scatterGather();
        return executor.suspend(cluster.start(COORDINATOR_JOBS, shards -> callCoordinator(cluster, kind, request)));
    }

    /** Retries during a failover or a migration. It blocks. */
    private static boolean callCoordinator(ScatterGather cluster, String kind, Request request)
            throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);
        boolean mayHaveBegun = false;
        while (true) {
            String reason;
            try {
                var _ = cluster.call(ShardGroupTopology.FIRST, kind, request.body(mayHaveBegun));
                return true;
            } catch (IOException unknown) {
                mayHaveBegun = true;
                reason = "group 1 of the cluster does not answer";
            } catch (SynapException failed) {
                if (!TRANSIENT.contains(failed.code())) {
                    throw failed;
                }
                mayHaveBegun |= failed.code() == ErrorCode.LEADER_LOST;
                reason = String.valueOf(failed.getMessage());
            }
            if (System.nanoTime() - deadline > 0) {
                throw mayHaveBegun
                        ? new SynapException(
                                ErrorCode.LEADER_LOST,
                                reason + "; if the change has begun, it completes when all shard groups answer")
                        : new SynapException(ErrorCode.NO_LEADER, reason + "; nothing has changed");
            }
            Thread.sleep(RETRY_MILLIS);
        }
    }
}
