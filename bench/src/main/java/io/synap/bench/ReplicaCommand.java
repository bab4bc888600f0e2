package io.synap.bench;

import io.synap.bench.report.Suite;
import io.synap.bench.row.Rows;
import io.synap.bench.row.Settings;
import io.synap.bench.row.Stage;
import io.synap.bench.server.RedisSource;
import io.synap.bench.server.ServerSource;
import io.synap.bench.system.Children;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench replica}: the benchmarks of replicas. */
@Command(
        name = "replica",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Benchmarks of replicas, compared with Redis if it is installed: lag, cost, a copy of all data, a slow"
                    + " replica.",
            "Starts servers for each row, on free ports and in temporary folders."
        })
final class ReplicaCommand implements Callable<Integer> {
    private static final long KEYS = 10_000_000;
    private static final long QUICK_KEYS = 1_000_000;
    private static final int REQUESTS_PER_SECOND = 20_000;
    private static final int CLIENTS = 50;
    private static final int SECONDS = 10;
    private static final int QUICK_SECONDS = 2;

    @Mixin
    private CommonOptions common;

    @Option(
            names = "--rows",
            split = ",",
            defaultValue = "lag,cost,sync,slow",
            description = "The rows to measure. Default: ${DEFAULT-VALUE}.")
    private List<String> rows;

    @Option(names = "--no-redis", description = "Measure only Synap.")
    private boolean alone;

    @Option(
            names = "--seconds",
            description = "How long one measurement under constant load takes (default: 10, quick: 2).")
    private @Nullable Integer seconds;

    /** picocli sets the fields before it calls {@link #call}. */
    @SuppressWarnings("NullAway.Init")
    ReplicaCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Children children = common.children()) {
            Settings settings = new Settings(
                    common.rounds(),
                    common.quick(),
                    common.quick() ? QUICK_KEYS : KEYS,
                    REQUESTS_PER_SECOND,
                    common.seconds(seconds, SECONDS, QUICK_SECONDS),
                    Duration.ZERO,
                    CLIENTS);
            Optional<ServerSource> redis = !alone && common.installed(RedisSource.PROGRAM, "Redis")
                    ? Optional.of(new RedisSource(children))
                    : Optional.empty();
            Stage stage = new Stage(children, common.ours(children), redis, settings, common.progress());
            return common.measure(
                    Suite.REPLICA, stage, Rows.replica(), rows, redis.stream().toList());
        }
    }
}
