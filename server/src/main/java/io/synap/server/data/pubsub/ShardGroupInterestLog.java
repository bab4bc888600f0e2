package io.synap.server.data.pubsub;

import io.synap.server.data.pubsub.PubSubRpcs.InterestEntry;
import io.synap.server.data.pubsub.PubSubRpcs.InterestRequest;
import io.synap.server.data.pubsub.PubSubRpcs.InterestUpdate;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * A versioned change log of this shard group's interest, meaning its subscribed channels and patterns. Other groups
 * update their cached {@link RemoteGroupInterest} from it, to decide which messages to forward. The leader's index
 * covers all members. Thread-safe.
 *
 * <p>A request contains the sender's group, and the epoch (a random ID of this log) and version of its copy. A response
 * contains a type, an epoch, a version, and patterns with the nanoseconds since they were subscribed. That age lets the
 * sender skip messages published before the subscription.
 */
final class ShardGroupInterestLog implements SubscriptionIndex.Listener {
    /**
     * If the {@link ChannelPattern#heapBytes} of all patterns exceed this, the group requests all messages instead of
     * listing its patterns.
     */
    static final long BYTES_MAX = 1 << 20;

    /** Sent in place of the age for a pattern that has lost its last subscriber. */
    static final long REMOVED = -1;

    /** Maximum size of the retained changes. A copy that lags further behind gets a snapshot. */
    private static final long CHANGES_BYTES_MAX = BYTES_MAX / 4;

    /** The age reported for the patterns in a snapshot. It exceeds the age of any queued message. */
    private static final long SNAPSHOT_AGE_NANOS = TimeUnit.HOURS.toNanos(1);

    private record Change(ChannelPattern pattern, boolean added, long nanos) {}

    private final SubscriptionIndex index;
    private final IntConsumer invalidate;
    private final SecureRandom random = new SecureRandom();

    // Guarded by this.
    private final Deque<Change> changes = new ArrayDeque<>();
    private final Set<Integer> upToDateGroups = new HashSet<>();
    private long changesBytes;
    private long epoch;
    private long version;

    /**
     * @param invalidate called with a group whose copy has become stale, at most once after each request of that group;
     *     it must not block
     */
    ShardGroupInterestLog(SubscriptionIndex index, IntConsumer invalidate) {
        this.index = index;
        this.invalidate = invalidate;
        startEpoch();
    }

    /**
     * Forces a snapshot as the next response to each group. After an election the logged ages would be too low, because
     * other members register subscriptions that already existed.
     */
    synchronized void startEpoch() {
        // The epoch is never 0, which a group without a copy sends.
        epoch = random.nextLong() | 1;
    }

    @Override
    public synchronized void changed(ChannelPattern pattern, boolean added) {
        version++;
        changes.addLast(new Change(pattern, added, System.nanoTime()));
        changesBytes += pattern.heapBytes();
        while (changesBytes > CHANGES_BYTES_MAX) {
            changesBytes -= changes.removeFirst().pattern().heapBytes();
        }
        upToDateGroups.forEach(invalidate::accept);
        upToDateGroups.clear();
    }

    /** Handles a refresh request. The response covers every subscription that was confirmed before the request. */
    Optional<InterestUpdate> respond(InterestRequest request) {
        long responseEpoch;
        long responseVersion;
        List<Change> delta;
        synchronized (this) {
            if (index.patternBytes() > BYTES_MAX) {
                return Optional.empty();
            }
            upToDateGroups.add(request.group());
            long lag = version - request.version();
            boolean canSendDelta = request.epoch() == epoch && lag <= changes.size();
            delta = canSendDelta ? changes.stream().skip(changes.size() - lag).toList() : null;
            responseEpoch = epoch;
            responseVersion = version;
        }
        long now = System.nanoTime();
        // A snapshot is read without the lock, so it can include later changes; applying them again is idempotent.
        Stream<InterestEntry> entries = delta == null
                ? index.patterns().map(pattern -> new InterestEntry(pattern, SNAPSHOT_AGE_NANOS))
                : delta.stream()
                        .map(change ->
                                new InterestEntry(change.pattern(), change.added() ? now - change.nanos() : REMOVED));
        return Optional.of(new InterestUpdate(delta == null, responseEpoch, responseVersion, entries.toList()));
    }
}
