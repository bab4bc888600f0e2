package io.synap.server.transport.resp;

import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.transport.resp.stats.RespCommandCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The counters of INFO since the start or the last CONFIG RESETSTAT, with rates and peaks. Thread-safe. */
public final class RespInfoStatistics {
    private static final long SAMPLE_NANOS_MIN = 900_000_000;
    private static final Set<String> FAST = Set.of("GET", "SET", "XADD");

    private final List<RespEventLoop> loops;
    private final RespConnectionRegistry clients;

    /** The value of each counter at the last reset, and when it was last read. */
    private final Map<String, Long> atReset = new HashMap<>();

    private final Map<String, Long> latest = new HashMap<>();
    private final long[] sampled = new long[3];
    private final double[] perSecond = new double[3];
    private long sampledNanos = System.nanoTime();
    private long peakBytes;

    RespInfoStatistics(List<RespEventLoop> loops, RespConnectionRegistry clients) {
        this.loops = loops;
        this.clients = clients;
    }

    /** Called about once a second by each event loop. */
    synchronized void sample(long usedBytes) {
        var _ = peakBytes(usedBytes);
        long now = System.nanoTime();
        if (now - sampledNanos >= SAMPLE_NANOS_MIN) {
            long[] totals = {commands(), sum(each -> each.receivedBytes), sum(each -> each.sentBytes)};
            for (int i = 0; i < totals.length; i++) {
                perSecond[i] = (totals[i] - sampled[i]) * 1e9 / (now - sampledNanos);
                sampled[i] = totals[i];
            }
            sampledNanos = now;
        }
    }

    /** The highest use of memory among the samples and this value. */
    public synchronized long peakBytes(long usedBytes) {
        peakBytes = Math.max(peakBytes, usedBytes);
        return peakBytes;
    }

    public synchronized void totals(Map<String, Object> lines) {
        put(lines, "total_connections_received", clients.accepted());
        put(lines, "total_commands_processed", commands());
        lines.put("instantaneous_ops_per_sec", Math.round(perSecond[0]));
        put(lines, "total_net_input_bytes", sum(each -> each.receivedBytes));
        put(lines, "total_net_output_bytes", sum(each -> each.sentBytes));
        lines.put("instantaneous_input_kbps", twoPlaces(perSecond[1] / 1024));
        lines.put("instantaneous_output_kbps", twoPlaces(perSecond[2] / 1024));
        put(lines, "rejected_connections", clients.refused());
        put(
                lines,
                "total_error_replies",
                errors().values().stream().mapToLong(Long::longValue).sum());
    }

    /** GET, SET and XADD share the time of the fast path by their numbers of calls. */
    public synchronized void commands(Map<String, Object> lines) {
        long fastCalls = FAST.stream()
                .mapToLong(name -> sum(each -> each.calls[CommandCatalogue.indexOf(name)]))
                .sum();
        double fastNanos = sum(each -> each.fastNanos) / (double) Math.max(1, fastCalls);
        for (int i = 0; i < CommandCatalogue.ALL.size(); i++) {
            int index = i;
            String command = CommandCatalogue.ALL.get(i).redisName();
            long ever = sum(each -> each.calls[index]);
            if (ever == 0) {
                continue;
            }
            String name = "cmdstat_" + command.toLowerCase(Locale.ROOT);
            long nanos = sum(each -> each.nanos[index]) + (FAST.contains(command) ? (long) (fastNanos * ever) : 0);
            long calls = since(name, ever);
            long micros = Math.max(0, since(name + " nanos", nanos)) / 1000;
            long failures = since(name + " failures", sum(each -> each.failures[index]));
            if (calls > 0) {
                lines.put(
                        name,
                        "calls=" + calls + ",usec=" + micros + ",usec_per_call=" + twoPlaces(micros / (double) calls)
                                + ",rejected_calls=0,failed_calls=" + failures);
            }
        }
    }

    public synchronized void errors(Map<String, Object> lines) {
        errors().forEach((prefix, total) -> {
            long count = since("errorstat_" + prefix, total);
            if (count > 0) {
                lines.put("errorstat_" + prefix, "count=" + count);
            }
        });
    }

    public synchronized void reset() {
        Map<String, Object> unused = new HashMap<>();
        totals(unused);
        commands(unused);
        errors(unused);
        atReset.putAll(latest);
        peakBytes = 0;
    }

    private void put(Map<String, Object> lines, String name, long total) {
        lines.put(name, since(name, total));
    }

    private long since(String name, long total) {
        latest.put(name, total);
        return total - atReset.getOrDefault(name, 0L);
    }

    private Map<String, Long> errors() {
        Map<String, Long> all = new TreeMap<>();
        loops.forEach(loop -> loop.counts().errors.forEach((prefix, count) -> all.merge(prefix, count, Long::sum)));
        return all;
    }

    private long commands() {
        return loops.stream().mapToLong(RespEventLoop::commandCount).sum();
    }

    private long sum(ToLongFunction<RespCommandCounters> counter) {
        return loops.stream().map(RespEventLoop::counts).mapToLong(counter).sum();
    }

    public static String twoPlaces(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }
}
