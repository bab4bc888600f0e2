package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.room.From;
import io.synap.client.room.GroupSettings;
import io.synap.client.room.SharedGroupSettings;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what keeps a program alive after its main method has returned. Each case runs a program in a JVM. */
@Tag("ci")
final class JvmExitTest {
    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = TestServer.start("persistence.dir=" + folder, "metrics.host=false");
    }

    @AfterAll
    static void stop() {
        assertThat(server.stop()).isTrue();
    }

    @Test
    void queueWorkerOutlivesTheMainMethod() throws Exception {
        openConsumerKeepsTheJvmAliveUntilItOrItsClientIsClosed("queue", false, true);
    }

    @Tag("nightly")
    @ParameterizedTest
    @CsvSource({
        "shared, false, true",
        "ordered, false, true",
        "follow, false, true",
        "channel, false, true",
        "pull, false, true",
        "hanging, false, true",
        "background, false, false",
        "optOut, true, false"
    })
    void openConsumerKeepsTheJvmAliveUntilItOrItsClientIsClosed(String kind, boolean daemon, boolean staysAlive)
            throws Exception {
        String output = run(Program.class, daemon, kind, Boolean.toString(staysAlive));
        assertThat(output.contains("handled")).as(output).isEqualTo(staysAlive);
    }

    @Test
    void writesThatAProgramDoesNotAwaitAreSentBeforeItExits() throws Exception {
        var _ = run(UnawaitedWrites.class, /* daemon= */ false);

        try (SynapClient client = SynapClient.connect("127.0.0.1:" + server.httpPort())) {
            assertThat(client.kv().blocking().get("unawaited")).contains("1000");
        }
    }

    /** Runs a program with the server's address as its first argument, and returns its output. */
    private static String run(Class<?> main, boolean daemon, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dsynap.client.daemon=" + daemon,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName(),
                "127.0.0.1:" + server.httpPort()));
        command.addAll(List.of(arguments));
        Process program = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            assertThat(program.waitFor(1, TimeUnit.MINUTES))
                    .as("the program exits")
                    .isTrue();
            String output = program.inputReader().readAllAsString();
            assertThat(program.exitValue()).as(output).isZero();
            return output;
        } finally {
            program.destroyForcibly();
        }
    }

    /** Returns from its main method while its writes are in flight, and does not close its client. */
    static final class UnawaitedWrites {
        private UnawaitedWrites() {}

        public static void main(String[] arguments) {
            Duration patience = Duration.ofSeconds(50);
            SynapClient client = SynapClient.connect(new ClientOptions()
                    .endpoint(arguments[0])
                    .deadline(patience)
                    .closeMax(patience));
            for (int i = 0; i < 1000; i++) {
                var _ = client.kv().increment("unawaited");
            }
        }
    }

    /** Starts a consumer. If asked to, a daemon thread sends it a message after the main thread has ended, and closes it. */
    static final class Program {
        private static final CountDownLatch HANDLED = new CountDownLatch(1);

        private Program() {}

        public static void main(String[] arguments) {
            SynapClient client = SynapClient.connect(arguments[0]);
            String kind = arguments[1];
            client.queues().blocking().create(kind);
            client.rooms().blocking().create(kind);
            client.rooms().group(kind, "shared").blocking().create(From.first(), SharedGroupSettings.unchanged());
            client.groups().blocking().create(kind, GroupSettings.ofRoom(kind));
            AutoCloseable consumer = consume(client, kind);
            Thread main = Thread.currentThread();
            if (Boolean.parseBoolean(arguments[2])) {
                Thread.startVirtualThread(() -> {
                    try {
                        main.join();
                        client.queues().blocking().publish(kind, "one");
                        client.rooms().blocking().publish(kind, "one");
                        do {
                            client.pubsub().blocking().publish(kind, "one");
                        } while (!HANDLED.await(100, TimeUnit.MILLISECONDS));
                        IO.println("handled");
                        consumer.close();
                    } catch (Exception e) {
                        throw new IllegalStateException(e);
                    }
                });
            }
        }

        private static AutoCloseable consume(SynapClient client, String kind) {
            var rooms = client.rooms();
            return switch (kind) {
                case "queue", "optOut" -> client.queues().worker(kind).handle(_ -> HANDLED.countDown());
                case "shared" -> rooms.worker(kind, "shared").handle(_ -> HANDLED.countDown());
                case "ordered" -> rooms.orderedWorker(kind).handle(_ -> HANDLED.countDown());
                case "follow" -> Live.forEach(rooms.follow(kind, From.first()), _ -> HANDLED.countDown());
                case "channel" -> Live.forEach(client.pubsub().subscribe(kind), _ -> HANDLED.countDown());
                case "pull" -> Live.forEach(rooms.group(kind, "shared").consume("ann"), _ -> HANDLED.countDown());
                case "hanging" -> {
                    client.queues().worker(kind).handle(_ -> {
                        HANDLED.countDown();
                        new Semaphore(0).acquireUninterruptibly();
                    });
                    yield client;
                }
                case "background" -> {
                    client.presence().join(kind, "ann");
                    yield Live.forEachInBackground(client.kv().watch("*"), _ -> {});
                }
                default -> throw new IllegalArgumentException(kind);
            };
        }
    }
}
