package io.synap.server.lifecycle.durability;

import static io.synap.server.lifecycle.durability.PowerCutServer.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.SimulatedFileStore;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestHttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A power cut before any fsync of an erasure loses no live data. */
@Tag("ci")
@Timeout(300)
final class ErasurePowerCutTest {
    private static final int EVENTS = 12;

    @TempDir
    Path folder;

    @Test
    void liveDataSurvivesAPowerCutAtEachStep() throws Exception {
        try (TestHttpClient http = new TestHttpClient();
                PowerCutServer first = PowerCutServer.start(folder, Duration.ZERO)) {
            redis(http, first, "SET early in-snapshot");
            var _ = http.ask(first.server(), KEY, "PUT /api/v1/streams/sealed {\"retention\":{\"memory_bytes\":1}}");
            for (int i = 1; i <= EVENTS; i++) {
                redis(http, first, "XADD sealed " + i + "-1 data kept" + "x".repeat(30_000));
            }
            Eventually.until(() -> !first.server().engine().historyFiles().isEmpty());
            var _ = http.ask(first.server(), KEY, "POST /api/v1/snapshot");
            redis(http, first, "XDEL sealed 2-1");
            redis(http, first, "SET late in-log");
            String events = redis(http, first, "XRANGE sealed - +");
            assertThat(events).contains("\"1-1\"", "\"12-1\"").doesNotContain("\"2-1\"");

            List<SimulatedFileStore> powerCuts =
                    first.powerCutsDuring(() -> assertThat(http.ask(first.server(), KEY, "POST /api/v1/erasures")
                                    .toString())
                            .contains("\"servers\""));

            assertThat(powerCuts).hasSizeGreaterThan(5);
            for (SimulatedFileStore remains : powerCuts) {
                try (PowerCutServer second = first.restartOn(remains)) {
                    assertThat(redis(http, second, "MGET early late")).contains("in-snapshot", "in-log");
                    assertThat(redis(http, second, "XRANGE sealed - +")).isEqualTo(events);
                }
            }
        }
    }

    private static String redis(TestHttpClient http, PowerCutServer server, String line) throws Exception {
        String request = "POST /api/v1/command {'command':'redis.call','payload':{'args':['%s']}}"
                .formatted(line.replace(" ", "','"));
        return http.ask(server.server(), KEY, request.replace('\'', '"'))
                .required("payload")
                .toString();
    }
}
