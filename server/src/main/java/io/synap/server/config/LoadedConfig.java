package io.synap.server.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A configuration with the origin of each setting. Immutable.
 *
 * @param origins where each non-default setting was set, by setting path
 * @param source null if the settings were created programmatically
 * @param pending the {@link LiveSettings#pending} changes of a server that restarts within its process
 */
public record LoadedConfig(
        SynapConfig config,
        Map<String, String> origins,
        @Nullable ConfigSource source,
        Map<String, TimedValue> pending) {
    public LoadedConfig {
        origins = Map.copyOf(origins);
        pending = Map.copyOf(pending);
    }

    LoadedConfig(SynapConfig config, Map<String, String> origins, @Nullable ConfigSource source) {
        this(config, origins, source, Map.of());
    }

    /** Wraps settings that were created programmatically. */
    public static LoadedConfig of(SynapConfig config) {
        return new LoadedConfig(config, Map.of(), null);
    }
}
