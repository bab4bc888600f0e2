package io.synap.bench.harness;

import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.LineChartData;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The settings, the servers and the results of one row. It stops the servers and deletes their data when the row ends.
 * Metrics are shown in the order of their first use. Confined to the measuring thread.
 */
public final class BenchmarkEnvironment {
    public static final Duration READY_TIMEOUT = Duration.ofMinutes(5);

    private static final Duration QUICK_WARM_UP = Duration.ofSeconds(4);

    private record Started(BenchServerProvider serverProvider, BenchServer server, Path folder) {}

    private static final class RowSkippedException extends RuntimeException {
        RowSkippedException(String reason) {
            super(reason);
        }
    }

    private final ChildProcessRegistry children;
    private final BenchServerProvider ours;
    private final List<BenchServerProvider> theirs;
    private final BenchWorkloadSettings settings;
    private final PrintWriter progress;
    private final ResourceFootprintRecorder footprints;
    private final List<Started> started = new ArrayList<>();
    private final List<Path> folders = new ArrayList<>();
    private final Map<String, BenchSampleCollector> metrics = new LinkedHashMap<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final List<LineChartData> curves = new ArrayList<>();
    private Optional<String> turn = Optional.empty();

    public BenchmarkEnvironment(
            ChildProcessRegistry children,
            BenchServerProvider ours,
            List<BenchServerProvider> theirs,
            BenchWorkloadSettings settings,
            PrintWriter progress) {
        this.children = children;
        this.ours = ours;
        this.theirs = List.copyOf(theirs);
        this.settings = settings;
        this.progress = progress;
        this.footprints = new ResourceFootprintRecorder(children);
    }

    /** Measures the row, and adds the footprints of its servers. */
    public BenchScenarioResult measure(String name, BenchmarkScenario benchmarkScenario) throws IOException, InterruptedException {
        try {
            benchmarkScenario.measure(this);
        } catch (RowSkippedException e) {
            return new BenchScenarioResult.Skipped(name, String.valueOf(e.getMessage()));
        } finally {
            stopAll();
            folders.forEach(children::delete);
        }
        notes.addAll(footprints.notes());
        List<BenchmarkMetric> figures = metrics.values().stream()
                .flatMap(each -> each.metrics().stream())
                .toList();
        return new BenchScenarioResult.Measured(name, figures, List.copyOf(notes), curves, footprints.all());
    }

    /** Skips the row, with this reason, unless the condition holds. */
    public void assume(boolean condition, String reason) {
        if (!condition) {
            throw new RowSkippedException(reason);
        }
    }

    public void assumeInstalled(String program) {
        assume(ExecutableFinder.installed(program), program + " is not installed");
    }

    public void assumeStartable() {
        assume(ours.startable(), "the server is already running");
    }

    public int rounds() {
        return settings.rounds();
    }

    public ChildProcessRegistry children() {
        return children;
    }

    public BenchWorkloadSettings settings() {
        return settings;
    }

    public BenchServerProvider ours() {
        return ours;
    }

    /** The duration of a server's unmeasured warm-up load. */
    public Duration warmUp(BenchServerProvider serverProvider) {
        return settings.quick() ? Collections.min(List.of(QUICK_WARM_UP, serverProvider.warmUp())) : serverProvider.warmUp();
    }

    /** The source of Synap first, then those of the peers. */
    public List<BenchServerProvider> sources() {
        return Stream.concat(Stream.of(ours), theirs.stream()).toList();
    }

    /** The servers in the order of this round; see {@link #turns(int, List, Function)}. */
    public Iterable<BenchServer> turns(int round, List<BenchServer> servers) {
        return turns(round, servers, BenchServer::name);
    }

    /**
     * The items in the order of this round: forward in even rounds and backward in odd ones, so that no server always
     * follows the same other one. The stage remembers whose turn it is. If the row fails during the turn of a peer, it is
     * measured again without this peer.
     *
     * @param server the name of an item's source
     */
    public <T> Iterable<T> turns(int round, List<T> items, Function<T, String> server) {
        return () -> new Iterator<>() {
            private final Iterator<T> order = (round % 2 == 0 ? items : items.reversed()).iterator();

            private final Optional<String> outer = turn;

            @Override
            public boolean hasNext() {
                turn = outer;
                return order.hasNext();
            }

            @Override
            public T next() {
                T item = order.next();
                turn = Optional.of(server.apply(item));
                return item;
            }
        };
    }

    /** The server whose turn has not ended. */
    public Optional<String> turn() {
        return turn;
    }

    /** The targets in the order of this round. */
    public <C> Iterable<BenchmarkTarget<C>> targetTurns(int round, List<BenchmarkTarget<C>> targets) {
        return turns(round, targets, target -> target.source().name());
    }

    /** The {@link #sources} in the order of this round. */
    public Iterable<BenchServerProvider> sourceTurns(int round) {
        return turns(round, sources(), BenchServerProvider::name);
    }

    /** Starts a server and returns at once. Rows start all servers through their stage, which measures their footprints. */
    public BenchServer launch(BenchServerProvider serverProvider, ServerLaunchOptions options)
            throws IOException, InterruptedException {
        boolean single = theirs.contains(serverProvider) && serverProvider.name().equals(ours.name());
        return footprints.launch(single ? "single server" : serverProvider.name(), serverProvider, options);
    }

    /** Starts all servers with the same persistence, each in an empty folder, and waits for them. */
    public List<BenchServer> start(BenchPersistenceMode persistence) throws IOException, InterruptedException {
        return start(sources(), persistence);
    }

    public List<BenchServer> start(List<BenchServerProvider> sources, BenchPersistenceMode persistence)
            throws IOException, InterruptedException {
        return start(sources, persistence, UnaryOperator.identity());
    }

    public List<BenchServer> start(
            List<BenchServerProvider> sources,
            BenchPersistenceMode persistence,
            UnaryOperator<ServerLaunchOptions> adjust)
            throws IOException, InterruptedException {
        List<BenchServer> servers = new ArrayList<>();
        for (BenchServerProvider serverProvider : turns(0, sources, BenchServerProvider::name)) {
            Path folder = newFolder(serverProvider);
            servers.add(launch(serverProvider, adjust.apply(ServerLaunchOptions.of(persistence, folder))));
            started.add(new Started(serverProvider, servers.getLast(), folder));
        }
        for (BenchServer server : turns(0, servers)) {
            server.awaitReady(READY_TIMEOUT);
        }
        return servers;
    }

    /** Starts Synap alone, with these settings as {@code path=value}. */
    public BenchServer startOurs(BenchPersistenceMode persistence, String... paths)
            throws IOException, InterruptedException {
        return start(List.of(ours), persistence, options -> options.withSettings(paths))
                .getFirst();
    }

    /** The targets that can sync as a row requires. A note names the others. */
    public <C> List<BenchmarkTarget<C>> withFsyncPolicy(List<BenchmarkTarget<C>> targets)
            throws IOException, InterruptedException {
        List<BenchmarkTarget<C>> comparable = new ArrayList<>();
        for (BenchmarkTarget<C> target : targetTurns(0, targets)) {
            if (target.source().hasFsyncPolicy()) {
                comparable.add(target);
            } else {
                note("%s is left out: this version has no fsync setting", target.name());
            }
        }
        return comparable;
    }

    /** Starts the servers that {@link #server} returns, unless they run already. */
    public <C> void startTargets(List<BenchmarkTarget<C>> targets, BenchPersistenceMode persistence)
            throws IOException, InterruptedException {
        start(
                targets.stream()
                        .map(BenchmarkTarget::source)
                        .distinct()
                        .filter(serverProvider ->
                                started.stream().noneMatch(each -> each.serverProvider().equals(serverProvider)))
                        .toList(),
                persistence);
    }

    public BenchServer server(BenchmarkTarget<?> target) {
        return find(each -> each.serverProvider().equals(target.source())).server();
    }

    public Path dataFolder(BenchServer server) {
        return find(each -> each.server().equals(server)).folder();
    }

    private Started find(Predicate<Started> wanted) {
        return started.stream().filter(wanted).findFirst().orElseThrow();
    }

    void stop(BenchServer server) {
        server.close();
        children.delete(dataFolder(server));
    }

    /** Stops the servers that were started so far, and deletes their data. */
    public void stopAll() {
        started.forEach(each -> stop(each.server()));
        started.clear();
    }

    /** A folder that is deleted when the row ends. */
    public Path newFolder(BenchServerProvider serverProvider) throws IOException {
        folders.add(children.temporaryFolder("synap-bench-" + serverProvider.name() + "-"));
        return folders.getLast();
    }

    public RedisBenchmarkRunner redisBenchmark() {
        return new RedisBenchmarkRunner(children, settings.clients());
    }

    /** A metric of Synap only. */
    public BenchSampleCollector own(String id, String title, String unit) {
        return metric(id, title, unit, BenchSampleCollector.Comparison.NONE);
    }

    /** A metric with samples of the {@link #sources}. */
    public BenchSampleCollector versusRedis(String id, String title, String unit) {
        return metric(id, title, unit, BenchSampleCollector.Comparison.REDIS);
    }

    /** A metric with samples under the names that the tables show. */
    public BenchSampleCollector versusPeers(String id, String title, String unit) {
        return metric(id, title, unit, BenchSampleCollector.Comparison.PEERS);
    }

    private BenchSampleCollector metric(
            String id, String title, String unit, BenchSampleCollector.Comparison comparison) {
        return metrics.computeIfAbsent(id, _ -> new BenchSampleCollector(id, title, unit, comparison));
    }

    public void curve(LineChartData chartData) {
        curves.add(chartData);
    }

    /** Adds a note for the reader of the results, unless it is there already. */
    @SuppressWarnings("AnnotateFormatMethod") // every caller passes a literal
    public void note(String format, Object... arguments) {
        notes.add(String.format(Locale.ROOT, format, arguments));
    }

    /** Prints a line about the progress. */
    @SuppressWarnings("AnnotateFormatMethod") // every caller passes a literal
    public void say(String format, Object... arguments) {
        progress.println("  " + String.format(Locale.ROOT, format, arguments));
        progress.flush();
    }
}
