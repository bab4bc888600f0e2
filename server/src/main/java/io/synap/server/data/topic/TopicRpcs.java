package io.synap.server.data.topic;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.REMAINING_BYTES;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.core.topology.SharedTopic;
import java.util.List;
import java.util.Optional;

/** The RPCs for topics that span several shard groups; see {@link SharedTopicCoordinator}. Stateless. */
final class TopicRpcs {
    record CreateTopicRequest(SharedTopic topic, RpcAttempt attempt) {}

    /**
     * Deletes a topic if it still has this ID.
     *
     * @param isRetry whether an earlier attempt may have deleted the topic
     */
    record DeleteTopicRequest(Bytes name, long id, boolean isRetry, RpcAttempt attempt) {}

    /**
     * Alters a topic if it still has this creation time.
     *
     * @param partitions the partition count afterwards; 0 keeps it
     */
    record AlterTopicRequest(Bytes name, long createdMillis, int partitions, Settings changes, RpcAttempt attempt) {}

    /** Looks for an earlier execution of a publish, on behalf of a group that knows this partition count. */
    record FindPublishRequest(Bytes topic, int partitions, IdempotencySessionId session, long number) {}

    /**
     * What some shards know about a publish.
     *
     * @param isFinal false while they can still execute it with a lower partition count
     * @param highestNumber the highest request number of its session in these shards
     */
    record FindPublishResponse(boolean isFinal, long highestNumber, Optional<Bytes> reply) {
        static final FindPublishResponse NOTHING = new FindPublishResponse(/* isFinal= */ true, 0, Optional.empty());

        FindPublishResponse merge(FindPublishResponse other) {
            return new FindPublishResponse(
                    isFinal && other.isFinal, Math.max(highestNumber, other.highestNumber), reply.or(other::reply));
        }
    }

    /** A group's copies of the shared topics. */
    record TopicCopiesResponse(long version, List<SharedTopic> topics, List<Long> tombstones) {}

    record UpdateCopiesRequest(long expectedVersion, List<SharedTopic> written, List<Bytes> removed) {}

    /**
     * Requests the statistics of partitions.
     *
     * @param withHistory whether the response includes {@code memoryBytes} and {@code sealedBytes}. Only a
     *     member of 1.2 sends false, until it has polled all groups
     */
    record PartitionStatsRequest(List<Bytes> rooms, boolean withHistory) {}

    /** The statistics of the room at an index of the request; empty if the room does not exist. */
    record PartitionStatsEntry(int index, Optional<PartitionStats> stats) {}

    /** A topic's system record has the same encoding. */
    static final RpcCodec<SharedTopic> TOPIC = RpcCodec.of((out, topic) -> topic.writeTo(out), SharedTopic::read);

    private static final RpcCodec<Boolean> OMITTED_IF_FALSE =
            BOOLEAN.optional().convert(flag -> flag.orElse(false), flag -> flag ? Optional.of(true) : Optional.empty());
    private static final RpcCodec<List<PartitionStatsEntry>> STATS = statsCodec(/* withHistory= */ false);
    private static final RpcCodec<List<PartitionStatsEntry>> STATS_WITH_HISTORY = statsCodec(/* withHistory= */ true);

    static final ShardGroupRpc<CreateTopicRequest, NoBody> CREATE = ShardGroupRpc.of(
            "create topic",
            Effect.RESUMABLE_WRITE,
            Idempotence.DEDUPLICATED,
            fields(CreateTopicRequest.class, TOPIC, RpcAttempt.CODEC),
            NO_BODY);

    static final ShardGroupRpc<DeleteTopicRequest, NoBody> DELETE = ShardGroupRpc.of(
            "delete topic",
            Effect.RESUMABLE_WRITE,
            Idempotence.DEDUPLICATED,
            fields(DeleteTopicRequest.class, BYTES, INT64, BOOLEAN, RpcAttempt.CODEC),
            NO_BODY);

    static final ShardGroupRpc<AlterTopicRequest, NoBody> ALTER = ShardGroupRpc.of(
            "alter topic",
            Effect.RESUMABLE_WRITE,
            Idempotence.DEDUPLICATED,
            fields(
                    AlterTopicRequest.class,
                    BYTES,
                    INT64,
                    INT32,
                    RpcCodec.<Settings>of(SharedTopic::writeChanges, SharedTopic::readChanges),
                    RpcAttempt.CODEC),
            NO_BODY);

    static final ScatterRpc<FindPublishRequest, FindPublishResponse> FIND_PUBLISH = ScatterRpc.of(
            "find topic publish",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(FindPublishRequest.class, BYTES, INT32, fields(IdempotencySessionId.class, INT64, INT64), INT64),
            fields(FindPublishResponse.class, BOOLEAN, INT64, BYTES.withPresenceFlag()));

    static final ShardGroupRpc<NoBody, TopicCopiesResponse> LIST_COPIES = ShardGroupRpc.of(
            "list shared topics",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            NO_BODY,
            fields(TopicCopiesResponse.class, INT64, TOPIC.list(), INT64.untilEnd()));

    /** A compare-and-set, which returns the resulting version of the copies. */
    static final ShardGroupRpc<UpdateCopiesRequest, Long> UPDATE_COPIES = ShardGroupRpc.of(
            "update shared topics",
            Effect.WRITE,
            Idempotence.AT_MOST_ONCE,
            fields(UpdateCopiesRequest.class, INT64, TOPIC.list(), BYTES.list()),
            INT64);

    /** Returns whether the topic with this name exists. */
    static final ScatterRpc<Bytes, Boolean> FIND =
            ScatterRpc.of("find topic", Effect.NONE, Idempotence.IDEMPOTENT, REMAINING_BYTES, BOOLEAN);

    /** Validates a creation or an alteration before it begins. */
    static final ScatterRpc<SharedTopic, NoBody> CHECK =
            ScatterRpc.of("check topic", Effect.NONE, Idempotence.IDEMPOTENT, TOPIC, NO_BODY);

    /** Creates, alters or deletes the parts of topics, and returns the metadata of the topics that exist afterwards. */
    static final ScatterRpc<List<SharedTopic>, List<TopicState>> CHANGE_PARTS = ScatterRpc.of(
            "change topic parts",
            Effect.WRITE,
            Idempotence.IDEMPOTENT,
            TOPIC.list(),
            fields(TopicState.class, BYTES, INT32, INT64).untilEnd());

    static final ScatterRpc<PartitionStatsRequest, List<PartitionStatsEntry>> PARTITION_STATS = ScatterRpc.of(
            "read partition stats",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(PartitionStatsRequest.class, BYTES.list(), OMITTED_IF_FALSE),
            request -> request.withHistory() ? STATS_WITH_HISTORY : STATS);

    private TopicRpcs() {}

    private static RpcCodec<List<PartitionStatsEntry>> statsCodec(boolean withHistory) {
        RpcCodec<Long> historyField = withHistory ? INT64 : RpcCodec.of((_, _) -> {}, _ -> 0L);
        RpcCodec<StreamRoom.Config> config =
                fields(StreamRoom.Config.class, INT64, INT64, INT64, BOOLEAN, historyField);
        RpcCodec<PartitionStats> stats =
                fields(PartitionStats.class, INT64, INT64, INT64, INT64, INT64, config, historyField);
        return fields(PartitionStatsEntry.class, INT32, stats.withPresenceFlag())
                .untilEnd();
    }
}
