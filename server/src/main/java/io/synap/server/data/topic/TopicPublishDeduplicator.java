package io.synap.server.data.topic;

import io.synap.engine.topic.TopicState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.IdempotentRequestExecutor;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.data.topic.TopicRpcs.FindPublishRequest;
import io.synap.server.data.topic.TopicRpcs.FindPublishResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Executes a topic publish at most once within an idempotency session. Confined to one event loop.
 *
 * <p>The partitions follow from the request and the partition count, and the lowest of their shards stores the reply.
 * Attempts that see the same count therefore meet in that shard. Two rules cover attempts that see different counts:
 *
 * <ol>
 *   <li>A publish checks the count again under the shard locks, so a group that shows a count never uses a lower one.
 *   <li>Before it executes, it searches the topic's shards for its reply. Their groups must already show its count.
 * </ol>
 *
 * <p>A search also returns the session's highest request number. No higher number can have used a lower count, so a
 * session searches about once for each count. A shared topic is searched only if it has grown recently, or if a
 * migration may have separated the partitions of a batch.
 */
public final class TopicPublishDeduplicator {
    private static final String COMMAND = TopicDescriptors.TOPIC_PUBLISH.name();
    private static final int PRODUCERS_MAX = 4096;
    private static final int SEARCH_ATTEMPTS_MAX = 100;
    private static final Duration SEARCH_DELAY = Duration.ofMillis(20);

    /**
     * The outcome of a publish.
     *
     * @param partitionCount the count with which the events were assigned to partitions
     * @param firstOffsets the first offset in each of those partitions, in partition order
     */
    public record Receipt(int partitionCount, List<Long> firstOffsets) {
        private static Receipt of(TopicState topic, long[] offsets) {
            return new Receipt(
                    topic.partitions(), Arrays.stream(offsets).boxed().toList());
        }

        private byte[] encode() {
            ByteBuffer encoded = ByteBuffer.allocate(Integer.BYTES + Long.BYTES * firstOffsets.size())
                    .putInt(partitionCount);
            firstOffsets.forEach(encoded::putLong);
            return encoded.array();
        }

        private static Receipt decode(byte[] reply) {
            ByteBuffer encoded = ByteBuffer.wrap(reply);
            int partitionCount = encoded.getInt();
            List<Long> offsets = new ArrayList<>();
            while (encoded.hasRemaining()) {
                offsets.add(encoded.getLong());
            }
            return new Receipt(partitionCount, offsets);
        }
    }

    private record Producer(IdempotencySessionId session, TopicState topic) {}

    private record RemoteSearch(TopicState topic, FindPublishResponse response) {}

    private final CommandExecutor executor;
    private final ShardAccessor access;
    private final TopicService topics;
    private final IdempotentRequestExecutor requests;

    /** For each producer, the highest request number that can have used a lower partition count. The oldest go first. */
    private final SequencedMap<Producer, Long> searchedUpTo = new LinkedHashMap<>();

    TopicPublishDeduplicator(CommandExecutor executor, TopicService topics) {
        this.executor = executor;
        this.access = topics.access();
        this.topics = topics;
        this.requests = new IdempotentRequestExecutor(access);
    }

    /** The session of the current request; null if it has no number, or is a transaction, which is deduplicated whole. */
    public @Nullable IdempotencySequencer session() {
        return access.isInTransaction() ? null : executor.currentReply().session();
    }

    /** Executes the batch of the {@link TopicService}, or returns the outcome of an earlier attempt. */
    public Receipt publish(TopicState topic) {
        IdempotencySequencer session = session();
        if (!access.hasLogSpace(
                topics.batchLogBytesMax() + (session == null ? 0 : IdempotentRequestExecutor.LOG_BYTES))) {
            throw new WalFullException();
        }
        if (session == null) {
            return Receipt.of(topic, topics.publish());
        }
        access.bindSession(null);
        long shards = topics.publishShards();
        return Receipt.decode(findEarlierReply(topic, session, shards)
                .map(Bytes::toArray)
                .orElseGet(() -> executeOnce(topic, session, shards)));
    }

    private byte[] executeOnce(TopicState topic, IdempotencySequencer session, long shards) {
        try {
            topics.admitPublish();
        } catch (SynapException e) {
            // A duplicate stores nothing, so it succeeds on a full server too.
            byte[] reply = topics.spansGroups(shards)
                    ? null
                    : requests.findStoredReply(session, COMMAND, Long.numberOfTrailingZeros(shards));
            if (reply == null) {
                throw e;
            }
            return reply;
        }
        return requests.executeOnce(
                session,
                COMMAND,
                shards,
                /* mayExpand= */ false,
                () -> {
                    if (topics.partitionCount(topic.name()) != topic.partitions()) {
                        // Restarts the handler, which assigns the partitions again.
                        throw executor.prepareSuspension(CompletableFuture.completedFuture(null));
                    }
                    return Receipt.of(topic, topics.applyPublish()).encode();
                });
    }

    private Optional<Bytes> findEarlierReply(TopicState topic, IdempotencySequencer session, long shards) {
        SharedTopic shared = TopicShardLookup.shared(access.groups(), topic.name());
        Producer producer = new Producer(session.sessionId(), topic);
        boolean hasGrownRecently = shared != null && shared.revision().hasGrownRecently();
        if (!topics.spansGroups(shards)) {
            // Only the group that executes the publish searches.
            access.requireShardsServed(shards);
            if ((shared != null && !hasGrownRecently)
                    || session.requestNumber() > searchedUpTo.getOrDefault(producer, Long.MAX_VALUE)) {
                return Optional.empty();
            }
        }
        FindPublishRequest request =
                new FindPublishRequest(topic.name(), topic.partitions(), session.sessionId(), session.requestNumber());
        long topicShards = SharedTopic.shards(topic.name(), topic.partitions());
        FindPublishResponse found = shared == null
                ? searchShards(access, requests, topicShards, session)
                : searchGroups(topic, topicShards, request);
        if (found.isFinal()) {
            searchedUpTo.putIfAbsent(producer, found.highestNumber());
            if (searchedUpTo.size() > PRODUCERS_MAX) {
                searchedUpTo.pollFirstEntry();
            }
        } else if (found.reply().isEmpty()) {
            throw new SynapException(
                    ErrorCode.SHARD_MOVING, "a shard group does not know the added partitions of the topic yet");
        }
        return found.reply();
    }

    /** Suspends the handler for the search, and returns its result when the handler runs again. */
    private FindPublishResponse searchGroups(TopicState topic, long shards, FindPublishRequest request) {
        RemoteSearch search = executor.suspendedWorkResult(RemoteSearch.class);
        if (search != null && search.topic().equals(topic)) {
            return search.response();
        }
        throw executor.prepareSuspension(query(access.groups().scatterGather(), shards, request, 1)
                .thenApply(response -> new RemoteSearch(topic, response)));
    }

    /** Queries the groups until the coordinator has copied the partition count to all of them. */
    private CompletionStage<FindPublishResponse> query(
            ScatterGather groups, long shards, FindPublishRequest request, int attempt) {
        return groups.start(RequestEffects.NONE, job -> job.query(TopicRpcs.FIND_PUBLISH, shards, request))
                .thenCompose(responses -> {
                    FindPublishResponse merged =
                            responses.stream().reduce(FindPublishResponse.NOTHING, FindPublishResponse::merge);
                    CompletableFuture<FindPublishResponse> result = CompletableFuture.completedFuture(merged);
                    return merged.isFinal() || attempt == SEARCH_ATTEMPTS_MAX
                            ? result
                            : result.thenComposeAsync(
                                    _ -> query(groups, shards, request, attempt + 1),
                                    executor.scheduler().delayedExecutor("synap-topic-search", SEARCH_DELAY));
                });
    }

    /** Handles the RPC, on the thread of the given accessor. The count is read before the shards are locked. */
    static FindPublishResponse searchShards(ShardAccessor access, long shards, FindPublishRequest request) {
        if (new TopicShardLookup(access).partitionCount(request.topic()) < request.partitions()) {
            return new FindPublishResponse(/* isFinal= */ false, 0, Optional.empty());
        }
        return searchShards(
                access,
                new IdempotentRequestExecutor(access),
                shards,
                new IdempotencySequencer(request.session(), request.number(), 0));
    }

    private static FindPublishResponse searchShards(
            ShardAccessor access, IdempotentRequestExecutor requests, long shards, IdempotencySequencer session) {
        long highestNumber = 0;
        byte[] reply = null;
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            access.begin(1L << shard);
            try {
                long highest = access.shard(shard).sessions().highestRequestNumber(session.sessionId());
                highestNumber = Math.max(highestNumber, highest);
                if (reply == null && highest >= session.requestNumber()) {
                    reply = requests.findStoredReply(session, COMMAND, shard);
                }
            } finally {
                access.commit();
            }
        }
        return new FindPublishResponse(
                /* isFinal= */ true, highestNumber, Optional.ofNullable(reply).map(Bytes::of));
    }
}
