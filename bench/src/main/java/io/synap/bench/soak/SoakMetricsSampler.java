package io.synap.bench.soak;

import io.synap.bench.server.BenchServer;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.LiveHeapHistogram;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * Samples the client latency and the leak gauges (memory, files, threads and so on) of all nodes during a soak test.
 * The drift tracker looks for growth among the samples with the same period label, such as one process in one role; it
 * does not evaluate samples whose label is empty. Confined to the measuring thread.
 */
final class SoakMetricsSampler {
    private static final double MIB = 1 << 20;
    private static final List<LeakGauge> PROGRESS_GAUGES = List.of(
            LeakGauge.RESIDENT,
            LeakGauge.HEAP,
            LeakGauge.FILES,
            LeakGauge.THREADS,
            LeakGauge.DISK,
            LeakGauge.CPU,
            LeakGauge.P99);
    private static final int REPORTED_CLASSES_MAX = 5;

    private record CpuReading(long pid, long nanos, long cpuMicros) {}

    private final Map<String, CpuReading> lastCpu = new HashMap<>();
    private final SoakContext context;
    private final ChildProcessRegistry children;
    private final GaugeDriftTracker driftTracker;
    private final Map<String, LiveHeapHistogram> firstHeaps = new HashMap<>();
    private final Map<String, LiveHeapHistogram> lastHeaps = new HashMap<>();

    SoakMetricsSampler(SoakContext context, ChildProcessRegistry children, GaugeDriftTracker driftTracker) {
        this.context = context;
        this.children = children;
        this.driftTracker = driftTracker;
    }

    /** Takes one sample, and returns a progress line with the maximum of the main gauges across nodes. */
    String sample(long elapsedNanos) throws InterruptedException {
        double minutes = elapsedNanos / 60e9;
        Map<LeakGauge, Double> maxAcrossNodes = new EnumMap<>(LeakGauge.class);
        // Latency recording pauses, because sampling the heap forces a full GC.
        Histogram latency = context.latencies().pause();
        boolean isAfterWarmUp = elapsedNanos >= context.plan().warmUp().toNanos();
        for (RestartableSynapNode node : context.nodes()) {
            // Disk samples are compared across restarts of a node, so they also reveal files that killed processes
            // leave behind.
            Map<LeakGauge, Double> disk = DataFolderUsage.of(node.folder());
            driftTracker.add(new GaugeDriftTracker.Sample(
                    minutes, node.name(), Optional.of(node.name()).filter(_ -> isAfterWarmUp), disk));
            disk.forEach((gauge, value) -> maxAcrossNodes.merge(gauge, value, Math::max));
            try {
                GaugeDriftTracker.Sample sample = sampleNode(node, minutes);
                driftTracker.add(sample);
                sample.values().forEach((gauge, value) -> maxAcrossNodes.merge(gauge, value, Math::max));
            } catch (IOException e) {
                node.requireAlive();
                String text = node.name() + " has not answered a sample: " + e;
                if (context.plan().busyMachine()) {
                    context.findings().note(SoakFindings.Kind.FAILED, text);
                } else if (!context.outages().overlapsOutage(System.nanoTime(), System.nanoTime())) {
                    context.findings().fault(SoakFindings.Kind.ERROR, text);
                }
            }
        }
        context.latencies().resume(isAfterWarmUp);
        if (latency.getTotalCount() > 0) {
            Map<LeakGauge, Double> values = Map.of(
                    LeakGauge.P50, latency.getValueAtPercentile(50) / 1e3,
                    LeakGauge.P99, latency.getValueAtPercentile(99) / 1e3);
            // A restarted server is slow, so latency after a kill is checked for drift only if kills recur throughout
            // the run.
            boolean steady = context.plan().killEvery().isPresent()
                    || context.findings().count(SoakFindings.Kind.SERVER_KILL) == 0;
            driftTracker.add(new GaugeDriftTracker.Sample(
                    minutes, "clients", Optional.of("the clients").filter(_ -> isAfterWarmUp && steady), values));
            maxAcrossNodes.putAll(values);
        }
        return PROGRESS_GAUGES.stream()
                .filter(maxAcrossNodes::containsKey)
                .map(gauge -> gauge.format(Objects.requireNonNull(maxAcrossNodes.get(gauge))))
                .collect(Collectors.joining(", "));
    }

    private GaugeDriftTracker.Sample sampleNode(RestartableSynapNode node, double minutes)
            throws IOException, InterruptedException {
        node.requireAlive();
        BenchServer server = node.server();
        long pid = server.pid();
        long now = System.nanoTime();
        boolean settled = now - server.startedNanos() >= context.plan().warmUp().toNanos()
                && !context.outages().overlapsOutage(now, now);
        String role = context.nodes().size() == 1 ? "" : node.isLeader() ? " as leader" : " as follower";
        // Leak detection compares only samples of the same process in the same role (a "period"). An empty period
        // excludes the sample.
        Optional<String> period =
                Optional.of(node.name() + role + " (process " + pid + ")").filter(_ -> settled);
        Map<LeakGauge, Double> values = new EnumMap<>(LeakGauge.class);
        values.put(LeakGauge.RESIDENT, server.residentKib() * 1024 / MIB);
        values.put(LeakGauge.DIRECT, server.metric("synap_process_memory_bytes{type=\"direct\"}") / MIB);
        // Excludes idempotency sessions, which the churn load accumulates for ten minutes. A session leak would show on
        // the heap.
        values.put(LeakGauge.DATA, (node.dataBytes() - server.metric("synap_session_bytes")) / MIB);
        values.put(LeakGauge.FILES, (double) node.openFiles());
        values.put(LeakGauge.THREADS, (double) node.threads());
        CpuReading cpu = new CpuReading(pid, System.nanoTime(), server.cpuMicros());
        CpuReading before = lastCpu.put(node.name(), cpu);
        if (before != null && before.pid() == pid) {
            // The factor converts microseconds to nanoseconds (1,000), and the fraction of a core to percent (100).
            values.put(LeakGauge.CPU, 1e5 * (cpu.cpuMicros() - before.cpuMicros()) / (cpu.nanos() - before.nanos()));
        }
        LiveHeapHistogram heap = LiveHeapHistogram.of(children, pid);
        values.put(LeakGauge.HEAP, heap.bytes() / MIB);
        values.put(LeakGauge.OBJECTS, objectBytes(heap) / MIB);
        period.ifPresent(name -> {
            firstHeaps.putIfAbsent(name, heap);
            lastHeaps.put(name, heap);
        });
        return new GaugeDriftTracker.Sample(minutes, node.name(), period, values);
    }

    /** Returns the heap bytes without byte arrays and Ratis objects, which hold the Raft log cache. */
    private static long objectBytes(LiveHeapHistogram heap) {
        return heap.bytesByClass().entrySet().stream()
                .filter(each -> !each.getKey().equals("[B") && !each.getKey().contains("org.apache.ratis."))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /** The classes whose heap usage grew most in this period. */
    List<String> grownClasses(String period) {
        LiveHeapHistogram first = firstHeaps.get(period);
        LiveHeapHistogram last = lastHeaps.get(period);
        return first == null || last == null ? List.of() : last.grownSince(first, REPORTED_CLASSES_MAX);
    }
}
