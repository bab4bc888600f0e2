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

/** The server setup. Families with the same setup share them. */
enum RegressionServerSetup {
    /** The search index of logs pauses for lack of space, because it works in bursts that are longer than a slice. */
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

    /** The settings from the command line come last, so they win. */
    BenchServerProvider source(ChildProcessRegistry children, Path home, List<String> asked) {
        List<String> all = Stream.concat(settings.stream(), asked.stream()).toList();
        return this == CLUSTER
                ? new SynapClusterLauncher(children, home, all, MEMBERS)
                : new SynapLauncher(children, home, all);
    }

    /** Empty if the peer is not installed. */
    Optional<BenchServerProvider> peer(ChildProcessRegistry children, String name) {
        return CompetitorSelection.parse(List.of("auto")).source(name, children, this == CLUSTER ? MEMBERS : 1);
    }

    /** No server uses a start-up cache, because one build may lack it, and its profiles change what is compiled. */
    ServerLaunchOptions options(Path folder) {
        return ServerLaunchOptions.of(persistence, folder).withJavaOption("-XX:AOTMode=off");
    }
}
