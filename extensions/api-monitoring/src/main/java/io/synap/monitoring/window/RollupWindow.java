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
 * The series of one project in one span of time. They stay encoded until they are needed, so the heap of a window is about
 * its stored size. Confined to one thread.
 */
final class RollupWindow {
    private static final int VERSION = 1;

    /** About the bytes of a series beside its texts and its totals. */
    private static final int SERIES_BYTES = 24;

    /**
     * @param commit the number of the commit that has changed it last
     * @param totals as {@link RequestAggregate#encode} returns them
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Series(EndpointKey endpoint, long count, long commit, byte[] totals) {
        Series(EndpointKey endpoint, long commit, RequestAggregate totals) {
            this(endpoint, totals.count(), commit, totals.encode());
        }

        RequestStatistics figures() {
            return new RequestAggregate().add(totals, false).statistics();
        }

        private long bytes() {
            String texts = endpoint.service() + endpoint.method() + endpoint.route();
            return (long) SERIES_BYTES + texts.getBytes(StandardCharsets.UTF_8).length + totals.length;
        }
    }

    private final String project;
    private final RollupInterval span;
    private final Map<EndpointKey, Series> series = new LinkedHashMap<>();

    RollupWindow(String project, RollupInterval span) {
        this.project = project;
        this.span = span;
    }

    static RollupWindow decode(String project, RollupInterval span, byte[] stored) {
        ByteBuffer in = ByteBuffer.wrap(stored);
        if (Varints.number(in) != VERSION) {
            throw new IllegalStateException("a window of " + project + " has an unknown version");
        }
        RollupWindow window = new RollupWindow(project, span);
        while (in.hasRemaining()) {
            EndpointKey endpoint = new EndpointKey(project, Varints.text(in), Varints.text(in), Varints.text(in));
            window.add(new Series(endpoint, Varints.number(in), Varints.number(in), Varints.bytes(in)));
        }
        return window;
    }

    byte[] encode() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Varints.put(out, VERSION);
        for (Series each : series.values()) {
            Varints.put(out, each.endpoint().service());
            Varints.put(out, each.endpoint().method());
            Varints.put(out, each.endpoint().route());
            Varints.put(out, each.count());
            Varints.put(out, each.commit());
            Varints.put(out, each.totals().length);
            out.writeBytes(each.totals());
        }
        return out.toByteArray();
    }

    RollupInterval span() {
        return span;
    }

    Collection<Series> series() {
        return series.values();
    }

    void add(Series more) {
        series.merge(
                more.endpoint(),
                more,
                (one, other) -> new Series(
                        one.endpoint(),
                        Math.max(one.commit(), other.commit()),
                        new RequestAggregate().add(one.totals()).add(other.totals())));
    }

    /**
     * Keeps the endpoints with the most requests, and adds the rest to the overflow. So a scan of random paths does not
     * take the places of the real endpoints, also if it comes first.
     */
    void limit(int endpointsMax, long bytesMax, long commit) {
        List<Series> byCount = series.values().stream()
                .filter(each -> !each.endpoint().isOverflow())
                .sorted(Comparator.comparingLong(Series::count).reversed())
                .toList();
        RequestAggregate rest = new RequestAggregate();
        long bytes = 0;
        for (int i = 0; i < byCount.size(); i++) {
            Series each = byCount.get(i);
            bytes += each.bytes();
            if (i >= endpointsMax || bytes > bytesMax) {
                series.remove(each.endpoint());
                rest.add(each.totals());
            }
        }
        if (rest.count() > 0) {
            add(new Series(EndpointKey.overflow(project), commit, rest));
        }
    }
}
