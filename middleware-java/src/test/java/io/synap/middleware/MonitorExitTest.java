package io.synap.middleware;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the buffered records are sent when a program exits. Each case runs {@link Program} in a JVM. */
@Tag("ci")
final class MonitorExitTest {
    @ParameterizedTest
    @ValueSource(strings = {"return", "closeInHook"})
    void recordIsSentOnceBeforeTheJvmExits(String ending) throws Exception {
        try (FakeIngestServer receiver = new FakeIngestServer(0)) {
            Process program = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Program.class.getName(),
                            "http://127.0.0.1:" + receiver.port(),
                            ending)
                    .redirectErrorStream(true)
                    .start();
            try {
                assertThat(program.waitFor(2, TimeUnit.MINUTES))
                        .as("the program exits")
                        .isTrue();
                assertThat(program.inputReader().readAllAsString()).doesNotContain("Exception");
                assertThat(receiver.records).hasSize(1);
            } finally {
                program.destroyForcibly();
            }
        }
    }

    /** Records one request, and ends before the flush interval. */
    static final class Program {
        private Program() {}

        public static void main(String[] arguments) {
            RequestMonitor monitor = RequestMonitor.builder(arguments[0], "shop")
                    .flushEvery(Duration.ofHours(1))
                    .timeout(Duration.ofMinutes(1))
                    .build();
            Objects.requireNonNull(monitor.begin("GET", "/", () -> new MonitoredRequest.Head(null, List.of(), null)))
                    .end(() -> new MonitoredRequest.Outcome("/", 200, List::of));
            if (arguments[1].equals("closeInHook")) {
                Runtime.getRuntime().addShutdownHook(new Thread(monitor::close));
            }
        }
    }
}
