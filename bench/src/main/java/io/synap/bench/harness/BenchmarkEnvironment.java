package io.synap.bench.harness;

import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.LaunchOptions;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * What the rows need: the sources of Synap and of the peers that speak the Redis protocol, and the settings. Confined to the measuring thread.
 */
public final class BenchmarkEnvironment {
    public static final Duration READY_TIMEOUT = Duration.ofMinutes(5);

    private static final Duration QUICK_WARM_UP = Duration.ofSeconds(4);

    private final ChildProcessRegistry children;
    private final BenchServerProvider ours;
    private final List<BenchServerProvider> theirs;
    private final WorkloadSettings settings;
    private final PrintWriter progress;
    private final ResourceFootprintRecorder footprints;
    private Optional<String> turn = Optional.empty();

    public BenchmarkEnvironment(
            ChildProcessRegistry children,
            BenchServerProvider ours,
            List<BenchServerProvider> theirs,
            WorkloadSettings settings,
            PrintWriter progress) {
        this.children = children;
        this.ours = ours;
        this.theirs = List.copyOf(theirs);
        this.settings = settings;
        this.progress = progress;
        this.footprints = new ResourceFootprintRecorder(children);
    }

    /** Measures a row, and adds the footprints of its servers. A stage serves one row. */
    public BenchmarkRowResult.Measured measure(BenchmarkRow row) throws IOException, InterruptedException {
        BenchmarkRowResult.Measured result = row.measure(this);
        List<String> notes = Stream.concat(result.notes().stream(), footprints.notes().stream())
                .toList();
        return new BenchmarkRowResult.Measured(
                result.row(), result.figures(), notes, result.curves(), footprints.all());
    }

    public ChildProcessRegistry children() {
        return children;
    }

    public WorkloadSettings settings() {
        return settings;
    }

    public BenchServerProvider ours() {
        return ours;
    }

    /** How long a server gets load whose results are ignored. */
    public Duration warmUp(BenchServerProvider source) {
        return settings.quick() ? Collections.min(List.of(QUICK_WARM_UP, source.warmUp())) : source.warmUp();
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

    /** Starts a server and returns at once. Rows start all servers through their stage, which measures their footprints. */
    public BenchServer launch(BenchServerProvider source, LaunchOptions options)
            throws IOException, InterruptedException {
        boolean single = theirs.contains(source) && source.name().equals(ours.name());
        return footprints.launch(single ? "single server" : source.name(), source, options);
    }

    /** Starts all servers with the same persistence, each in an empty folder, and waits for them. */
    public ServersUnderTest start(PersistenceMode persistence) throws IOException, InterruptedException {
        return start(sources(), persistence, UnaryOperator.identity());
    }

    public ServersUnderTest start(
            List<BenchServerProvider> sources, PersistenceMode persistence, UnaryOperator<LaunchOptions> adjust)
            throws IOException, InterruptedException {
        ServersUnderTest serversUnderTest = new ServersUnderTest(children);
        try {
            for (BenchServerProvider source : turns(0, sources, BenchServerProvider::name)) {
                Path folder = newFolder(source);
                serversUnderTest.add(launch(source, adjust.apply(LaunchOptions.of(persistence, folder))), folder);
            }
            for (BenchServer server : turns(0, serversUnderTest.all())) {
                server.awaitReady(READY_TIMEOUT);
            }
            return serversUnderTest;
        } catch (IOException | InterruptedException | RuntimeException e) {
            serversUnderTest.close();
            throw e;
        }
    }

    public Path newFolder(BenchServerProvider source) throws IOException {
        return children.temporaryFolder("synap-bench-" + source.name() + "-");
    }

    /** Prints a line about the progress. */
    public void say(String line) {
        progress.println("  " + line);
        progress.flush();
    }
}
