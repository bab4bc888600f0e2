package io.synap.bench.server;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The options for starting a server.
 *
 * @param javaOptions options for a server that runs on a JVM, as in {@code SYNAP_JAVA_OPTS}
 * @param redisOptions options for Redis only
 * @param settings settings for Synap only, as {@code path=value}
 */
public record LaunchOptions(
        PersistenceMode persistence,
        Path dataFolder,
        List<String> javaOptions,
        List<String> redisOptions,
        List<String> settings) {

    public static LaunchOptions of(PersistenceMode persistence, Path dataFolder) {
        return new LaunchOptions(persistence, dataFolder, List.of(), List.of(), List.of());
    }

    LaunchOptions in(Path otherFolder) {
        return new LaunchOptions(persistence, otherFolder, javaOptions, redisOptions, settings);
    }

    public LaunchOptions withJavaOption(String option) {
        List<String> all =
                Stream.concat(javaOptions.stream(), Stream.of(option)).toList();
        return new LaunchOptions(persistence, dataFolder, all, redisOptions, settings);
    }

    public LaunchOptions withRedisOptions(String... options) {
        return new LaunchOptions(persistence, dataFolder, javaOptions, List.of(options), settings);
    }

    public LaunchOptions withSettings(String... paths) {
        return new LaunchOptions(persistence, dataFolder, javaOptions, redisOptions, List.of(paths));
    }
}
