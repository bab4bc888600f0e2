package io.synap.monitoring.window;

import io.synap.extension.http.HttpRequestRecord;
import io.synap.logs.analysis.duration.DurationHistogram;
import io.synap.logs.store.Varints;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Mergeable request metrics: a latency histogram, error counts, byte totals and counts per country. Confined to one
 * thread.
 */
final class RequestAggregate {
    /** The Apdex thresholds, which are the p95 and p99 latency objectives. */
    private static final long FAST_MICROS = 200_000;

    private static final long TOLERABLE_MICROS = 500_000;

    private static final int FIXED_BYTES = 500;
    private static final int COUNTRY_BYTES = 120;

    private final DurationHistogram durations = new DurationHistogram();
    private final Map<String, long[]> countries = new HashMap<>();
    private long errors;
    private long clientErrors;

    /** Two points per fast request and one per tolerable request. */
    private long apdexPoints;

    private long requestBytes;
    private long responseBytes;

    void add(HttpRequestRecord record) {
        durations.add(record.durationMillis());
        errors += record.status() >= 500 ? 1 : 0;
        clientErrors += record.status() / 100 == 4 ? 1 : 0;
        apdexPoints += record.durationMicros() <= FAST_MICROS ? 2 : record.durationMicros() <= TOLERABLE_MICROS ? 1 : 0;
        requestBytes = saturatedAdd(requestBytes, record.requestBytes());
        responseBytes = saturatedAdd(responseBytes, record.responseBytes());
        add(record.geo().country(), 1);
    }

    /** Merges an aggregate serialized by {@link #encode}. */
    RequestAggregate add(byte[] encoded) {
        return add(encoded, /* withCountries= */ true);
    }

    /** @param withCountries whether to merge the counts per country, which can dominate heap usage */
    RequestAggregate add(byte[] encoded, boolean withCountries) {
        ByteBuffer in = ByteBuffer.wrap(encoded);
        errors += Varints.number(in);
        clientErrors += Varints.number(in);
        apdexPoints += Varints.number(in);
        requestBytes = saturatedAdd(requestBytes, Varints.number(in));
        responseBytes = saturatedAdd(responseBytes, Varints.number(in));
        for (long remaining = Varints.number(in); remaining > 0; remaining--) {
            String country = Varints.text(in);
            long count = Varints.number(in);
            if (withCountries) {
                add(country, count);
            }
        }
        durations.merge(in);
        return this;
    }

    private void add(String country, long count) {
        countries.computeIfAbsent(country, _ -> new long[1])[0] += count;
    }

    /** Saturates at {@code Long.MAX_VALUE}, because sizes come from untrusted senders. */
    private static long saturatedAdd(long first, long second) {
        return first + second < 0 ? Long.MAX_VALUE : first + second;
    }

    byte[] encode() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (long value :
                new long[] {errors, clientErrors, apdexPoints, requestBytes, responseBytes, countries.size()}) {
            Varints.put(out, value);
        }
        countries.forEach((country, count) -> {
            Varints.put(out, country);
            Varints.put(out, count[0]);
        });
        durations.write(out);
        return out.toByteArray();
    }

    long count() {
        return durations.count();
    }

    /** Estimates the heap size. */
    int heapBytes() {
        return FIXED_BYTES + durations.bytes() + countries.size() * COUNTRY_BYTES;
    }

    /** Returns the request count per country code. An empty code means unknown. */
    Stream<Map.Entry<String, Long>> countries() {
        return countries.entrySet().stream().map(entry -> Map.entry(entry.getKey(), entry.getValue()[0]));
    }

    RequestStatistics statistics() {
        double divisor = Math.max(1, count());
        return new RequestStatistics(
                count(),
                errors,
                clientErrors,
                durations.percentile(50),
                durations.percentile(95),
                durations.percentile(99),
                durations.total() / divisor,
                durations.max(),
                apdexPoints / (2 * divisor),
                requestBytes,
                responseBytes);
    }
}
