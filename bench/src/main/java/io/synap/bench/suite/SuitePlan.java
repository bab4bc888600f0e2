package io.synap.bench.suite;

import io.synap.bench.harness.BenchWorkloadSettings;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.CompetitorSelection;
import io.synap.bench.system.ChildProcessRegistry;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The rows of a suite, and the servers that it has asked for. Confined to the measuring thread. */
public final class SuitePlan {
    /** Creates the source of Synap. */
    public interface Ours {
        /** @param members 1 for a single server */
        BenchServerProvider source(int members);
    }

    private final ChildProcessRegistry children;
    private final Ours ours;
    private final CompetitorSelection competitorSelection;
    private final Map<String, BenchServerProvider> used = new LinkedHashMap<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Map<String, BenchmarkScenario> rows = new LinkedHashMap<>();
    private final Set<String> onRequest = new HashSet<>();
    private BenchServerProvider measured;
    private List<BenchServerProvider> theirs = List.of();

    SuitePlan(ChildProcessRegistry children, Ours ours, CompetitorSelection competitorSelection) {
        this.children = children;
        this.ours = ours;
        this.competitorSelection = competitorSelection;
        measured = ours.source(1);
    }

    /** The peer with this name in the catalogue; empty if it was not chosen or is not installed. */
    Optional<BenchServerProvider> peer(String name) {
        return peer(name, 1);
    }

    Optional<BenchServerProvider> peer(String name, int members) {
        competitorSelection.missing(name).ifPresent(notes::add);
        Optional<BenchServerProvider> source = competitorSelection.source(name, children, members);
        source.ifPresent(found -> used.put(name, found));
        return source;
    }

    /** The peers that can stand in for Redis. */
    List<BenchServerProvider> likeRedis() {
        return competitorSelection.resp().stream().flatMap(name -> peer(name).stream()).toList();
    }

    Map<String, BenchServerProvider> used() {
        return used;
    }

    Set<String> notes() {
        return notes;
    }

    /** Makes the peers that can stand in for Redis the other sources of all rows. */
    SuitePlan besideRedis() {
        theirs = likeRedis();
        return this;
    }

    /** Makes Synap a cluster in all rows, and a single server their other source. */
    void asCluster(int members) {
        theirs = List.of(measured);
        measured = ours.source(members);
    }

    /** A mutable list that begins with Synap. */
    <C> List<BenchmarkTarget<C>> targets(C client) {
        return new ArrayList<>(List.of(new BenchmarkTarget<>(measured.name(), measured, client)));
    }

    /** Adds a row, unless its name is taken. */
    SuitePlan add(String name, BenchmarkScenario benchmarkScenario) {
        rows.putIfAbsent(name, benchmarkScenario);
        return this;
    }

    /** Adds the rows of another suite. {@code --suite} measures them only if {@code --rows} names them. */
    void offer(Consumer<SuitePlan> suite) {
        int own = rows.size();
        suite.accept(this);
        rows.keySet().stream().skip(own).forEach(onRequest::add);
    }

    /** The rows by their names, in the order of measurement. */
    Map<String, BenchmarkScenario> rows() {
        return rows;
    }

    /** The rows that {@code --suite} measures without {@code --rows}. */
    List<String> usualRows() {
        return rows.keySet().stream().filter(name -> !onRequest.contains(name)).toList();
    }

    BenchmarkEnvironment environment(BenchWorkloadSettings settings, PrintWriter progress) {
        return new BenchmarkEnvironment(children, measured, theirs, settings, progress);
    }
}
