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
public record ServerLaunchOptions(
        BenchPersistenceMode persistence,
        Path dataFolder,
        List<String> javaOptions,
        List<String> redisOptions,
        List<String> settings) {

    public static ServerLaunchOptions of(BenchPersistenceMode persistence, Path dataFolder) {
        return new ServerLaunchOptions(persistence, dataFolder, List.of(), List.of(), List.of());
    }

    ServerLaunchOptions withDataFolder(Path otherFolder) {
        return new ServerLaunchOptions(persistence, otherFolder, javaOptions, redisOptions, settings);
    }

    public ServerLaunchOptions withJavaOption(String option) {
        List<String> all =
                Stream.concat(javaOptions.stream(), Stream.of(option)).toList();
        return new ServerLaunchOptions(persistence, dataFolder, all, redisOptions, settings);
    }

    public ServerLaunchOptions withRedisOptions(String... options) {
        return new ServerLaunchOptions(persistence, dataFolder, javaOptions, List.of(options), settings);
    }

    public ServerLaunchOptions withSettings(String... overrides) {
        return new ServerLaunchOptions(persistence, dataFolder, javaOptions, redisOptions, List.of(overrides));
    }
}
