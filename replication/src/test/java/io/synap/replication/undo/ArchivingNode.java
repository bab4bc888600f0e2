package io.synap.replication.undo;

import static io.synap.replication.TestNode.DIRECTORY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.FakeStateMachine;
import io.synap.replication.TestNode;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalScanner;
import io.synap.replication.snapshot.SnapshotLoader;
import io.synap.replication.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;

/** A node with an undo archive that remembers its state after each write. Confined to one thread. */
final class ArchivingNode implements AutoCloseable {
    static final Path UNDO = DIRECTORY.resolve(UndoFolder.NAME);

    private static final long START_MILLIS = 1_000_000;
    private static final int SHARD = 3;

    private final FileStore files;
    private final UndoOptions options;
    private final NavigableMap<Long, String> contentByTime = new TreeMap<>();
    private TestNode node;
    private long nowMillis = START_MILLIS;
    private long wallAheadMillis;

    ArchivingNode(FileStore files, UndoOptions options) throws IOException {
        this.files = files;
        this.options = options;
        this.node = open();
    }

    private TestNode open() throws IOException {
        TestNode opened = new TestNode(
                DIRECTORY,
                files,
                TestNode.options(FsyncPolicy.ALWAYS).withUndo(options),
                Clock.fixed(Instant.ofEpochMilli(nowMillis), ZoneOffset.UTC),
                nowMillis);
        opened.passTime(nowMillis - START_MILLIS);
        return opened;
    }

    TestNode node() {
        return node;
    }

    UndoArchive archive() {
        return node.persistence().undo();
    }

    long nowMillis() {
        return nowMillis;
    }

    /** Starts again after {@link TestNode#close} or {@link TestNode#abandon}. */
    void reopen() throws IOException {
        node = open();
        maintain();
    }

    /** Writes about half a segment. */
    void write() throws IOException {
        for (int i = 0; i < 4; i++) {
            long position = node.set(SHARD, "key" + i, (nowMillis + "x".repeat(800)).getBytes(UTF_8));
            nowMillis++;
            if (!node.awaitSynced(position)) {
                throw new IOException("the log has failed");
            }
            contentByTime.put(nowMillis, node.state().content(SHARD));
        }
    }

    /** Writes, takes a snapshot, and lets a period pass, this many times. */
    void run(int periods, Duration period) throws IOException {
        for (int i = 0; i < periods; i++) {
            write();
            snapshot();
            idle(period);
        }
    }

    void snapshot() throws IOException {
        try {
            var _ = node.persistence().snapshots().requestSnapshot().join();
        } catch (CompletionException e) {
            throw new IOException(e.getCause());
        }
    }

    void idle(Duration time) throws IOException {
        node.passTime(time.toMillis());
        nowMillis += time.toMillis();
        maintain();
    }

    void stepWallClock(Duration step) {
        wallAheadMillis += step.toMillis();
    }

    void maintain() throws IOException {
        archive().maintain(new ClusterTime(nowMillis, wallAheadMillis, wallAheadMillis));
    }

    long earliestMillis() {
        return archive().status().earliestWallMillis().orElseThrow();
    }

    /** The names of the archived snapshots and segments. */
    List<String> archived() throws IOException {
        return files.list(UNDO).stream()
                .filter(name -> !name.equals(ClockOffsets.NAME))
                .toList();
    }

    long archivedBytes() throws IOException {
        long bytes = 0;
        for (String name : archived()) {
            bytes += files.size(UNDO.resolve(name));
        }
        return bytes;
    }

    /** Restores every fifth moment of the window that the status reports. */
    void assertWindowIsRestorable() throws IOException {
        assertRestorable(UndoSource.open(files, DIRECTORY), earliestMillis());
    }

    void assertRestorable(UndoSource source, long fromMillis) throws IOException {
        NavigableMap<Long, String> window = contentByTime.tailMap(fromMillis, true);
        assertThat(window).isNotEmpty();
        int count = 0;
        for (Map.Entry<Long, String> moment : window.entrySet()) {
            if (count++ % 5 == 0) {
                assertThat(restore(source, moment.getKey())).isEqualTo(moment.getValue());
            }
        }
    }

    private static String restore(UndoSource source, long untilMillis) throws IOException {
        UndoBase base = source.baseAt(untilMillis).orElseThrow();
        FakeStateMachine state = new FakeStateMachine();
        if (base.snapshot().isPresent()) {
            try (SnapshotReader reader =
                    new SnapshotReader(source.files(), base.snapshot().get().path(DIRECTORY))) {
                SnapshotLoader.load(reader, state, 1);
            }
        }
        WalScanner scanner = new WalScanner(source.files(), DIRECTORY, (shard, sequence, time, operation) -> {
            if (time <= untilMillis && sequence > state.sequence(shard)) {
                state.replay(shard, sequence, time, operation);
            }
        });
        assertThat(scanner.scanUntil(source.segmentsFrom(base), untilMillis).endState())
                .isNotInstanceOf(WalEndState.Broken.class);
        return state.content(SHARD);
    }

    @Override
    public void close() throws IOException {
        node.close();
    }
}
