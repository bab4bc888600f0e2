package io.synap.server.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Settings, and where they come from. Immutable.
 *
 * @param places the position of each setting that is not at its default, by its path
 * @param source null if a program has created the settings
 * @param pending the {@link LiveSettings#pending} changes of a server that restarts within its process
 */
public record LoadedConfig(
        SynapConfig config,
        Map<String, String> places,
        @Nullable ConfigSource source,
        Map<String, TimedValue> pending) {
    public LoadedConfig {
        places = Map.copyOf(places);
        pending = Map.copyOf(pending);
    }

    LoadedConfig(SynapConfig config, Map<String, String> places, @Nullable ConfigSource source) {
        this(config, places, source, Map.of());
    }

    /** Settings that a program has created. */
    public static LoadedConfig of(SynapConfig config) {
        return new LoadedConfig(config, Map.of(), null);
    }
}
