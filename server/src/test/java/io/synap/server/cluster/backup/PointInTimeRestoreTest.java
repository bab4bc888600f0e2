package io.synap.server.cluster.backup;

import static io.synap.server.cluster.backup.RestoreCommands.SERVER_MARGIN_MILLIS;
import static io.synap.server.cluster.backup.RestoreCommands.moment;
import static io.synap.server.cluster.backup.RestoreCommands.synap;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.text.Times;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.MigrationProbe;
import io.synap.server.data.stream.SmallSealedRooms;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores a single server until a time, with the command line. */
@Timeout(300)
final class PointInTimeRestoreTest {
    @TempDir
    Path folder;

    private TestServer start(String data, String... settings) throws IOException {
        return TestServer.restarting(folder.resolve(data), settings);
    }

    private String restore(String source, long untilMillis, String target, String... options) {
        return RestoreCommands.restore(List.of(folder.resolve(source)), untilMillis, folder.resolve(target), options);
    }

    @Test
    @Tag("ci")
    void flushAndPurgeUnderLoadAreUndoneFromTheFolderOfTheRunningServer() throws IOException {
        try (TestServer live = start("live", "server.event_loops=4", "persistence.segment_bytes=1mb");
                TimedWriter first = new TimedWriter(new RespClient(live.respPort()), "orders", "mails");
                TimedWriter second = new TimedWriter(new RespClient(live.respPort()), "visits", "reports")) {
            List<TimedWriter> writers = List.of(first, second);
            writers.forEach(writer -> writer.awaitWrites(50));
            var _ = live.persistence().snapshots().requestSnapshot().join();
            long until = moment(SERVER_MARGIN_MILLIS);
            assertThat(live.redis("FLUSHALL")).isEqualTo("OK");
            assertThat(live.redis("QPURGE", first.queue())).isInstanceOf(Long.class);

            CompletableFuture<String> restoring =
                    CompletableFuture.supplyAsync(() -> restore("live", until, "before"), Thread.ofPlatform()::start);
            for (int i = 0; i < 3 || (i < 30 && !restoring.isDone()); i++) {
                assertThat(live.redis("SETRANGE", "filler", "0", "x".repeat(1 << 20)))
                        .isEqualTo(1L << 20);
                var _ = live.persistence().snapshots().requestSnapshot().join();
            }
            assertThat(restoring.join())
                    .isEqualTo("0 Restored the state at " + Times.format(until, ZoneId.systemDefault()) + ".");
            assertThat(restore("live", until, "from-archive")).startsWith("0 ");
            writers.forEach(TimedWriter::close);

            for (String data : List.of("before", "from-archive")) {
                try (TestServer restored = start(data);
                        RespClient client = new RespClient(restored.respPort())) {
                    first.assertRestored(client, until, SERVER_MARGIN_MILLIS);
                    second.assertRestored(client, until, SERVER_MARGIN_MILLIS);
                    assertThat(client.call("EXISTS", "filler")).isEqualTo(0L);
                }
            }
        }
    }

    @Test
    void deadlinesStayNumbersContinueAndOnlyTheOwnerReadsTheResult() throws IOException {
        long until;
        Object deadline;
        long laterOffset;
        try (TestServer live = start("live")) {
            assertThat(live.redis("SET", "session", "1", "EX", "3600")).isEqualTo("OK");
            deadline = live.redis("PEXPIRETIME", "session");
            var _ = live.redis("SCREATE", "news");
            until = moment(SERVER_MARGIN_MILLIS);
            laterOffset = publish(live);
            assertThat(live.redis("FLUSHALL")).isEqualTo("OK");
        }

        assertThat(restore("live", until, "before")).startsWith("0 ");

        try (Stream<Path> files = Files.walk(folder.resolve("before"))) {
            assertThat(files)
                    .allSatisfy(file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                            .endsWith("------"));
        }
        try (TestServer restored = start("before")) {
            assertThat(restored.redis("PEXPIRETIME", "session")).isEqualTo(deadline);
            assertThat(publish(restored)).isGreaterThan(laterOffset);
        }
    }

    private static long publish(TestServer server) {
        return (Long) Objects.requireNonNull(server.redis("SPUBLISH", "news", "posted", "1"));
    }

    @Test
    @Tag("ci")
    void sealedEventsComeFromFilesThatWereDeletedLaterAndLaterFilesAreLeftOut() throws IOException {
        // The log of the restored copy no longer has the events, so that only their file can supply them.
        try (TestServer origin = start("origin")) {
            appendAndSeal(origin, "kept", "early");
            assertThat(synap("backup", folder.resolve("backup").toString(), "--server=127.0.0.1:" + origin.httpPort()))
                    .startsWith("0 ");
        }
        assertThat(synap("restore", folder.resolve("backup").toString(), "--data=" + folder.resolve("live")))
                .startsWith("0 ");
        long until;
        List<String> files;
        try (TestServer live = start("live")) {
            MigrationProbe probe = new MigrationProbe(live);
            appendAndSeal(live, "replayed", "middle");
            files = probe.stored().stream().map(HistoryFileId::toString).toList();
            until = moment(SERVER_MARGIN_MILLIS);
            appendAndSeal(live, "dropped", "late");
            assertThat(live.redis("DEL", "kept", "replayed")).isEqualTo(2L);
            Eventually.until(() -> {
                probe.snapshotTwice();
                return files.stream().noneMatch(name -> Files.exists(folder.resolve("live/history/" + name)));
            });
        }

        assertThat(restore("live", until, "before")).startsWith("0 ");
        assertThat(restore("live", until, "merged", "--group=1", "--nodes=n1@127.0.0.1:1"))
                .startsWith("0 ");

        for (String data : List.of("before", "merged")) {
            assertThat(folder.resolve(data + "/history").toFile().list())
                    .hasSize(2)
                    .containsExactlyInAnyOrderElementsOf(files);
            assertThat(synap("doctor", "--data=" + folder.resolve(data))).isEqualTo("0 ");
            try (TestServer restored = start(data)) {
                assertThat(String.valueOf(restored.redis("XRANGE", "kept", "-", "+")))
                        .contains("early");
                assertThat(String.valueOf(restored.redis("XRANGE", "replayed", "-", "+")))
                        .contains("middle");
                assertThat(restored.redis("EXISTS", "dropped")).isEqualTo(0L);
            }
        }
        try (Stream<Path> archived = Files.list(folder.resolve("live/undo/history"))) {
            for (Path file : archived.toList()) {
                Files.write(file, new byte[100]);
            }
        }
        assertThat(restore("live", until, "damaged")).startsWith("1 ").contains("lacks sealed events", "is damaged");
        assertThat(restore("live", until, "damaged", "--allow-incomplete")).startsWith("0 ");
    }

    private static void appendAndSeal(TestServer server, String room, String value) {
        MigrationProbe probe = new MigrationProbe(server);
        int files = probe.stored().size();
        assertThat(server.redis("XADD", room, "1-1", "data", value.repeat(1000)))
                .isEqualTo("1-1");
        assertThat(server.redis("SCONFIGURE", room, "MEMORYBYTES", "1048576")).isEqualTo("EXISTS");
        SmallSealedRooms.sealWhole(server.node(), room);
        Eventually.until(() -> probe.stored().size() > files);
    }

    @Test
    void wrongArgumentsAreRefusedBeforeAnythingIsWritten() throws IOException {
        start("live").close();
        long now = System.currentTimeMillis();
        String live = folder.resolve("live").toString();
        String target = "--data=" + folder.resolve("target");

        assertThat(restore("live", now - 3_600_000, "target")).startsWith("1 ").contains("is outside the window of");
        assertThat(restore("live", now + 3_600_000, "target")).startsWith("1 ").contains("is outside the window of");
        assertThat(restore("live", now, "live")).startsWith("2 ").contains("name a new folder with --data");
        assertThat(restore("absent", now, "target")).contains("there is no folder");
        assertThat(restore("", now, "target")).contains("contains no data of Synap");
        assertThat(restore("live", now, "target", live)).contains("both have shard group 1");
        assertThat(synap("restore", live, "--until=noon", target))
                .startsWith("2 ")
                .contains("'10m ago'");
        assertThat(synap("restore", live, live, target)).startsWith("2 ").contains("several sources need --until");
        assertThat(folder.resolve("target")).doesNotExist();
    }
}
