package io.synap.bench.guard;

import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.CompetitorSelection;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.SynapClusterLauncher;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.ChildProcessRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The server configurations of the performance regression check. Workloads with the same setup share their servers. */
enum RegressionServerSetup {
    /**
     * No persistence. Log indexing is paused by requiring 64 TB of free disk space, because its CPU bursts last longer
     * than one timed batch of work and would distort the samples.
     */
    MEMORY(BenchPersistenceMode.NONE, "logs.index_free_bytes_min=64tb"),
    DURABLE(BenchPersistenceMode.EVERYSEC),
    CLUSTER(BenchPersistenceMode.ALWAYS);

    private static final int MEMBERS = 3;

    private final BenchPersistenceMode persistence;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> settings;

    RegressionServerSetup(BenchPersistenceMode persistence, String... settings) {
        this.persistence = persistence;
        this.settings = List.of(settings);
    }

    /** Creates the launcher of a build. Command-line settings override those of the setup. */
    BenchServerProvider launcher(ChildProcessRegistry children, Path home, List<String> overrides) {
        List<String> all = Stream.concat(settings.stream(), overrides.stream()).toList();
        return this == CLUSTER
                ? new SynapClusterLauncher(children, home, all, MEMBERS)
                : new SynapLauncher(children, home, all);
    }

    /** Returns the launcher of a peer; empty if the peer is not installed. */
    Optional<BenchServerProvider> peer(ChildProcessRegistry children, String name) {
        return CompetitorSelection.parse(List.of("auto")).provider(name, children, this == CLUSTER ? MEMBERS : 1);
    }

    /** Disables the AOT cache, because one build may lack it and its profiles affect JIT compilation. */
    ServerLaunchOptions options(Path folder) {
        return ServerLaunchOptions.of(persistence, folder).withJavaOption("-XX:AOTMode=off");
    }
}
