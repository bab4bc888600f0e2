package io.synap.bench;

import io.synap.bench.report.BenchmarkSuite;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.soak.SoakPlan;
import io.synap.bench.soak.SoakRunner;
import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code bench soak}: a long run that looks for lost writes and for leaks. */
@Command(
        name = "soak",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "A soak test with mixed workloads, churn, slow consumers and server kills.",
            "Exits with 1 if an acknowledged write is lost, a request fails without a kill, the servers do not keep"
                    + " up, or memory, files, threads, disk or latency keep growing."
        })
final class SoakCommand implements Callable<Integer> {
    private static final Duration DEFAULT_DURATION = Duration.ofMinutes(10);
    private static final Duration QUICK_DURATION = Duration.ofSeconds(30);
    private static final Duration NIGHT_DURATION = Duration.ofHours(1);
    private static final Duration NIGHT_KILL_EVERY = Duration.ofMinutes(4);
    private static final int DEFAULT_RATE = 400;
    private static final int NIGHT_RATE = 160;
    private static final Duration DURATION_MIN = Duration.ofSeconds(5);
    private static final Duration KILL_EVERY_MIN = Duration.ofSeconds(20);
    private static final long WARM_UP_SECONDS_MIN = 60;
    private static final long WARM_UP_SECONDS_MAX = 600;
    private static final int RATE_MIN = 10;
    private static final int RATE_MAX = 20_000;
    private static final String FSYNC_SETTING_PREFIX = "persistence.fsync=";

    /**
     * Silences the client warnings caused by kills. The strong reference keeps the logger and its level from being
     * garbage-collected.
     */
    private static final Logger CLIENT_LOG = Logger.getLogger("io.synap.client");

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--night",
            description = "Add jobs, a schedule, request records, and incidents with alerts. The defaults are then"
                    + " --for 1h --nodes 3 --rate 160 --kill-every 4m.")
    private boolean night;

    @Option(
            names = "--for",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "How long the load runs, such as 90s, 10m or 1h (default: 10m, quick: 30s).")
    private @Nullable Duration length;

    @Option(names = "--nodes", description = "1 for a single server (default), 3 for a cluster.")
    private @Nullable Integer nodes;

    @Option(
            names = "--rate",
            description = "Steps per second across all workloads; a step is a write and the check of an earlier"
                    + " one (default: 400).")
    private @Nullable Integer rate;

    @Option(
            names = "--kill-every",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "Kill a server this often during the whole run, or never with 0s. By default up to four"
                    + " kills are in the last quarter.")
    private @Nullable Duration killEvery;

    @Option(
            names = "--warm-up",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "The warm-up time that leak detection ignores (default: a quarter of the run, from 1m to"
                    + " 10m).")
    private @Nullable Duration warmUp;

    @Option(
            names = "--busy-machine",
            description = "Other programs may stall the servers: report latency without checking it, and tolerate rare"
                    + " failed requests and elections. Lost writes and leaks still fail the run.")
    private boolean busyMachine;

    @Option(
            names = "--seed",
            description = "The random seed for values and for the choice of followers to kill (default: random).")
    private long seed = ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);

    @Mixin
    private final BenchmarkOptions common = new BenchmarkOptions();

    /** picocli sets the fields. */
    @SuppressWarnings("NullAway.Init")
    SoakCommand() {}

    /** Parses a duration such as {@code 90s}, {@code 10m} or {@code 1h}. */
    static final class DurationConverter implements ITypeConverter<Duration> {
        private static final Pattern DURATION_PATTERN = Pattern.compile("(\\d{1,5})([smh])");
        private static final Map<String, Long> SECONDS_PER_UNIT = Map.of("s", 1L, "m", 60L, "h", 3600L);

        @Override
        public Duration convert(String text) {
            Matcher time = DURATION_PATTERN.matcher(text);
            if (!time.matches()) {
                throw new TypeConversionException("'" + text + "' is not a time such as 90s, 10m or 1h");
            }
            return Duration.ofSeconds(
                    Long.parseLong(time.group(1)) * Objects.requireNonNull(SECONDS_PER_UNIT.get(time.group(2))));
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        SoakPlan plan = plan();
        CLIENT_LOG.setLevel(Level.SEVERE);
        printProgress("soak: " + plan.describe());
        try (ChildProcessRegistry children = common.openProcessRegistry()) {
            SynapLauncher synapLauncher = (SynapLauncher) common.synapProvider(children);
            return common.publish(
                    BenchmarkSuite.SOAK,
                    SoakRunner.run(plan, synapLauncher, children, this::printProgress),
                    "no peers");
        }
    }

    private SoakPlan plan() {
        Duration time = Objects.requireNonNullElse(
                length, common.quick() ? QUICK_DURATION : night ? NIGHT_DURATION : DEFAULT_DURATION);
        int servers = Objects.requireNonNullElse(nodes, night ? 3 : 1);
        int stepsPerSecond = Objects.requireNonNullElse(rate, night ? NIGHT_RATE : DEFAULT_RATE);
        require(time.compareTo(DURATION_MIN) >= 0, "--for must be at least " + DURATION_MIN.toSeconds() + "s");
        require(servers == 1 || servers == 3, "--nodes must be 1 or 3");
        require(
                stepsPerSecond >= RATE_MIN && stepsPerSecond <= RATE_MAX,
                "--rate must be from " + RATE_MIN + " to " + RATE_MAX);
        require(
                killEvery == null || killEvery.isZero() || killEvery.compareTo(KILL_EVERY_MIN) >= 0,
                "--kill-every must be 0s or at least " + KILL_EVERY_MIN.toSeconds() + "s");
        require(
                !spec.commandLine().getParseResult().hasMatchedOption("--rounds"),
                "a soak run has no rounds; use --for");
        List<String> settings = spec.commandLine().getParseResult().matchedOptionValue("--set", List.of());
        require(!settings.contains("persistence.enabled=false"), "a soak run needs persistence");
        // The last --set of the fsync policy wins.
        String fsync = settings.stream()
                .filter(setting -> setting.startsWith(FSYNC_SETTING_PREFIX))
                .reduce(FSYNC_SETTING_PREFIX + "always", (_, later) -> later);
        boolean durableWrites = servers > 1 || fsync.equals(FSYNC_SETTING_PREFIX + "always");
        require(durableWrites || !night, "--night on a single server needs " + FSYNC_SETTING_PREFIX + "always");
        return new SoakPlan(
                time,
                Objects.requireNonNullElse(
                        warmUp,
                        Duration.ofSeconds(Math.clamp(time.toSeconds() / 4, WARM_UP_SECONDS_MIN, WARM_UP_SECONDS_MAX))),
                servers,
                stepsPerSecond,
                Optional.ofNullable(killEvery == null && night ? NIGHT_KILL_EVERY : killEvery),
                durableWrites,
                night,
                busyMachine,
                seed);
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private void printProgress(String line) {
        common.progress().println(line);
        common.progress().flush();
    }
}
