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
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends SIGKILL at random moments under load. Acknowledged writes survive, and no unwritten data appears.
 * -Dsynap.kills=N sets the number of kills.
 */
class CrashTest {
    private static final int CONNECTIONS = 4;

    @TempDir
    Path folder;

    @Test
    void everyAcknowledgedWriteSurvivesKillWithFsyncAlways() throws Exception {
        killRepeatedly(Integer.getInteger("synap.kills", TestEffort.of(2, 3)), "always", 250, 0);
    }

    @Test
    @Tag("ci")
    void killLosesAtMostTwoSecondsOfWritesWithFsyncEverysec() throws Exception {
        killRepeatedly(Integer.getInteger("synap.kills", 2), "everysec", 3500, TimeUnit.SECONDS.toNanos(2));
    }

    private void killRepeatedly(int rounds, String fsync, int loadMillisMax, long lossNanosMax) throws Exception {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        Path data = folder.resolve(fsync);
        String[] settings = {
            "persistence.fsync=" + fsync,
            // small, so that rotation, snapshots and trimming happen under the load as well
            "persistence.segment_bytes=1mb",
            "persistence.snapshot.log_bytes=2mb"
        };
        long acknowledged = 0;
        List<KeyCrashWorkload> writers = List.of();
        long durableBefore = 0;
        for (int round = 0; round <= rounds; round++) {
            try (ServerProcess server = ServerProcess.start(data, settings)) {
                List<String> wrong = new ArrayList<>();
                try (RespClient reader = new RespClient(server.respPort())) {
                    for (KeyCrashWorkload writer : writers) {
                        wrong.addAll(writer.verify(reader, durableBefore));
                    }
                }
                assertThat(wrong).as("after kill %d, seed %d", round, seed).isEmpty();
                if (round == rounds) {
                    break;
                }
                writers = newWriters(server, round, seed);
                List<Thread> threads =
                        writers.stream().map(Thread::startVirtualThread).toList();
                awaitSomeAcknowledged(writers);
                // The first load lasts longer than what may be missing, so that some writes must be there.
                long loadMillisMin = round == 0 ? TimeUnit.NANOSECONDS.toMillis(lossNanosMax) : 0;
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1 + random.nextLong(loadMillisMin, loadMillisMax)));
                long killed = System.nanoTime();
                server.kill();
                for (Thread thread : threads) {
                    thread.join();
                }
                durableBefore = lossNanosMax == 0 ? System.nanoTime() : killed - lossNanosMax;
                acknowledged += writers.stream()
                        .mapToLong(KeyCrashWorkload::acknowledged)
                        .sum();
            }
        }
        assertThat(acknowledged).isGreaterThan(rounds * 10L);
        System.err.println("CrashTest " + fsync + ": " + acknowledged + " acknowledged writes");
    }

    private static List<KeyCrashWorkload> newWriters(ServerProcess server, int round, long seed) throws Exception {
        List<KeyCrashWorkload> writers = new ArrayList<>();
        for (int i = 0; i < CONNECTIONS; i++) {
            writers.add(new KeyCrashWorkload(
                    new RespClient(server.respPort()), "writer" + i + ":", seed + round * 100L + i));
        }
        return writers;
    }

    /** A kill before anything was acknowledged would prove nothing. */
    private static void awaitSomeAcknowledged(List<KeyCrashWorkload> writers) {
        Eventually.until(() -> writers.stream().allMatch(each -> each.acknowledged() > 0));
    }
}
