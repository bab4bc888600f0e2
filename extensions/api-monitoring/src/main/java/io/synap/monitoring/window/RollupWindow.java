package io.synap.monitoring.window;

import io.synap.logs.store.Varints;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The endpoint series of one project in one time interval. Series are decoded lazily, so a window's heap size is close
 * to its stored size. Confined to one thread.
 */
final class RollupWindow {
    private static final int VERSION = 1;

    /** The estimated encoded size of a series, excluding its strings and totals. */
    private static final int SERIES_OVERHEAD_BYTES = 24;

    /**
     * @param commit the number of the commit that last changed the series
     * @param totals the output of {@link RequestAggregate#encode}
     */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    record Series(EndpointKey endpoint, long count, long commit, byte[] totals) {
        Series(EndpointKey endpoint, long commit, RequestAggregate aggregate) {
            this(endpoint, aggregate.count(), commit, aggregate.encode());
        }

        RequestStatistics statistics() {
            return new RequestAggregate()
                    .add(totals, /* withCountries= */ false)
                    .statistics();
        }

        private long bytes() {
            String texts = endpoint.service() + endpoint.method() + endpoint.route();
            return (long) SERIES_OVERHEAD_BYTES + texts.getBytes(StandardCharsets.UTF_8).length + totals.length;
        }
    }

    private final String project;
    private final RollupInterval interval;
    private final Map<EndpointKey, Series> series = new LinkedHashMap<>();

    RollupWindow(String project, RollupInterval interval) {
        this.project = project;
        this.interval = interval;
    }

    static RollupWindow decode(String project, RollupInterval interval, byte[] stored) {
        ByteBuffer in = ByteBuffer.wrap(stored);
        if (Varints.number(in) != VERSION) {
            throw new IllegalStateException("a window of " + project + " has an unknown version");
        }
        RollupWindow window = new RollupWindow(project, interval);
        while (in.hasRemaining()) {
            EndpointKey endpoint = new EndpointKey(project, Varints.text(in), Varints.text(in), Varints.text(in));
            window.add(new Series(endpoint, Varints.number(in), Varints.number(in), Varints.bytes(in)));
        }
        return window;
    }

    byte[] encode() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Varints.put(out, VERSION);
        for (Series endpointSeries : series.values()) {
            Varints.put(out, endpointSeries.endpoint().service());
            Varints.put(out, endpointSeries.endpoint().method());
            Varints.put(out, endpointSeries.endpoint().route());
            Varints.put(out, endpointSeries.count());
            Varints.put(out, endpointSeries.commit());
            Varints.put(out, endpointSeries.totals().length);
            out.writeBytes(endpointSeries.totals());
        }
        return out.toByteArray();
    }

    RollupInterval interval() {
        return interval;
    }

    Collection<Series> series() {
        return series.values();
    }

    void add(Series added) {
        series.merge(
                added.endpoint(),
                added,
                (existing, other) -> new Series(
                        existing.endpoint(),
                        Math.max(existing.commit(), other.commit()),
                        new RequestAggregate().add(existing.totals()).add(other.totals())));
    }

    /**
     * Keeps the busiest endpoints and merges the rest into the overflow series, so that a scanner requesting random
     * paths cannot displace real endpoints.
     */
    void limit(int endpointsMax, long bytesMax, long commit) {
        List<Series> byCount = series.values().stream()
                .filter(endpointSeries -> !endpointSeries.endpoint().isOverflow())
                .sorted(Comparator.comparingLong(Series::count).reversed())
                .toList();
        RequestAggregate overflow = new RequestAggregate();
        long bytes = 0;
        for (int i = 0; i < byCount.size(); i++) {
            Series endpointSeries = byCount.get(i);
            bytes += endpointSeries.bytes();
            if (i >= endpointsMax || bytes > bytesMax) {
                series.remove(endpointSeries.endpoint());
                overflow.add(endpointSeries.totals());
            }
        }
        if (overflow.count() > 0) {
            add(new Series(EndpointKey.overflow(project), commit, overflow));
        }
    }
}
