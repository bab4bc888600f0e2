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
    private static final Set<String> FAST_PATH_COMMANDS = Set.of("GET", "SET", "XADD");

    private final List<RespEventLoop> loops;
    private final RespConnectionRegistry connectionRegistry;

    /** The value of each counter at the last reset. */
    private final Map<String, Long> atReset = new HashMap<>();

    /** The value of each counter when it was last read. */
    private final Map<String, Long> latest = new HashMap<>();
    /** The commands, received bytes and sent bytes at the last sample. {@link #perSecond} has the same order. */
    private final long[] sampledTotals = new long[3];

    private final double[] perSecond = new double[3];
    private long sampledNanos = System.nanoTime();
    private long peakBytes;

    RespInfoStatistics(List<RespEventLoop> loops, RespConnectionRegistry connectionRegistry) {
        this.loops = loops;
        this.connectionRegistry = connectionRegistry;
    }

    /** Updates the rates and the memory peak. Each event loop calls this about once a second. */
    synchronized void sample(long usedBytes) {
        var _ = peakBytes(usedBytes);
        long now = System.nanoTime();
        if (now - sampledNanos >= SAMPLE_NANOS_MIN) {
            long[] totals = {
                commandCount(), sum(counters -> counters.receivedBytes), sum(counters -> counters.sentBytes)
            };
            for (int i = 0; i < totals.length; i++) {
                perSecond[i] = (totals[i] - sampledTotals[i]) * 1e9 / (now - sampledNanos);
                sampledTotals[i] = totals[i];
            }
            sampledNanos = now;
        }
    }

    /** Updates the memory peak with the current usage, and returns the peak. */
    public synchronized long peakBytes(long usedBytes) {
        peakBytes = Math.max(peakBytes, usedBytes);
        return peakBytes;
    }

    public synchronized void addTotals(Map<String, Object> lines) {
        putSinceReset(lines, "total_connections_received", connectionRegistry.acceptedCount());
        putSinceReset(lines, "total_commands_processed", commandCount());
        lines.put("instantaneous_ops_per_sec", Math.round(perSecond[0]));
        putSinceReset(lines, "total_net_input_bytes", sum(counters -> counters.receivedBytes));
        putSinceReset(lines, "total_net_output_bytes", sum(counters -> counters.sentBytes));
        lines.put("instantaneous_input_kbps", formatTwoDecimals(perSecond[1] / 1024));
        lines.put("instantaneous_output_kbps", formatTwoDecimals(perSecond[2] / 1024));
        putSinceReset(lines, "rejected_connections", connectionRegistry.refusedCount());
        putSinceReset(
                lines,
                "total_error_replies",
                errorCounts().values().stream().mapToLong(Long::longValue).sum());
    }

    /**
     * Adds the lines of INFO commandstats. The time of the fast path is split among GET, SET and XADD in proportion to
     * their calls on it.
     */
    public synchronized void addCommandStats(Map<String, Object> lines) {
        long fastCalls = FAST_PATH_COMMANDS.stream()
                .mapToLong(name -> sum(counters -> counters.fastPathCalls[CommandCatalogue.indexOf(name)]))
                .sum();
        double nanosPerFastCall = sum(counters -> counters.fastPathNanos) / (double) Math.max(1, fastCalls);
        for (int i = 0; i < CommandCatalogue.ALL.size(); i++) {
            int index = i;
            String command = CommandCatalogue.ALL.get(i).redisName();
            long fastPathCalls = sum(counters -> counters.fastPathCalls[index]);
            long totalCalls = fastPathCalls + sum(counters -> counters.calls[index]);
            long totalRejections = sum(counters -> counters.rejections[index]);
            if (totalCalls == 0 && totalRejections == 0) {
                continue;
            }
            String name = "cmdstat_" + command.toLowerCase(Locale.ROOT);
            long nanos = sum(counters -> counters.nanos[index]) + (long) (nanosPerFastCall * fastPathCalls);
            long calls = sinceReset(name, totalCalls);
            long micros = Math.max(0, sinceReset(name + " nanos", nanos)) / 1000;
            long failures = sinceReset(name + " failures", sum(counters -> counters.failures[index]));
            long rejections = sinceReset(name + " rejections", totalRejections);
            if (calls > 0 || rejections > 0) {
                lines.put(
                        name,
                        "calls=" + calls + ",usec=" + micros + ",usec_per_call="
                                + formatTwoDecimals(calls == 0 ? 0 : micros / (double) calls) + ",rejected_calls="
                                + rejections + ",failed_calls=" + failures);
            }
        }
    }

    public synchronized void addErrorStats(Map<String, Object> lines) {
        errorCounts().forEach((prefix, total) -> {
            long count = sinceReset("errorstat_" + prefix, total);
            if (count > 0) {
                lines.put("errorstat_" + prefix, "count=" + count);
            }
        });
    }

    public synchronized void reset() {
        // Building the reports stores each counter's current value in "latest", which then becomes the baseline.
        Map<String, Object> unused = new HashMap<>();
        addTotals(unused);
        addCommandStats(unused);
        addErrorStats(unused);
        atReset.putAll(latest);
        peakBytes = 0;
    }

    private void putSinceReset(Map<String, Object> lines, String name, long total) {
        lines.put(name, sinceReset(name, total));
    }

    /** Returns a counter's increase since the last reset, and records its total in {@link #latest}. */
    private long sinceReset(String name, long total) {
        latest.put(name, total);
        return total - atReset.getOrDefault(name, 0L);
    }

    private Map<String, Long> errorCounts() {
        Map<String, Long> totalsByPrefix = new TreeMap<>();
        loops.forEach(loop ->
                loop.counters().errors.forEach((prefix, count) -> totalsByPrefix.merge(prefix, count, Long::sum)));
        return totalsByPrefix;
    }

    private long commandCount() {
        return loops.stream().mapToLong(RespEventLoop::commandCount).sum();
    }

    private long sum(ToLongFunction<RespCommandCounters> counter) {
        return loops.stream().map(RespEventLoop::counters).mapToLong(counter).sum();
    }

    public static String formatTwoDecimals(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }
}
