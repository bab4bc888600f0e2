package io.synap.server.data.stream;

import static io.synap.server.data.stream.SealedRoomFixture.list;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestCluster;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts servers on the files that a crash leaves while the RENAME of a large room to another shard is being logged. */
class SealedRoomRenameCrashTest {
    private static final int EVENTS = Integer.getInteger("synap.events", TestEffort.of(20_000, 200_000));
    private static final int BATCH = 10_000;
    private static final String[] SETTINGS = {"persistence.fsync=always", "persistence.segment_bytes=16mb"};

    @Test
    void exactlyOneNameHasAllEvents(@TempDir Path folder) throws IOException {
        assertThat(TestCluster.shardOf("source")).isNotEqualTo(TestCluster.shardOf("target"));
        Path live = folder.resolve("live");
        Path before = folder.resolve("before");
        Path after = folder.resolve("after");
        fill(live);
        try (var server = new UncachedHistoryServer(live, SETTINGS)) {
            server.call("SET started 1");
            copy(live, before);
            assertThat(server.call("RENAME source target")).isEqualTo("OK");
            copy(live, after);
        }
        Path segment = changedSegment(before, after);
        byte[] complete = Files.readAllBytes(after.resolve(segment));
        int start = (int) Files.mismatch(before.resolve(segment), after.resolve(segment));
        int end = complete.length;
        while (complete[end - 1] == 0) {
            end--;
        }
        assertThat(end - start).as("the record has the outline of each event").isGreaterThan(EVENTS);
        for (int percent : new int[] {50, 99, 100}) {
            Path crashed = folder.resolve("crashed" + percent);
            copy(before, crashed);
            byte[] torn = complete.clone();
            Arrays.fill(torn, start + (int) ((long) (end - start) * percent / 100), end, (byte) 0);
            Files.write(crashed.resolve(segment), torn);
            assertOnlyRoom(crashed, percent == 100 ? "target" : "source");
        }
    }

    private static void fill(Path data) throws IOException {
        try (var server = new UncachedHistoryServer(data, SETTINGS)) {
            server.call("SCREATE source MEMORYBYTES 1");
            for (int first = 1; first <= EVENTS; first += BATCH) {
                assertThat(server.eval("for i = %d, %d do redis.call('XADD', 'source', i, 'n', string.rep(i, 8)) end"
                                .formatted(first, first + BATCH - 1)))
                        .isNull();
            }
            UncachedHistoryServer.awaitSealed(server.node());
            // After a snapshot, replay cannot write a lost history file again.
            assertThat(server.call("SAVE")).isEqualTo("OK");
        }
    }

    private static void assertOnlyRoom(Path data, String room) throws IOException {
        try (var server = new UncachedHistoryServer(data, SETTINGS)) {
            // Two snapshots let the server delete the files that it takes for unused.
            for (int i = 0; i < 2; i++) {
                server.call("INCR started");
                assertThat(server.call("SAVE")).isEqualTo("OK");
            }
            assertThat(server.call("EXISTS source target")).isEqualTo(1L);
            assertThat(server.call("XLEN " + room)).isEqualTo((long) EVENTS);
            for (int first = 1; first <= EVENTS; first += BATCH) {
                List<?> events = list(server.call("XRANGE " + room + " " + first + " + COUNT " + BATCH));
                assertThat(events)
                        .isEqualTo(Stream.iterate(first, id -> id + 1)
                                .limit(BATCH)
                                .map(id -> List.of(
                                        id + "-0", List.of("n", id.toString().repeat(8))))
                                .toList());
            }
        }
    }

    private static Path changedSegment(Path before, Path after) throws IOException {
        try (Stream<Path> files = Files.list(before)) {
            for (Path name : files.map(Path::getFileName).toList()) {
                if (name.toString().endsWith(".segment")
                        && Files.exists(after.resolve(name))
                        && Files.mismatch(before.resolve(name), after.resolve(name)) >= 0) {
                    return name;
                }
            }
        }
        throw new AssertionError("no segment has the RENAME");
    }

    /** Copies a data directory without its lock and its temporary files. */
    private static void copy(Path from, Path to) throws IOException {
        Files.copy(from, to);
        if (Files.isDirectory(from)) {
            try (Stream<Path> files = Files.list(from)) {
                for (Path name : files.map(Path::getFileName).toList()) {
                    if (!name.toString().matches("LOCK|.*[.](preparing|writing)")) {
                        copy(from.resolve(name), to.resolve(name));
                    }
                }
            }
        }
    }
}
