package io.synap.server.process.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.queue.MessagePage;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** SIGKILL while a schedule fires every second. Nobody consumes, so the queue has all that was ever published. */
class ScheduleCrashTest {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduleCrashTest.class);
    private static final String QUEUE = "{logs}:jobs:beat";

    @TempDir
    Path folder;

    @Test
    @Tag("nightly")
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void everyCronRunIsEnqueuedExactlyOnceAcrossLeaderKills() throws IOException {
        int kills = Integer.getInteger("synap.kills", 3);
        try (ClusterProcesses cluster = new ClusterProcesses(folder)) {
            int first = cluster.awaitLeader();
            assertThat(cluster.http(first, "POST", "/jobs", "{\"type\":\"beat\",\"handler\":\"worker\"}"))
                    .startsWith("201");
            String made = cluster.http(
                    first,
                    "POST",
                    "/jobs/schedules",
                    "{\"id\":\"s\",\"type\":\"beat\",\"cron\":\"* * * * * *\",\"missed\":\"all\",\"missed_max\":1000}");
            long tick = SnakeCaseJson.read(made.substring(4).getBytes(UTF_8), JsonNode.class)
                    .path("next_ms")
                    .asLong();
            for (int round = 0; round < kills; round++) {
                ServerProcess leader = cluster.get(cluster.awaitLeader());
                awaitTick(leader);
                // In turn just before a tick, during its commit, and just after it.
                long moment = System.currentTimeMillis() / 1000 * 1000 + 998 + round % 8 * 2L;
                Eventually.until(() -> System.currentTimeMillis() >= moment);
                leader.kill();
                cluster.startMissing();
            }
            List<String> ids = awaitTick(cluster.get(cluster.awaitLeader()));
            assertThat(ids)
                    .hasSizeGreaterThan(kills)
                    .isEqualTo(LongStream.range(0, ids.size())
                            .mapToObj(second -> "s@" + Instant.ofEpochMilli(tick + second * 1000))
                            .toList());
            LOG.info("{} kills, {} ticks, each once", kills, ids.size());
        }
    }

    /**
     * Waits for a tick at or after the current time and returns all tick ids. Avoids job commands, because they would
     * start the scheduler.
     */
    private static List<String> awaitTick(ServerProcess server) {
        String now = "s@" + Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        List<String> ids = new ArrayList<>();
        try (SynapClient client = SynapClient.connect("127.0.0.1:" + server.httpPort())) {
            Eventually.untilAskingRarely(() -> {
                ids.clear();
                Optional<String> cursor = Optional.empty();
                do {
                    MessagePage page = client.queues().blocking().messages(QUEUE, 1000, cursor);
                    page.messages()
                            .forEach(message ->
                                    ids.add(String.valueOf(message.headers().get("job_id"))));
                    cursor = page.cursor();
                } while (cursor.isPresent());
                return ids.contains(now);
            });
        }
        return ids;
    }
}
