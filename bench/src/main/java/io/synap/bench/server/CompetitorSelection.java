package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The peers (competing servers, such as Redis) that {@code --peers} has selected from the catalogue in
 * {@code CompetitorServer}. Immutable.
 */
public final class CompetitorSelection {
    public static final CompetitorSelection NONE = new CompetitorSelection(Map.of());
    private static final Pattern PEER_NAME_PATTERN = Pattern.compile("[a-z][a-z0-9-]{0,31}");

    /**
     * A selected peer.
     *
     * @param location empty if the peer is not installed
     */
    private record Choice(CompetitorServer peer, Optional<Path> location) {}

    private final Map<String, Choice> chosen;

    private CompetitorSelection(Map<String, Choice> chosen) {
        this.chosen = chosen;
    }

    /** The names in the catalogue. */
    public static List<String> names() {
        return CompetitorServer.CATALOGUE.stream().map(CompetitorServer::id).toList();
    }

    /**
     * Parses the values of {@code --peers}.
     *
     * @param specs each is {@code auto}, {@code none}, a name, or {@code NAME=PATH}
     * @throws IllegalArgumentException if a value is invalid, or names a peer that is not installed
     */
    public static CompetitorSelection parse(List<String> specs) {
        if (specs.contains("none")) {
            if (specs.size() > 1) {
                throw new IllegalArgumentException("none cannot be combined with other peers");
            }
            return NONE;
        }
        Map<String, Choice> chosen = new LinkedHashMap<>();
        if (specs.contains("auto")) {
            CompetitorServer.CATALOGUE.forEach(
                    peer -> chosen.put(peer.id(), new Choice(peer, peer.finder().get())));
        }
        for (String spec : specs) {
            if (!spec.equals("auto")) {
                int equalsIndex = spec.indexOf('=');
                Choice choice = equalsIndex < 0
                        ? resolveByName(spec)
                        : resolveByPath(spec.substring(0, equalsIndex), spec.substring(equalsIndex + 1));
                chosen.put(choice.peer().id(), choice);
            }
        }
        return new CompetitorSelection(chosen);
    }

    private static Choice resolveByName(String name) {
        CompetitorServer peer = findInCatalogue(name)
                .orElseThrow(() -> new IllegalArgumentException("unknown peer " + name + "; the peers are " + names()
                        + ", or NAME=PATH for a server like redis-server"));
        Optional<Path> location = peer.finder().get();
        if (location.isEmpty()) {
            throw new IllegalArgumentException("the peer %s is not installed: it needs %s, or give its path as %s=PATH"
                    .formatted(name, peer.needs(), name));
        }
        return new Choice(peer, location);
    }

    private static Choice resolveByPath(String name, String path) {
        if (!PEER_NAME_PATTERN.matcher(name).matches() || name.equals(SynapLauncher.NAME)) {
            throw new IllegalArgumentException(
                    "the name of a peer has up to 32 lower-case letters, digits and hyphens, and is not synap: "
                            + name);
        }
        Path location = Path.of(path).toAbsolutePath();
        if (path.isEmpty() || !Files.isExecutable(location)) {
            throw new IllegalArgumentException("the peer " + name + " has no program at '" + path + "'");
        }
        return new Choice(
                findInCatalogue(name).orElseGet(() -> CompetitorServer.redisLike(name, path)), Optional.of(location));
    }

    private static Optional<CompetitorServer> findInCatalogue(String name) {
        return CompetitorServer.CATALOGUE.stream()
                .filter(peer -> peer.id().equals(name))
                .findFirst();
    }

    /** Returns a selection that also includes another Synap build with these settings. */
    public CompetitorSelection withBaseline(Path home, List<String> settings) {
        CompetitorServer baseline = new CompetitorServer(
                BaselineClusterLauncher.NAME,
                "a build",
                () -> Optional.of(home),
                /* resp= */ false,
                (children, _, members) ->
                        new BaselineClusterLauncher(new SynapClusterLauncher(children, home, settings, members)));
        Map<String, Choice> extended = new LinkedHashMap<>(chosen);
        extended.put(baseline.id(), new Choice(baseline, Optional.of(home)));
        return new CompetitorSelection(extended);
    }

    public CompetitorSelection without(String name) {
        Map<String, Choice> rest = new LinkedHashMap<>(chosen);
        rest.remove(name);
        return new CompetitorSelection(rest);
    }

    /** The names of the chosen peers that speak the Redis protocol. */
    public List<String> respPeerNames() {
        return chosen.values().stream()
                .map(Choice::peer)
                .filter(CompetitorServer::resp)
                .map(CompetitorServer::id)
                .toList();
    }

    /**
     * Returns a peer's server provider; empty if the peer is not selected or not installed.
     *
     * @param members the cluster size; 1 for a standalone server
     */
    public Optional<BenchServerProvider> provider(String name, ChildProcessRegistry children, int members) {
        return Optional.ofNullable(chosen.get(name))
                .flatMap(choice ->
                        choice.location().map(path -> choice.peer().factory().create(children, path, members)));
    }

    /** A note for the user if {@code auto} has not found this peer. */
    public Optional<String> notInstalledNote(String name) {
        return Optional.ofNullable(chosen.get(name))
                .filter(choice -> choice.location().isEmpty())
                .map(choice ->
                        name + " is not measured: it needs " + choice.peer().needs());
    }
}
