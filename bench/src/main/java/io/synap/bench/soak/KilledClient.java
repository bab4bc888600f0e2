package io.synap.bench.soak;

import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.room.From;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Starts a client process, and kills it while it holds leases on queue messages and consumer group events. These must
 * be redelivered to other consumers. Confined to its runner's thread.
 */
record KilledClient(SoakContext run, ChildProcessRegistry children, String queue, String room) implements SoakLoad {
    static final double STEPS_PER_SECOND = 1 / 20.0;

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public void step() throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-Dsynap.client.daemon=true",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                KilledClient.class.getName(),
                queue,
                room));
        command.addAll(run.endpoints(run.findings().count(SoakFindings.Kind.CLIENT_KILL)));
        ChildProcess client = children.start(new ProcessBuilder(command));
        try {
            client.awaitReadyLine(TIMEOUT);
            run.findings().add(SoakFindings.Kind.CLIENT_KILL);
        } finally {
            client.kill();
        }
    }

    /** Takes the queue, the room and the addresses of the servers. */
    public static void main(String[] arguments) throws IOException {
        SynapClient client = SoakContext.connect(List.of(arguments).subList(2, arguments.length));
        String room = arguments[1];
        CompletableFuture<Boolean> message = new CompletableFuture<>();
        CompletableFuture<Boolean> event = new CompletableFuture<>();
        var _ = Live.forEach(client.rooms().follow(room, From.next()), _ -> {});
        var _ = client.queues()
                .worker(arguments[0])
                .lease(MessagingSoakLoads.LEASE)
                .handleAsync(_ -> holdWithoutAck(message));
        var _ = client.rooms()
                .worker(room, room)
                .lease(MessagingSoakLoads.LEASE)
                .handleAsync(_ -> holdWithoutAck(event));
        var _ = message.runAfterBoth(event, () -> System.out.println("ready"));
        // Blocks on stdin, which closes if the benchmark is killed first.
        System.in.transferTo(OutputStream.nullOutputStream());
    }

    private static CompletableFuture<Void> holdWithoutAck(CompletableFuture<Boolean> received) {
        received.complete(true);
        return new CompletableFuture<>();
    }
}
