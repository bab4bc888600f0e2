package io.synap.client.queue;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The contents, counters and settings of a queue. Immutable.
 *
 * @param depth all messages except dead letters
 * @param ready messages that can be received
 * @param delayed messages whose delay has not ended
 * @param waiting messages that wait for an earlier one with the same ordering key
 * @param inFlight messages that are leased to consumers
 * @param bytes the size of all these messages
 * @param consumers the number of consumers with messages in flight
 * @param oldestReadyAge the longest time for which a message has been ready
 * @param readyByPriority ten numbers, for the priorities 0 to 9
 * @param workersConnected the subscriptions, and the other consumers that wait in a receive or hold a lease
 * @param workers the first 100 of them
 */
public record QueueStats(
        long depth,
        long ready,
        long delayed,
        long waiting,
        long inFlight,
        long deadLetters,
        long bytes,
        int consumers,
        Duration oldestReadyAge,
        List<Long> readyByPriority,
        Counts counts,
        RedriveState redrive,
        QueueSettings settings,
        int workersConnected,
        List<ConnectedWorker> workers) {
    public QueueStats {
        readyByPriority = List.copyOf(readyByPriority);
        workers = List.copyOf(workers);
    }

    /**
     * A worker that is connected to the queue.
     *
     * @param prefetch the limit of its subscription; 0 if it has no subscription
     * @param connectedAt when its subscription or wait began; empty if it only holds leases
     */
    public record ConnectedWorker(String consumer, int inFlight, int prefetch, Optional<Instant> connectedAt) {
        private static ConnectedWorker of(Value worker) {
            return new ConnectedWorker(
                    worker.get("consumer").text(),
                    (int) number(worker, "in_flight"),
                    (int) worker.get("prefetch").integerIfAny().orElse(0),
                    StoredMessage.timeIfAny(worker, "connected_ms"));
        }
    }

    /**
     * Counters since the queue was created.
     *
     * @param deduplicated messages ignored because their deduplication id was known
     * @param delivered deliveries, including repeated ones
     * @param leasesExpired leases that ended before the message was settled
     * @param expired messages whose time to live ended
     * @param deadLettersDropped dead letters removed because there were too many or they were too old
     */
    public record Counts(
            long published,
            long deduplicated,
            long delivered,
            long acked,
            long nacked,
            long rejected,
            long leasesExpired,
            long expired,
            long deadLettered,
            long redriven,
            long deadLettersDropped,
            long removed,
            long purged) {
        private static Counts of(Value stats) {
            return new Counts(
                    number(stats, "published"),
                    number(stats, "deduplicated"),
                    number(stats, "consumed"),
                    number(stats, "acked"),
                    number(stats, "nacked"),
                    number(stats, "rejected"),
                    number(stats, "leases_expired"),
                    number(stats, "expired"),
                    number(stats, "dead_lettered"),
                    number(stats, "redriven"),
                    number(stats, "dead_letters_dropped"),
                    number(stats, "removed"),
                    number(stats, "purged"));
        }
    }

    static QueueStats of(Value stats) {
        return new QueueStats(
                number(stats, "depth"),
                number(stats, "ready"),
                number(stats, "delayed"),
                number(stats, "waiting"),
                number(stats, "in_flight"),
                number(stats, "dead_letters"),
                number(stats, "bytes"),
                (int) number(stats, "consumers"),
                Duration.ofMillis(number(stats, "oldest_ready_age_ms")),
                stats.get("ready_by_priority").elements().stream()
                        .map(Value::integer)
                        .toList(),
                Counts.of(stats),
                RedriveState.of(stats.get("redrive")),
                QueueSettings.of(stats.get("settings")),
                (int) number(stats, "workers_connected"),
                stats.get("workers").elements().stream()
                        .map(ConnectedWorker::of)
                        .toList());
    }

    private static long number(Value stats, String name) {
        return stats.get(name).integer();
    }
}
