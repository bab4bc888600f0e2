package io.synap.bench.harness;

import io.synap.bench.gclog.GcLog;
import io.synap.bench.report.ResourceFootprint;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Measures the memory, the GC pauses and the disk space of all servers that a row starts. Confined to the measuring thread. */
final class ResourceFootprintRecorder {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final ChildProcessRegistry children;
    private final Map<String, ResourceFootprint> byServer = new LinkedHashMap<>();
    private final Map<String, Map<String, DoubleSummaryStatistics>> causesByServer = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();

    ResourceFootprintRecorder(ChildProcessRegistry children) {
        this.children = children;
    }

    /** Starts the server, and measures it under this name when it is closed. */
    BenchServer launch(String name, BenchServerProvider serverProvider, ServerLaunchOptions options)
            throws IOException, InterruptedException {
        if (!serverProvider.isStartable()) {
            return serverProvider.launch(options);
        }
        Path logs = children.temporaryFolder("synap-bench-gc-");
        // The JVM replaces %p with its process id. ZGC logs its pauses under gc+phases.
        BenchServer server = serverProvider.launch(
                options.withJavaOption("-Xlog:gc,gc+phases:file=" + logs.resolve("%p.log") + ":uptime:filecount=0"));
        server.onClose(() -> measure(name, server, options.dataFolder(), logs));
        return server;
    }

    List<ResourceFootprint> all() {
        return List.copyOf(byServer.values());
    }

    List<String> notes() {
        List<String> all = new ArrayList<>(notes);
        causesByServer.forEach((server, causes) -> all.add(causes.entrySet().stream()
                .map(cause -> String.format(
                        Locale.ROOT,
                        "%d × %s, up to %.0f ms",
                        cause.getValue().getCount(),
                        cause.getKey(),
                        cause.getValue().getMax()))
                .collect(Collectors.joining("; ", "GC pauses of " + server + " by cause: ", ""))));
        return all;
    }

    private void measure(String name, BenchServer server, Path data, Path logs) {
        try {
            byServer.merge(
                    name,
                    new ResourceFootprint(name, server.residentKibMax() * 1024, diskBytes(data), pauses(name, logs)),
                    ResourceFootprint::merge);
        } catch (IOException | MeasurementException e) {
            notes.add("the footprint of " + name + " is not known: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            children.delete(logs);
        }
    }

    /** Runs du, because Java cannot report the allocated size of a sparse file. */
    private long diskBytes(Path folder) throws IOException, InterruptedException {
        String line = children.start(
                        new ProcessBuilder("du", "-sk", folder.toAbsolutePath().toString()))
                .awaitSuccess("du", TIMEOUT)
                .getLast();
        return Long.parseLong(line.substring(0, line.indexOf('\t'))) * 1024;
    }

    private ResourceFootprint.@Nullable Pauses pauses(String server, Path logs) throws IOException {
        List<Path> files;
        try (Stream<Path> listed = Files.list(logs)) {
            files = listed.toList();
        }
        DoubleSummaryStatistics millis = new DoubleSummaryStatistics();
        for (Path file : files) {
            GcLog.parse(Files.readAllLines(file)).pausesByCause().forEach((cause, pauses) -> {
                DoubleSummaryStatistics causeStatistics = causesByServer
                        .computeIfAbsent(server, _ -> new TreeMap<>())
                        .computeIfAbsent(cause, _ -> new DoubleSummaryStatistics());
                pauses.forEach(millis.andThen(causeStatistics)::accept);
            });
        }
        return files.isEmpty()
                ? null
                : new ResourceFootprint.Pauses((int) millis.getCount(), millis.getSum(), Math.max(0, millis.getMax()));
    }
}
