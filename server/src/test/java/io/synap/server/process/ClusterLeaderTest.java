package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** A leader that cannot write, or that is cut off while clients read. */
@EnabledIfSystemProperty(
        named = "synap.cluster",
        matches = "all",
        disabledReason = "it takes long; see CONTRIBUTING.md")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterLeaderTest {
    /** Members wait at least so long for their leader before they elect another one. */
    private static final long ELECTION_MILLIS_MIN = 1_000;

    private static final int READERS = 4;
    private static final int WRITES_MAX = 1_000;

    private static ClusterProcesses members;

    /** Reads a key again and again, until it gets no value. */
    private static final class Reader {
        private final Thread thread;
        private volatile boolean answered;
        /** When the last read began that was answered. */
        private volatile long lastNanos;

        Reader(int member, String value) {
            thread = Thread.ofVirtual().start(() -> read(member, value));
            Eventually.until(() -> answered);
        }

        private void read(int member, String value) {
            try (RespClient client = members.connect(member, 20_000)) {
                for (long begin = System.nanoTime(); value.equals(client.call("GET", "a")); begin = System.nanoTime()) {
                    lastNanos = begin;
                    answered = true;
                }
            } catch (IOException disconnected) {
                // The member has noticed that it does not lead any more.
            }
        }

        /** Waits for the end of the reads. */
        long lastNanos() throws InterruptedException {
            thread.join();
            return lastNanos;
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        members = new ClusterProcesses(folder, "cluster.confirm=lease");
    }

    @BeforeEach
    void complete() {
        members.startMissing();
    }

    @AfterAll
    static void stop() {
        members.close();
    }

    /** For the leader, members that are paused are like those that it cannot reach, and that elect another one. */
    @Test
    void aLeaderThatIsCutOffStopsToAnswerReadsBeforeAnotherCanBeElected() throws Exception {
        int leader = members.write("a", "old");
        Reader reader = new Reader(leader, "old");
        List<ServerProcess> others = List.of(
                members.get((leader + 1) % ClusterProcesses.COUNT), members.get((leader + 2) % ClusterProcesses.COUNT));

        for (ServerProcess each : others) {
            each.pause();
        }
        long cut = System.nanoTime();
        long last = reader.lastNanos();
        for (ServerProcess each : others) {
            each.resume();
        }

        assertThat(TimeUnit.NANOSECONDS.toMillis(last - cut)).isLessThan(ELECTION_MILLIS_MIN);
    }

    @Test
    void aLeaderThatWasPausedUnderReadsShowsNothingOld() throws Exception {
        int leader = members.write("a", "old");
        List<Reader> readers = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            readers.add(new Reader(leader, "old"));
        }

        members.get(leader).pause();
        members.write("a", "new", leader);
        long replaced = System.nanoTime();
        members.get(leader).resume();

        for (Reader each : readers) {
            assertThat(each.lastNanos() - replaced).isNegative();
        }
        members.awaitOnAll("a", "new");
    }

    /** Files that cannot grow are as bad for a member as a full disk. */
    @Test
    void theOthersContinueWhenTheDiskOfTheLeaderIsFull() throws Exception {
        int full = members.write("a", "1");
        ServerProcess leader = members.get(full);
        Process limit = new ProcessBuilder("prlimit", "--pid=" + leader.pid(), "--fsize=" + (2 << 20)).start();
        assertThat(limit.waitFor()).isZero();

        String value = "x".repeat(50_000);
        int confirmed = 0;
        while (confirmed < WRITES_MAX && "OK".equals(members.call(full, "SET", "key" + confirmed, value))) {
            confirmed++;
        }

        assertThat(confirmed).isBetween(1, WRITES_MAX - 1);
        assertThat(leader.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(leader.log()).contains("the node stops");
        int next = members.write("a", "2");
        members.start(full);
        members.awaitOnAll("a", "2");
        for (int i = 0; i < confirmed; i++) {
            assertThat(members.call(next, "GET", "key" + i)).isEqualTo(value);
            assertThat(members.callItself(full, "GET", "key" + i)).isEqualTo(value);
        }
    }
}
