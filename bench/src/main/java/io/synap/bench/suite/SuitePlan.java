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

/**
 * Collects the scenarios ("rows") of a benchmark suite, and the servers that they compare Synap with ("peers").
 * Confined to the measuring thread.
 */
public final class SuitePlan {
    /** A factory for Synap's server provider. */
    public interface Ours {
        /**
         * Creates the provider.
         *
         * @param members the cluster size; 1 for a standalone server
         */
        BenchServerProvider provider(int members);
    }

    private final ChildProcessRegistry children;
    private final Ours synapFactory;
    private final CompetitorSelection competitorSelection;
    private final Map<String, BenchServerProvider> usedPeers = new LinkedHashMap<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Map<String, BenchmarkScenario> rows = new LinkedHashMap<>();
    private final Set<String> optionalRows = new HashSet<>();
    private BenchServerProvider synap;
    private List<BenchServerProvider> peers = List.of();

    SuitePlan(ChildProcessRegistry children, Ours synapFactory, CompetitorSelection competitorSelection) {
        this.children = children;
        this.synapFactory = synapFactory;
        this.competitorSelection = competitorSelection;
        synap = synapFactory.provider(1);
    }

    /** The peer with this name in the catalogue; empty if it was not chosen or is not installed. */
    Optional<BenchServerProvider> peer(String name) {
        return peer(name, 1);
    }

    Optional<BenchServerProvider> peer(String name, int members) {
        competitorSelection.notInstalledNote(name).ifPresent(notes::add);
        Optional<BenchServerProvider> source = competitorSelection.provider(name, children, members);
        source.ifPresent(provider -> usedPeers.put(name, provider));
        return source;
    }

    /** Returns the selected Redis-compatible peers. */
    List<BenchServerProvider> redisCompatiblePeers() {
        return competitorSelection.respPeerNames().stream()
                .flatMap(name -> peer(name).stream())
                .toList();
    }

    Map<String, BenchServerProvider> usedPeers() {
        return usedPeers;
    }

    Set<String> notes() {
        return notes;
    }

    /** Compares Synap with the Redis-compatible peers in all rows. */
    SuitePlan compareWithRedis() {
        peers = redisCompatiblePeers();
        return this;
    }

    /** Runs Synap as a cluster in all rows, with a standalone Synap server as its peer. */
    void asCluster(int members) {
        peers = List.of(synap);
        synap = synapFactory.provider(members);
    }

    /** Returns a mutable target list that contains only Synap. */
    <C> List<BenchmarkTarget<C>> targets(C client) {
        return new ArrayList<>(List.of(new BenchmarkTarget<>(synap.name(), synap, client)));
    }

    /** Adds a row, unless its name is taken. */
    SuitePlan add(String name, BenchmarkScenario benchmarkScenario) {
        rows.putIfAbsent(name, benchmarkScenario);
        return this;
    }

    /** Adds the rows of another suite. {@code --suite} measures them only if {@code --rows} names them. */
    void addOptionalRows(Consumer<SuitePlan> suite) {
        int existingCount = rows.size();
        suite.accept(this);
        rows.keySet().stream().skip(existingCount).forEach(optionalRows::add);
    }

    /** The rows by their names, in the order of measurement. */
    Map<String, BenchmarkScenario> rows() {
        return rows;
    }

    /** The rows that {@code --suite} measures without {@code --rows}. */
    List<String> defaultRows() {
        return rows.keySet().stream()
                .filter(name -> !optionalRows.contains(name))
                .toList();
    }

    BenchmarkEnvironment environment(BenchWorkloadSettings settings, PrintWriter progress) {
        return new BenchmarkEnvironment(children, synap, peers, settings, progress);
    }
}
