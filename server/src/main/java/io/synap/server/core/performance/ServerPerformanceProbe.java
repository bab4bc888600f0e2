package io.synap.server.core.performance;

import com.sun.management.OperatingSystemMXBean;
import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.metrics.HistogramSnapshot;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.metrics.ProcessMetrics;
import io.synap.server.core.metrics.RequestMetricSource;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Reads the counters of the server and the state of its machine for the performance monitor. Thread-safe. */
public final class ServerPerformanceProbe implements PerformanceProbe {
    private final MetricSourceRegistry telemetry;
    private final DataNode node;
    private final Optional<Path> data;
    private final List<Long> loopThreads = new CopyOnWriteArrayList<>();
    private final long startNanos = System.nanoTime();
    /** Limits are counted for the process, which can have run another server before. */
    private final long refusedBefore = refused();

    /** @param data the data directory; empty without persistence */
    public ServerPerformanceProbe(
            MetricSourceRegistry telemetry, DataNode node, Iterable<EventExecutor> loops, Optional<Path> data) {
        this.telemetry = telemetry;
        this.node = node;
        this.data = data;
        loops.forEach(loop ->
                loop.execute(() -> loopThreads.add(Thread.currentThread().threadId())));
    }

    /** Writes that were refused for lack of capacity, on any transport. */
    private static long refused() {
        return LimitHitCounter.MEMORY.count() + LimitHitCounter.MESSAGES_MEMORY.count() + LimitHitCounter.DISK.count();
    }

    @Override
    public Reading read() {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        DataMemoryBudget budget = node.budget();
        Space all = new Space(budget.usedBytes(), budget.maxBytes());
        Space messages = new Space(node.engine().familyBytes(), budget.familiesMaxBytes());
        // Messages have a limit of their own, and are never evicted.
        boolean evictsKeys = budget.policy() != EvictionPolicy.NOEVICTION;
        boolean showsMessages = messages.maxBytes() > 0 && (evictsKeys || messages.percent() > all.percent());
        return new Reading(
                System.nanoTime() - startNanos,
                telemetry.traffic().mapToLong(RequestMetricSource::requests).sum(),
                telemetry.traffic().mapToLong(RequestMetricSource::faults).sum() + refused() - refusedBefore,
                durations(),
                new Work(
                        TimeUnit.MILLISECONDS.toNanos(
                                ManagementFactory.getRuntimeMXBean().getUptime()),
                        Runtime.getRuntime().availableProcessors(),
                        Math.max(0, system.getProcessCpuTime()),
                        loopThreads.stream().map(threads::getThreadCpuTime).toList()),
                // The virtual machine respects the limit of a container.
                new Space(ProcessMetrics.residentBytes(), system.getTotalMemorySize()),
                showsMessages ? messages : all,
                evictsKeys && !showsMessages,
                data.map(folder -> disk(folder.toFile())).orElse(Space.NONE));
    }

    /** Of the operations that have run, by name. */
    private Map<String, HistogramSnapshot> durations() {
        Map<String, HistogramSnapshot> all = new HashMap<>();
        telemetry
                .traffic()
                .forEach(source -> source.forEachDuration((name, histogram) -> {
                    if (histogram.count() > 0) {
                        all.merge(name, histogram.distribution(), HistogramSnapshot::plus);
                    }
                }));
        return all;
    }

    /** As {@code df} counts: blocks that are reserved for root are neither used nor available. */
    private static Space disk(File folder) {
        long used = folder.getTotalSpace() - folder.getFreeSpace();
        return new Space(used, used + folder.getUsableSpace());
    }

    @Override
    public boolean knows(String operation) {
        return telemetry.traffic().anyMatch(source -> source.isTimed(operation));
    }
}
