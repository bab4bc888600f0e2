package io.synap.server.process.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestSeed;
import io.synap.testoutput.TestEffort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends SIGKILL at random moments while keys, queues and rooms are in use. Under every fsync policy, an acknowledged
 * write is never lost, and an acked message is never redelivered. Leases, dead letters and pending entries are recovered
 * unchanged. -Dsynap.kills=N sets the number of kills.
 */
class CrashTest {
    private static final int ROUNDS = Integer.getInteger("synap.kills", TestEffort.of(2, 3));
    private static final int LOAD_MILLIS_MAX = 400;

    @TempDir
    Path folder;

    @Test
    void everyAcknowledgedWriteSurvivesKillsWithFsyncAlways() throws Exception {
        killRepeatedly("always");
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {"everysec", "os"})
    void everyAcknowledgedWriteSurvivesKillsBeforeItsFsync(String fsync) throws Exception {
        killRepeatedly(fsync);
    }

    private void killRepeatedly(String fsync) throws Exception {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        String[] settings = {
            "persistence.fsync=" + fsync,
            // small, so that rotation, snapshots and trimming happen under the load as well
            "persistence.segment_bytes=1mb",
            "persistence.snapshot.log_bytes=1mb"
        };
        List<CrashWorkload> load = List.of();
        long acknowledged = 0;
        for (int round = 0; round <= ROUNDS; round++) {
            try (ServerProcess server = ServerProcess.start(folder.resolve("data"), settings)) {
                verify(server, load, round, seed);
                if (round == ROUNDS) {
                    break;
                }
                load = newLoad(server, round, seed);
                AtomicReference<Throwable> failure = new AtomicReference<>();
                List<Thread> threads = load.stream()
                        .map(each -> Thread.ofVirtual()
                                .uncaughtExceptionHandler((thread, thrown) -> failure.set(thrown))
                                .start(each))
                        .toList();
                awaitSomeAcknowledged(load);
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1 + random.nextInt(LOAD_MILLIS_MAX)));
                server.kill();
                for (Thread thread : threads) {
                    thread.join();
                }
                assertThat(failure.get()).as("round %d, seed %d", round, seed).isNull();
                acknowledged +=
                        load.stream().mapToLong(CrashWorkload::acknowledged).sum();
            }
        }
        assertThat(acknowledged).isGreaterThan(ROUNDS * 10L);
        System.err.println("CrashTest " + fsync + ": " + acknowledged + " acknowledged writes");
    }

    private static void verify(ServerProcess server, List<CrashWorkload> load, int round, long seed) throws Exception {
        List<String> wrong = new ArrayList<>();
        try (RespClient reader = new RespClient(server.respPort())) {
            for (CrashWorkload each : load) {
                wrong.addAll(each.verify(reader));
            }
        }
        assertThat(wrong).as("after kill %d, seed %d", round, seed).isEmpty();
    }

    private static List<CrashWorkload> newLoad(ServerProcess server, int round, long seed) throws Exception {
        List<CrashWorkload> load = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            long own = seed + round * 100L + i;
            load.add(new KeyCrashWorkload(new RespClient(server.respPort()), "writer" + i + ":", own));
            load.add(new QueueCrashWorkload(new RespClient(server.respPort()), "jobs" + i, own));
            load.add(new RoomCrashWorkload(new RespClient(server.respPort()), "room" + i, own));
        }
        return load;
    }

    /** A kill before anything was acknowledged would prove nothing. */
    private static void awaitSomeAcknowledged(List<CrashWorkload> load) {
        Eventually.until(() -> load.stream().allMatch(each -> each.acknowledged() > 0));
    }
}
