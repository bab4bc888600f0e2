package io.synap.bench;

import io.synap.bench.report.Suite;
import io.synap.bench.server.AttachedSource;
import io.synap.bench.server.Peers;
import io.synap.bench.server.ServerSource;
import io.synap.bench.suite.Lineup;
import io.synap.bench.suite.Request;
import io.synap.bench.suite.Runner;
import io.synap.bench.suite.Suites;
import io.synap.bench.system.Children;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of {@code bench --suite} and of the subcommand of each suite, and the run that they describe. */
final class SuiteOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--peers",
            split = ",",
            paramLabel = "PEER",
            defaultValue = "auto",
            completionCandidates = PeerNames.class,
            description = "The servers to compare with: auto for all that are installed (default), none, any of"
                    + " ${COMPLETION-CANDIDATES}, or NAME=PATH for the program of one of these or of any server"
                    + " that takes the options of redis-server.")
    private List<String> peers;

    @Option(
            names = {"--alone", "--no-redis"},
            description = "Measure only Synap, as --peers none.")
    private boolean alone;

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "The rows to measure, as ROW or SUITE.ROW (default: all; --suite leaves out the rows"
                    + " that belong to another suite).")
    private List<String> rows = List.of();

    @Option(
            names = "--seconds",
            description = "How long one measurement under constant load takes (default: 2 to 5, by suite).")
    private @Nullable Integer seconds;

    @Option(
            names = {"--keys", "--held"},
            description = "The number of keys, messages or events in the rows of memory, depth, restarts and snapshots"
                    + " (default: 5,000,000; for replicas 10,000,000).")
    private @Nullable Long keys;

    @Option(
            names = "--clients",
            defaultValue = "50",
            description = "The number of connections of redis-benchmark and wrk (default: ${DEFAULT-VALUE}).")
    private int clients;

    @Option(
            names = "--rate",
            defaultValue = "20000",
            description = "The requests per second during snapshots and copies (default: ${DEFAULT-VALUE}).")
    private double rate;

    @Option(
            names = "--port",
            description = "For kv: the RESP port of a running server, which is measured instead of a started one.")
    private @Nullable Integer port;

    @Option(names = "--http-port", defaultValue = "15500", description = "Its HTTP port (default: ${DEFAULT-VALUE}).")
    private int httpPort;

    @Option(names = "--pid", description = "Its process id (default: from INFO).")
    private @Nullable Long pid;

    /** picocli sets the fields. */
    @SuppressWarnings("NullAway.Init")
    SuiteOptions() {}

    /** For the help. */
    static final class PeerNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Peers.names().iterator();
        }
    }

    /** Measures the suites and writes the results; returns the exit code. */
    int measure(List<Suites.Entry> suites, CommonOptions common) throws IOException, InterruptedException {
        Request request = request(common);
        Peers chosen = peers();
        if (port != null && suites.stream().anyMatch(suite -> suite.suite() != Suite.KV)) {
            throw refusal("--port works only with the suite kv");
        }
        boolean failed = false;
        try (Children children = common.children()) {
            Lineup.Ours ours = members -> members > 1 ? common.cluster(children, members) : ours(common, children);
            Runner runner = new Runner(children, ours, request, common.progress());
            for (var suite : rows(suites, children, ours).entrySet()) {
                Runner.Outcome outcome = runner.run(suite.getKey(), suite.getValue(), chosen);
                failed |= common.publish(suite.getKey().suite(), outcome.rows(), outcome.versions()) != 0;
            }
        }
        return failed ? 1 : 0;
    }

    private Request request(CommonOptions common) {
        requirePositive("--rounds", common.rounds());
        requirePositive("--seconds", seconds);
        requirePositive("--keys", keys);
        requirePositive("--clients", clients);
        requirePositive("--rate", rate);
        return new Request(common.rounds(), common.quick(), keys, seconds, rate, clients);
    }

    private void requirePositive(String option, @Nullable Number value) {
        if (value != null && value.longValue() < 1) {
            throw refusal(option + " must be at least 1");
        }
    }

    private Peers peers() {
        try {
            return alone ? Peers.NONE : Peers.parse(peers);
        } catch (IllegalArgumentException e) {
            throw refusal("--peers: " + e.getMessage());
        }
    }

    private ServerSource ours(CommonOptions common, Children children) {
        return port != null
                ? new AttachedSource(port, httpPort, pid == null ? OptionalLong.empty() : OptionalLong.of(pid))
                : common.ours(children);
    }

    /** The subcommand of a suite has all its rows by default. */
    private Map<Suites.Entry, List<String>> rows(List<Suites.Entry> suites, Children children, Lineup.Ours ours) {
        try {
            return Suites.choose(suites, rows, spec.parent() != null, children, ours);
        } catch (IllegalArgumentException e) {
            throw refusal("--rows: " + e.getMessage());
        }
    }

    private ParameterException refusal(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
