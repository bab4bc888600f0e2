package io.synap.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Starts or finds a server to measure. */
public interface BenchServerProvider {
    /** The name shown in the tables. */
    String name();

    /** Whether it can be started with other settings and stopped; false for a server that is already running. */
    default boolean isStartable() {
        return true;
    }

    /** Capitalizes a server name for headings: {@code Valkey} for {@code valkey}. */
    static String title(String name) {
        return name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
    }

    /** The server's name and version for the machine description; empty for Synap. */
    default String version() throws IOException, InterruptedException {
        return "";
    }

    /** The warm-up time until its speed is steady; a JIT compiler needs several seconds. */
    default Duration warmUp() {
        return Duration.ofSeconds(4);
    }

    /** False if this version ignores the fsync policy of a row, so that its throughput is not comparable. */
    default boolean hasFsyncPolicy() throws IOException, InterruptedException {
        return true;
    }

    /** The server's jars, if it runs from a folder of jars; otherwise empty. */
    default List<Path> jars() throws IOException {
        return List.of();
    }

    /** Starts the server and returns at once; {@link BenchServer#awaitReady} waits for it. */
    BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException;
}
