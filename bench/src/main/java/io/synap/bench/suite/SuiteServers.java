package io.synap.bench.suite;

import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.ComparedServerSelection;
import io.synap.bench.system.ChildProcessRegistry;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The servers that a suite can ask for. It remembers which peers the suite has asked for. Confined to the measuring thread. */
public final class SuiteServers {
    /** Creates the source of Synap. */
    public interface Ours {
        /** @param members 1 for a single server */
        BenchServerProvider source(int members);
    }

    private final ChildProcessRegistry children;
    private final Ours ours;
    private final ComparedServerSelection peers;
    private final Map<String, BenchServerProvider> used = new LinkedHashMap<>();
    private final Set<String> notes = new LinkedHashSet<>();

    SuiteServers(ChildProcessRegistry children, Ours ours, ComparedServerSelection peers) {
        this.children = children;
        this.ours = ours;
        this.peers = peers;
    }

    BenchServerProvider ours() {
        return ours(1);
    }

    BenchServerProvider ours(int members) {
        return ours.source(members);
    }

    /** The peer with this name in the catalogue; empty if it was not chosen or is not installed. */
    Optional<BenchServerProvider> peer(String name) {
        return peer(name, 1);
    }

    Optional<BenchServerProvider> peer(String name, int members) {
        peers.missing(name).ifPresent(notes::add);
        Optional<BenchServerProvider> source = peers.source(name, children, members);
        source.ifPresent(found -> used.put(name, found));
        return source;
    }

    /** The peers that can stand in for Redis. */
    List<BenchServerProvider> likeRedis() {
        return peers.resp().stream().flatMap(name -> peer(name).stream()).toList();
    }

    Map<String, BenchServerProvider> used() {
        return used;
    }

    Set<String> notes() {
        return notes;
    }
}
