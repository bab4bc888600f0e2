package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.NavigableMap;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * Sends API monitoring records, and verifies the server's request counts per minute and over the whole run. An
 * unacknowledged batch may or may not be counted. Confined to its runner's thread.
 */
final class ApiMonitoringLoad implements SoakLoad {
    static final int BATCH = 40;

    private static final long MINUTE_MILLIS = Duration.ofMinutes(1).toMillis();
    private static final int ENDPOINTS = 8;

    /** Sends a JSON array of records, and returns when it is acknowledged. */
    @FunctionalInterface
    interface Push {
        void send(String records) throws IOException, InterruptedException;
    }

    /** Queries the server's aggregated request count between two minute boundaries. */
    @FunctionalInterface
    interface Sum {
        long between(long fromMillis, long toMillis);
    }

    private record Sent(long acknowledged, long unanswered) {
        static final Sent NONE = new Sent(0, 0);

        Sent plus(Sent other) {
            return new Sent(acknowledged + other.acknowledged, unanswered + other.unanswered);
        }
    }

    private final Push push;
    private final Sum sum;
    private final InstantSource clock;
    private final SoakFindings findings;

    /** The number of records sent in each minute of the run. */
    private final NavigableMap<Long, Sent> sentByMinute = new TreeMap<>();

    private long checkedMinute;

    ApiMonitoringLoad(Push push, Sum sum, InstantSource clock, SoakFindings findings) {
        this.push = push;
        this.sum = sum;
        this.clock = clock;
        this.findings = findings;
    }

    /** Sends a batch in which one record has status 500, and checks the minutes that are old enough. */
    @Override
    public void step() throws IOException, InterruptedException {
        send(BATCH, 1);
        checkBefore(clock.millis() - MINUTE_MILLIS - DeliveryCheckedLoad.DELIVERY_TIMEOUT.toMillis());
    }

    void send(int count, int failing) throws IOException, InterruptedException {
        long now = clock.millis();
        StringJoiner records = new StringJoiner(",", "[", "]");
        for (int i = 0; i < count; i++) {
            records.add("{\"method\":\"GET\",\"path\":\"/part%d/%d\",\"status\":%d,\"duration_ms\":%d,\"time_ms\":%d}"
                    .formatted(i % ENDPOINTS, now % 10_000, i < failing ? 500 : 200, 1 + (now + i * 37L) % 300, now));
        }
        // The batch counts as unanswered unless it is acknowledged, or was never sent because connecting failed.
        Sent sent = new Sent(0, count);
        try {
            push.send(records.toString());
            sent = new Sent(count, 0);
        } catch (ConnectException e) {
            sent = Sent.NONE;
            throw e;
        } finally {
            sentByMinute.merge(now - now % MINUTE_MILLIS, sent, Sent::plus);
        }
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        // The server aggregates batches in order. Once it has counted this final batch, the counts of all earlier
        // minutes are complete.
        send(BATCH, 1);
        long last = sentByMinute.lastKey();
        long end = last + MINUTE_MILLIS;
        DeliveryCheckedLoad.await(
                () -> sum.between(last, end) >= sent(last, end).acknowledged());
        checkBefore(end);
        // The check over the whole run also covers closed windows and hourly rollups.
        var _ = check(sentByMinute.firstKey(), end);
    }

    private void checkBefore(long millis) {
        for (Long minute = sentByMinute.higherKey(checkedMinute);
                minute != null && minute < millis;
                minute = sentByMinute.higherKey(minute)) {
            findings.add(Kind.REQUEST, check(minute, minute + MINUTE_MILLIS));
            checkedMinute = minute;
        }
    }

    /**
     * Checks that the server's count for the time range includes all acknowledged records, and at most the unanswered
     * ones in addition. Returns the number of acknowledged records, or 0 after reporting a fault.
     */
    private long check(long from, long to) {
        Sent sent = sent(from, to);
        long counted = sum.between(from, to);
        if (counted >= sent.acknowledged() && counted <= sent.acknowledged() + sent.unanswered()) {
            return sent.acknowledged();
        }
        findings.fault(
                counted < sent.acknowledged() ? Kind.LOST : Kind.ERROR,
                "requests: the windows from %s to %s count %d, but %d were acknowledged and %d had no answer"
                        .formatted(
                                Instant.ofEpochMilli(from),
                                Instant.ofEpochMilli(to),
                                counted,
                                sent.acknowledged(),
                                sent.unanswered()));
        return 0;
    }

    private Sent sent(long from, long to) {
        return sentByMinute.subMap(from, to).values().stream().reduce(Sent.NONE, Sent::plus);
    }
}
