package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Launches Redis, or a server with the same command-line options, with default settings except for persistence.
 * Thread-safe.
 */
public record RedisLauncher(ChildProcessRegistry children, String name, Path program) implements BenchServerProvider {
    public static final String NAME = "redis";
    public static final String PROGRAM = "redis-server";

    private static final Duration VERSION_TIMEOUT = Duration.ofSeconds(10);

    public RedisLauncher(ChildProcessRegistry children) {
        this(children, NAME, Path.of(PROGRAM));
    }

    /** Redis has no JIT compiler, so only its memory and the CPU caches need warming. */
    @Override
    public Duration warmUp() {
        return Duration.ofMillis(500);
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException {
        int port = FreePort.find();
        return BenchServer.started(name, port, 0, children.start(new ProcessBuilder(command(program, options, port))));
    }

    @Override
    public String version() throws IOException, InterruptedException {
        return parseVersion(
                BenchServerProvider.title(name),
                children.start(new ProcessBuilder(program.toString(), "--version"))
                        .awaitSuccess(program + " --version", VERSION_TIMEOUT));
    }

    static String parseVersion(String title, List<String> lines) {
        return lines.stream()
                .filter(line -> line.contains(" v="))
                .map(line -> title + " " + line.replaceFirst(".* v=(\\S+).*", "$1"))
                .findFirst()
                .orElse(title + " of unknown version");
    }

    static List<String> command(Path program, ServerLaunchOptions options, int port) {
        // Without `--save ''` Redis would also take snapshots automatically during the measurement.
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "--bind",
                "127.0.0.1",
                "--port",
                Integer.toString(port),
                "--dir",
                options.dataFolder().toString(),
                "--save",
                ""));
        command.addAll(options.persistence().redisOptions());
        command.addAll(options.redisOptions());
        return command;
    }
}
