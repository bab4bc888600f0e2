package io.synap.client.queue;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.List;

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
 * @param oldestReadyAge the age of the oldest message that can be received
 * @param readyByPriority ten numbers, for the priorities 0 to 9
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
        QueueSettings settings) {
    public QueueStats {
        readyByPriority = List.copyOf(readyByPriority);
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
                QueueSettings.of(stats.get("settings")));
    }

    private static long number(Value stats, String name) {
        return stats.get(name).integer();
    }
}
