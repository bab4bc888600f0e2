package io.synap.server.cli;

import io.synap.protocol.text.FilePaths;
import io.synap.server.config.ConfigSource;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The configuration options that all server commands share. */
final class ConfigCliOptions {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Settings; by default ./config.yml if it is there; - is standard input.")
    private @Nullable Path file;

    @Option(names = "--data", paramLabel = "DIR", description = "Data directory (persistence.dir).")
    private @Nullable Path data;

    @Option(names = "--http-port", paramLabel = "N", description = "HTTP and WebSocket port; 0 takes a free one.")
    private @Nullable String httpPort;

    @Option(names = "--resp-port", paramLabel = "N", description = "Redis protocol port; 0 takes a free one.")
    private @Nullable String respPort;

    @Option(names = "--set", paramLabel = "PATH=VALUE", description = "Override any setting of config.yml; repeatable.")
    private List<String> overrides = new ArrayList<>();

    /**
     * Parses these options as picocli does, but without loading picocli.
     *
     * @return empty unless every argument is an option of this class or its value
     */
    static Optional<ConfigCliOptions> tryParse(List<String> arguments) {
        ConfigCliOptions options = new ConfigCliOptions();
        for (int i = 0; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            int equalsIndex = argument.indexOf('=');
            String name = equalsIndex < 0 ? argument : argument.substring(0, equalsIndex);
            if (equalsIndex < 0 && ++i == arguments.size()) {
                return Optional.empty();
            }
            String value = equalsIndex < 0 ? arguments.get(i) : argument.substring(equalsIndex + 1);
            if (!isPlain(value) || !options.trySetOption(name, value)) {
                return Optional.empty();
            }
        }
        return Optional.of(options);
    }

    /** Whether the value is non-empty ASCII that does not look like an option. */
    private static boolean isPlain(String value) {
        return !value.isEmpty() && value.charAt(0) != '-' && value.chars().allMatch(character -> character < 0x80);
    }

    /** Sets an option, unless it is unknown or was already set. */
    private boolean trySetOption(String name, String value) {
        boolean isAccepted = switch (name) {
            case "--config" -> file == null;
            case "--data" -> data == null;
            case "--http-port" -> httpPort == null;
            case "--resp-port" -> respPort == null;
            default -> name.equals("--set");
        };
        if (isAccepted) {
            switch (name) {
                case "--config" -> file = FilePaths.of(value);
                case "--data" -> data = FilePaths.of(value);
                case "--http-port" -> httpPort = value;
                case "--resp-port" -> respPort = value;
                default -> overrides.add(value);
            }
        }
        return isAccepted;
    }

    /** Whether the command line names the data folder. */
    boolean specifiesDataFolder() {
        return data != null || overrides.stream().anyMatch(override -> override.startsWith("persistence.dir="));
    }

    /** Loads the settings. A dedicated option, such as {@code --data}, overrides {@code --set}. */
    SynapConfig load() {
        return loadWithOrigins().config();
    }

    /** Like {@link #load}, but also returns the origin of each setting. */
    LoadedConfig loadWithOrigins() {
        List<String> allOverrides = new ArrayList<>(overrides);
        addOverride(allOverrides, "persistence.dir", data);
        addOverride(allOverrides, "http.port", httpPort);
        addOverride(allOverrides, "resp.port", respPort);
        ConfigSource source = ConfigSource.of(file, System.getenv(), allOverrides);
        LoadedConfig loaded = source.load();
        ignoredSettingWarnings(source, loaded.config(), Path.of(""))
                .forEach(text -> System.err.println("synap: warning: " + text));
        return loaded;
    }

    /** Returns warnings about files and settings that the user probably meant to apply, but that have no effect. */
    static List<String> ignoredSettingWarnings(ConfigSource source, SynapConfig config, Path workingFolder) {
        List<String> warnings = new ArrayList<>();
        for (String name : List.of("config.yaml", "config.yml.txt")) {
            if (source.file() == null && Files.exists(workingFolder.resolve(name))) {
                warnings.add(name + " is not read; rename it to config.yml, or use --config " + name);
            }
        }
        if (!config.cluster().enabled() && !config.cluster().nodes().isEmpty()) {
            warnings.add("cluster.nodes has no effect without cluster.enabled: true");
        }
        if (config.grid().enabled() && !config.hasGrid()) {
            warnings.add("grid.enabled has no effect without cluster.enabled: true");
        }
        return warnings;
    }

    private static void addOverride(List<String> allOverrides, String path, @Nullable Object value) {
        if (value != null) {
            allOverrides.add(path + "=" + value);
        }
    }
}
