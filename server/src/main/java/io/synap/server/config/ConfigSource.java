package io.synap.server.config;

import io.synap.protocol.text.FilePaths;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The sources of a server's settings. Immutable. The file can be reloaded after it has changed.
 *
 * @param file the configuration file; null if there is none
 * @param sets the {@code --set} overrides, such as {@code http.port=0}; a later one wins
 */
public record ConfigSource(@Nullable Path file, Map<String, String> environment, List<String> sets) {
    public ConfigSource {
        environment = Map.copyOf(environment);
        sets = List.copyOf(sets);
    }

    /**
     * Locates the configuration file as the server does.
     *
     * @param explicitFile the file that the user has specified; if null, the file in {@code SYNAP_CONFIG} is used, or
     *     else {@code config.yml} in the working folder if it exists
     */
    public static ConfigSource of(@Nullable Path explicitFile, Map<String, String> environment, List<String> sets) {
        return of(explicitFile, Path.of(""), environment, sets);
    }

    static ConfigSource of(
            @Nullable Path explicitFile, Path workingFolder, Map<String, String> environment, List<String> sets) {
        return new ConfigSource(
                explicitFile == null ? defaultFile(workingFolder, environment) : explicitFile, environment, sets);
    }

    private static @Nullable Path defaultFile(Path workingFolder, Map<String, String> environment) {
        String fileName = environment.get(ReservedEnvironmentVariables.CONFIG_FILE);
        if (fileName != null) {
            return FilePaths.of(fileName);
        }
        Path local = workingFolder.resolve("config.yml");
        return local.toFile().exists() ? local : null;
    }

    /**
     * Loads the file, then the environment, then the overrides.
     *
     * @throws ConfigException with every unknown name, invalid value and conflict
     */
    public LoadedConfig load() {
        ConfigLoader loader = new ConfigLoader(SettingCatalogue.INSTANCE);
        if (file != null) {
            loader.readFile(file);
        }
        loader.readEnvironment(environment);
        loader.readOverrides(sets);
        return new LoadedConfig(loader.finish(), loader.origins(), this);
    }

    /** Whether the file is standard input, which cannot be reloaded. */
    boolean isStandardInput() {
        return file != null && YamlConfigReader.isStandardInput(file);
    }
}
