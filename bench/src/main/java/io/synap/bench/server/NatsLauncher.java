package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * NATS, with JetStream if the row has persistence. JetStream stores its data in the row's folder. It syncs its files every two minutes,
 * whatever the row requires, because the measured versions have no other option. Thread-safe.
 */
public record NatsLauncher(ChildProcessRegistry children, Path program) implements BenchServerProvider {
    public static final String PROGRAM = "nats-server";

    private static final Duration VERSION_TIMEOUT = Duration.ofSeconds(10);

    @Override
    public String name() {
        return "nats";
    }

    @Override
    public String version() throws IOException, InterruptedException {
        return parseVersion(children.start(new ProcessBuilder(program.toString(), "--version"))
                .awaitSuccess("nats-server --version", VERSION_TIMEOUT));
    }

    static String parseVersion(List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith("nats-server: v"))
                .map(line -> "NATS " + line.substring("nats-server: v".length()))
                .findFirst()
                .orElse("NATS of unknown version");
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException {
        int port = FreePort.find();
        return BenchServer.greeting(
                name(),
                port,
                children.start(new ProcessBuilder(command(program, options, port))),
                ReadinessHandshake.NATS);
    }

    static List<String> command(Path program, ServerLaunchOptions options, int port) {
        List<String> command =
                new ArrayList<>(List.of(program.toString(), "--addr", "127.0.0.1", "--port", Integer.toString(port)));
        if (options.persistence() != BenchPersistenceMode.NONE) {
            command.addAll(
                    List.of("--jetstream", "--store_dir", options.dataFolder().toString()));
        }
        return command;
    }
}
