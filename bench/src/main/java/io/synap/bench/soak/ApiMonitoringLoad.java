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
 * Records of requests, which must add up in the window of each minute and over the whole run. A batch without an answer
 * may count or not. Confined to its runner's thread.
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

    /** Asks the server how many requests its windows have between two minutes. */
    @FunctionalInterface
    interface Sum {
        long between(long fromMillis, long toMillis);
    }

    private record Sent(long acknowledged, long unanswered) {
        static final Sent NONE = new Sent(0, 0);

        Sent plus(Sent more) {
            return new Sent(acknowledged + more.acknowledged, unanswered + more.unanswered);
        }
    }

    private final Push push;
    private final Sum sum;
    private final InstantSource clock;
    private final SoakFindings findings;

    /** One entry for each minute of the run. */
    private final NavigableMap<Long, Sent> minutes = new TreeMap<>();

    private long checkedMinute;

    ApiMonitoringLoad(Push push, Sum sum, InstantSource clock, SoakFindings findings) {
        this.push = push;
        this.sum = sum;
        this.clock = clock;
        this.findings = findings;
    }

    /** One request of each batch fails. */
    @Override
    public void step() throws IOException, InterruptedException {
        send(BATCH, 1);
        checkBefore(clock.millis() - MINUTE_MILLIS - DeliveryCheckedLoad.PATIENCE.toMillis());
    }

    void send(int count, int failing) throws IOException, InterruptedException {
        long now = clock.millis();
        StringJoiner records = new StringJoiner(",", "[", "]");
        for (int i = 0; i < count; i++) {
            records.add("{\"method\":\"GET\",\"path\":\"/part%d/%d\",\"status\":%d,\"duration_ms\":%d,\"time_ms\":%d}"
                    .formatted(i % ENDPOINTS, now % 10_000, i < failing ? 500 : 200, 1 + (now + i * 37L) % 300, now));
        }
        Sent sent = new Sent(0, count);
        try {
            push.send(records.toString());
            sent = new Sent(count, 0);
        } catch (ConnectException e) {
            sent = Sent.NONE;
            throw e;
        } finally {
            minutes.merge(now - now % MINUTE_MILLIS, sent, Sent::plus);
        }
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        // The batches are rolled up in order, so this minute is complete last.
        send(BATCH, 1);
        long last = minutes.lastKey();
        long end = last + MINUTE_MILLIS;
        DeliveryCheckedLoad.await(
                () -> sum.between(last, end) >= sent(last, end).acknowledged());
        checkBefore(end);
        // This reads the windows that are closed, and those of hours.
        var _ = check(minutes.firstKey(), end);
    }

    private void checkBefore(long millis) {
        for (Long minute = minutes.higherKey(checkedMinute);
                minute != null && minute < millis;
                minute = minutes.higherKey(minute)) {
            findings.add(Kind.REQUEST, check(minute, minute + MINUTE_MILLIS));
            checkedMinute = minute;
        }
    }

    /** Returns how many acknowledged requests are confirmed. */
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
        return minutes.subMap(from, to).values().stream().reduce(Sent.NONE, Sent::plus);
    }
}
