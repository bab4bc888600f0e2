package io.synap.server.simulation.cluster;

import io.synap.server.config.SynapConfig;
import io.synap.server.simulation.network.Ports;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** The settings of a simulated server, as overrides of the resource {@code simulation/server.yml}. Immutable. */
final class ServerSettings {
    private final Map<String, String> overrides;

    private ServerSettings(Map<String, String> overrides) {
        this.overrides = overrides;
    }

    /** Draws the settings that differ between seeds. */
    static ServerSettings draw(RandomGenerator random) {
        return new ServerSettings(Map.of())
                .with(
                        "server.event_loops=" + oneOf(random, "1", "1", "2", "4"),
                        "cluster.confirm=" + oneOf(random, "lease", "lease", "quorum", "quorum"),
                        "cluster.reads=" + oneOf(random, "leader", "member"),
                        "persistence.snapshot.log_bytes=" + oneOf(random, "1mb", "512mb"),
                        "persistence.snapshot.interval_seconds=" + oneOf(random, "7", "30", "3600"));
    }

    private static String oneOf(RandomGenerator random, String... values) {
        return values[random.nextInt(values.length)];
    }

    /** Adds or replaces settings, each given as {@code name=value}. */
    ServerSettings with(String... settings) {
        Map<String, String> merged = new TreeMap<>(overrides);
        for (String setting : settings) {
            merged.put(setting.substring(0, setting.indexOf('=')), setting);
        }
        return new ServerSettings(merged);
    }

    SynapConfig toConfig() {
        ServerSettings complete = with(
                "http.port=" + Ports.HTTP,
                "resp.port=" + Ports.RESP,
                "replication.port=" + Ports.REPLICATION,
                "replication.secret_file=" + resource("secret.txt"),
                "auth.token_secret_file=" + resource("secret.txt"));
        return SynapConfig.load(resource("server.yml"), Map.of(), List.copyOf(complete.overrides.values()));
    }

    private static Path resource(String name) {
        return Path.of(URI.create(Objects.requireNonNull(ServerSettings.class.getResource("/simulation/" + name))
                .toString()));
    }

    @Override
    public String toString() {
        return String.join(" ", overrides.values());
    }
}
