package io.synap.server.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deadlines and timestamps read the same on a primary and on its replica. */
@Timeout(120)
class ReplicaDeadlinesTest {
    private static final String SMALL_FILES = "persistence.segment_bytes=4mb";
    private static final long HOUR = 3_600_000;
    private static final Pattern TIME = Pattern.compile(":\\d{13}\\b");

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(longs = {100, -100})
    void clockSkewDoesNotShiftTimestampsEvenAfterPromotionAndRestart(long skewMillis) throws Exception {
        List<String> expected;
        try (TestServer primary = primary(skewMillis);
                TestServer replica = replicaOf(primary)) {
            expected = times(primary);
            assertThat(times(replica)).isEqualTo(expected);
            assertThat(replica.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
            assertThat(times(replica)).isEqualTo(expected);
        }
        try (TestServer restarted = TestServer.restarting(folder.resolve("two"), SMALL_FILES)) {
            assertThat(times(restarted)).isEqualTo(expected);
        }
    }

    @Test
    void promotionPreservesRemainingTtlDespiteLargeClockSkew() throws Exception {
        try (TestServer primary = primary(HOUR);
                TestServer replica = replicaOf(primary)) {
            assertThat(times(replica)).isEqualTo(times(primary));
            assertThat(replica.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
            assertThat((Long) replica.redis("TTL", "key")).isBetween(500L, 601L);
            replica.redis("PEXPIREAT", "key", Long.toString(System.currentTimeMillis() + 300_000));
            assertThat((Long) replica.redis("TTL", "key")).isBetween(200L, 300L);
        }
    }

    /** Starts a primary whose system clock was changed by an hour since its first start. */
    private TestServer primary(long skewMillis) throws IOException {
        Path data = Files.createDirectories(folder.resolve("one"));
        new PersistedClock("", 0, -HOUR).write(new DiskFileStore(), data);
        Clock clock = Clock.offset(Clock.systemUTC(), Duration.ofMillis(skewMillis));
        TestServer primary =
                TestServer.restarting(config -> ServerInternals.startWithClock(config, clock), data, SMALL_FILES);
        primary.redis("SET", "key", "1", "EX", "600");
        primary.redis("HSET", "hash", "field", "1");
        primary.redis("EXPIRE", "hash", "600");
        primary.redis("XADD", "room", "*", "n", "1");
        primary.redis("QCREATE", "jobs");
        primary.redis("QPUBLISH", "jobs", "later", "DELAY", "600000");
        return primary;
    }

    private TestServer replicaOf(TestServer primary) throws IOException {
        TestServer replica =
                TestServer.restarting(folder.resolve("two"), SMALL_FILES, "replication.follow=" + primary.address());
        replica.awaitCopyOf(primary);
        return replica;
    }

    private static List<String> times(TestServer server) {
        List<String> times = new ArrayList<>();
        for (String path : List.of("kv/key/ttl", "kv/hash/ttl", "queues/jobs/messages/1", "streams/room/events")) {
            String reply = server.ask("GET /api/v1/" + path).toString();
            assertThat(reply).containsPattern(TIME);
            TIME.matcher(reply).results().forEach(time -> times.add(path + time.group()));
        }
        return times;
    }
}
