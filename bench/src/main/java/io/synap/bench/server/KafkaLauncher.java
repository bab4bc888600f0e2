package io.synap.bench.server;

import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One Kafka process that is broker and KRaft controller, with its defaults except for persistence. Thread-safe. */
final class KafkaLauncher extends JarServerLauncher {
    static final String NAME = "kafka";

    private static final Duration FORMAT_TIMEOUT = Duration.ofMinutes(2);
    /** Any 16 bytes in Base64. */
    private static final String CLUSTER_ID = "c3luYXAtYmVuY2gta2Fma2";
    /** The options of Kafka's own start script. */
    private static final List<String> JAVA_OPTIONS = List.of(
            "-Xms1g",
            "-Xmx1g",
            "-XX:MaxGCPauseMillis=20",
            "-XX:InitiatingHeapOccupancyPercent=35",
            "-XX:MaxInlineLevel=15");

    KafkaLauncher(ChildProcessRegistry children, Path folder) {
        super(children, NAME, folder, "kafka_2.13");
    }

    @Override
    public Duration warmUp() {
        return Duration.ofSeconds(30);
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException {
        int port = FreePort.find();
        String file = Files.writeString(
                        options.dataFolder().resolve("server.properties"), settings(options, port, FreePort.find()))
                .toString();
        var _ = children.start(javaCommand(
                        List.of("-XX:TieredStopAtLevel=1"),
                        "kafka.tools.StorageTool",
                        "format",
                        "-t",
                        CLUSTER_ID,
                        "-c",
                        file))
                .awaitSuccess("formatting Kafka's folder", FORMAT_TIMEOUT);
        List<String> javaOptions = new ArrayList<>(JAVA_OPTIONS);
        javaOptions.addAll(options.javaOptions());
        ChildProcess child = children.start(javaCommand(javaOptions, "kafka.Kafka", file));
        return BenchServer.withHandshake(NAME, port, child, ReadinessHandshake.KAFKA);
    }

    private static String settings(ServerLaunchOptions options, int port, int controllerPort) {
        // By default Kafka leaves syncing to the operating system, and its scheduler begins after 30 seconds.
        String persistence = switch (options.persistence()) {
            case NONE -> "";
            case EVERYSEC -> """
                log.flush.interval.ms=1000
                log.flush.scheduler.interval.ms=100
                log.initial.task.delay.ms=0
                """;
            case ALWAYS -> "log.flush.interval.messages=1\n";
        };
        return """
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://127.0.0.1:%1$d,CONTROLLER://127.0.0.1:%2$d
            advertised.listeners=PLAINTEXT://127.0.0.1:%1$d
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@127.0.0.1:%2$d
            log.dirs=%3$s
            %4$s\
            """.formatted(port, controllerPort, options.dataFolder().resolve("logs"), persistence);
    }
}
