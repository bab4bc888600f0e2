package io.synap.server.config;

import io.synap.protocol.text.FilePaths;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where the settings of a server come from. Immutable. The file can be read again after it has changed.
 *
 * @param file null if there is none
 * @param sets as on the command line: {@code http.port=0}, the last one overrides earlier ones
 */
public record ConfigSource(@Nullable Path file, Map<String, String> environment, List<String> sets) {
    public ConfigSource {
        environment = Map.copyOf(environment);
        sets = List.copyOf(sets);
    }

    /**
     * Finds the file as the server does.
     *
     * @param named the file that the user has named; if null, the one that {@code SYNAP_CONFIG} names; otherwise {@code
     *     config.yml} in the working folder if it exists
     */
    public static ConfigSource of(@Nullable Path named, Map<String, String> environment, List<String> sets) {
        return of(named, Path.of(""), environment, sets);
    }

    static ConfigSource of(
            @Nullable Path named, Path workingFolder, Map<String, String> environment, List<String> sets) {
        return new ConfigSource(named == null ? standardFile(workingFolder, environment) : named, environment, sets);
    }

    private static @Nullable Path standardFile(Path workingFolder, Map<String, String> environment) {
        String named = environment.get(ReservedEnvironmentVariables.CONFIG_FILE);
        if (named != null) {
            return FilePaths.of(named);
        }
        Path local = workingFolder.resolve("config.yml");
        return local.toFile().exists() ? local : null;
    }

    /** @throws ConfigException with every unknown name, invalid value and conflict */
    public LoadedConfig load() {
        ConfigLoader loader = new ConfigLoader(SettingCatalogue.OF_SYNAP);
        if (file != null) {
            loader.readFile(file);
        }
        loader.readEnvironment(environment);
        loader.readSets(sets);
        return new LoadedConfig(loader.finish(), loader.places(), this);
    }

    /** Whether it gives the same settings only once. */
    boolean isStandardInput() {
        return file != null && YamlConfigReader.isStandardInput(file);
    }
}
