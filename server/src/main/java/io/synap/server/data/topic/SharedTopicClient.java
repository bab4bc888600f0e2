package io.synap.server.data.topic;

import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.cluster.sharding.MigrationRpcs;
import io.synap.server.cluster.sharding.MigrationRpcs.ShareTopicsRequest;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.data.topic.TopicRpcs.AlterTopicRequest;
import io.synap.server.data.topic.TopicRpcs.CreateTopicRequest;
import io.synap.server.data.topic.TopicRpcs.DeleteTopicRequest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * Executes the steps of a topic command that need other shard groups. A topic is shared if its partitions or consumer
 * groups span several shard groups; such topics are changed only through the {@link SharedTopicCoordinator}. Confined
 * to one event loop.
 *
 * <p>A method that needs an RPC response throws the exception from {@link CommandExecutor#prepareSuspension}. When the response
 * arrives, the command handler runs again from its start and calls the same method, which then returns normally.
 */
public final class SharedTopicClient {
    private final CommandExecutor executor;
    private final ShardGroupTopology groups;
    private final RandomGenerator random;

    /**
     * Creates the client.
     *
     * @param random generates the ids of topics
     */
    public SharedTopicClient(CommandExecutor executor, RandomGenerator random) {
        this.random = random;
        this.executor = executor;
        this.groups = executor.access().groups();
    }

    /**
     * Creates a shared topic through the coordinator. Returns false if the topic is local, so that the caller must
     * create it. The caller has validated the arguments.
     */
    public boolean create(Bytes topic, int partitions, Settings settings) {
        if (isResumed()) {
            return true;
        }
        if (!isShared(topic) && !needsSharing(SharedTopic.shards(topic, partitions))) {
            return false;
        }
        long id = random.nextLong();
        // The creation time is 0 until the topic has been created.
        SharedTopic requested = new SharedTopic(topic, SharedTopic.State.CREATING, partitions, 0, id, settings);
        throw suspend(TopicRpcs.CREATE, (attempt, _) -> new CreateTopicRequest(requested, attempt));
    }

    /**
     * Alters a topic through the coordinator. Returns false if the topic stays local, so that the caller must alter it. A
     * topic that grows is shared even if it still fits into one group, because its shards can migrate during the retries
     * of a publish.
     */
    public boolean alter(TopicState topic, TopicAlteration alteration) {
        if (isResumed()) {
            return true;
        }
        int partitions = alteration.partitionsAfter(topic.partitions());
        boolean canSpread = partitions > topic.partitions()
                && !groups.otherGroups().isEmpty()
                && Long.bitCount(SharedTopic.shards(topic.name(), partitions)) > 1;
        if (!isShared(topic.name()) && !canSpread) {
            return false;
        }
        throw suspend(
                TopicRpcs.ALTER,
                (attempt, _) -> new AlterTopicRequest(
                        topic.name(), topic.createdMillis(), alteration.partitions(), alteration.changes(), attempt));
    }

    /** Creates the deduplicator of this event loop. */
    public TopicPublishDeduplicator newDeduplicator(TopicService topics) {
        return new TopicPublishDeduplicator(executor, topics);
    }

    /** Deletes a shared topic through the coordinator. Returns false if the topic is not shared. */
    public boolean delete(Bytes topic) {
        if (isResumed()) {
            return true;
        }
        SharedTopic shared = TopicShardLookup.shared(groups, topic);
        if (shared == null) {
            return false;
        }
        throw suspend(
                TopicRpcs.DELETE, (attempt, isRetry) -> new DeleteTopicRequest(topic, shared.id(), isRetry, attempt));
    }

    /**
     * Converts a topic to a shared topic if the consumer group that is about to be created belongs to another shard
     * group.
     *
     * @throws SynapException TOPIC_NOT_FOUND
     */
    public void shareFor(Bytes consumerGroup, Bytes topic) {
        SharedTopic shared = TopicShardLookup.shared(groups, topic);
        if (isResumed() && shared == null) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        // Nothing is needed if the conversion has just finished, this group serves all shards, or the topic is already
        // shared.
        if (isResumed() || groups.servesAll() || (shared != null && shared.state() != SharedTopic.State.SHARING)) {
            return;
        }
        if (topic.length() == 0 || topic.length() > TopicLimits.NAME_BYTES_MAX) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        if (groups.owner(HashSlots.shardOf(consumerGroup.toArray()))
                != groups.owner(HashSlots.shardOf(topic.toArray()))) {
            ScatterGather scatterGather = groups.scatterGather();
            // Sharing a topic changes nothing that the client can observe.
            // Target group 0 means that no particular shard group needs an additional update of its copies.
            CoordinatorCall<ShareTopicsRequest> share = new CoordinatorCall<>(
                    scatterGather,
                    executor.scheduler(),
                    RequestEffects.NONE,
                    MigrationRpcs.SHARE_TOPICS,
                    (attempt, _) -> new ShareTopicsRequest(List.of(topic), 0, Optional.of(attempt)));
            // Convert the topic only if it exists. Otherwise the resumed handler finds no shared topic, and fails
            // above.
            throw executor.prepareSuspension(scatterGather
                    .start(
                            CoordinatorCall.COORDINATOR_JOB_GROUP,
                            RequestEffects.NONE,
                            shards -> TopicPartExecutor.exists(shards, topic))
                    .thenCompose(exists -> exists ? share.start() : CompletableFuture.completedFuture(false)));
        }
    }

    /** Returns the statistics of partitions that this shard group does not serve. */
    RemotePartitionStats stats(List<Bytes> rooms) {
        RemotePartitionStats fetched = Objects.requireNonNullElse(
                executor.suspendedWorkResult(RemotePartitionStats.class), RemotePartitionStats.NONE);
        if (fetched.hasAll(rooms)) {
            return fetched;
        }
        throw executor.prepareSuspension(
                RemotePartitionStats.request(groups, rooms).thenApply(fetched::merge));
    }

    /** Whether the handler is running again after the coordinator's response. */
    private boolean isResumed() {
        return executor.suspendedWorkResult(Boolean.class) != null;
    }

    private boolean isShared(Bytes topic) {
        return TopicShardLookup.shared(groups, topic) != null;
    }

    /**
     * Returns whether the shards span several shard groups. A topic that fits into one group becomes shared only when a
     * migration would separate its parts.
     */
    private boolean needsSharing(long shards) {
        return !groups.otherGroups().isEmpty() && !groups.isInOneGroup(shards);
    }

    private <Q> RuntimeException suspend(ShardGroupRpc<Q, NoBody> rpc, CoordinatorCall.Request<Q> request) {
        return executor.prepareSuspension(new CoordinatorCall<>(
                        groups.scatterGather(),
                        executor.scheduler(),
                        executor.currentReply().effects(),
                        rpc,
                        request)
                .start());
    }
}
