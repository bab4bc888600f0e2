package io.synap.server.core.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.RaftProvider;
import io.synap.server.Eventually;
import io.synap.server.core.node.NodeHistory;
import io.synap.server.data.stream.SmallSealedRooms;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The background merge of small history files on a whole server. */
@Timeout(900)
class HistoryMergingTest {

    private static final Logger LOG = LoggerFactory.getLogger(HistoryMergingTest.class);

    /** Each room gets 8 KiB of memory, so 2,000 rooms get 16 MiB. A multiple of 20. */
    private static final int ROOMS = Integer.getInteger("synap.rooms", 20);

    private static final int EVENTS_PER_ROOM = Integer.getInteger("synap.events", 1000);

    @TempDir
    Path data;

    private static String value(int room, int number) {
        return "%08d%08d".formatted(room, number).repeat(64);
    }

    /** Without merges, the outlines fill this memory after about 110 events in each room. */
    @Test
    @Tag("nightly")
    void manyRoomsHoldFarMoreEventsThanTheirSmallFilesWouldAllow() throws IOException {
        String[] settings = {
            "memory.max=16mb", "memory.messages_percent_max=" + ROOMS / 20, "persistence.history.room_memory_bytes=1mb"
        };
        try (HistoryServer server = new HistoryServer(data, settings)) {
            for (int number = 0; number < EVENTS_PER_ROOM; number++) {
                appendToEachRoom(server.redis, number);
                // The event that this reads is in a file that is being written or merged.
                int room = number % ROOMS;
                assertThat(String.valueOf(server.redis.call("XREVRANGE", "r" + room, "+", "-", "COUNT", "20")))
                        .contains(value(room, Math.max(0, number - 19)));
            }
            NodeHistory history = server.node().history();
            double rewrites =
                    (double) history.merger().mergedBytes() / history.sealer().sealedBytes();
            LOG.info(
                    "{} seals and {} merges; the merges wrote {} times the sealed bytes",
                    history.sealer().seals(),
                    history.merger().merges(),
                    rewrites);
            assertThat(rewrites).isBetween(1.0, 18.0);
        }
        try (HistoryServer server = new HistoryServer(data, settings)) {
            for (int room = 0; room < ROOMS; room++) {
                assertIsComplete(server.redis, room);
            }
        }
    }

    private static void appendToEachRoom(RespClient client, int number) throws IOException {
        for (int first = 0; first < ROOMS; first += 20) {
            for (int room = first; room < first + 20; room++) {
                client.send("XADD", "r" + room, "*", "v", value(room, number));
            }
            client.flush();
            for (int room = first; room < first + 20; room++) {
                assertThat(client.receive())
                        .as("event %d of room %d", number, room)
                        .isInstanceOf(String.class);
            }
        }
    }

    private static void assertIsComplete(RespClient client, int room) throws IOException {
        List<?> events = (List<?>) Objects.requireNonNull(client.call("XRANGE", "r" + room, "-", "+"));
        assertThat(events.size()).isEqualTo(EVENTS_PER_ROOM);
        for (int number = 0; number < EVENTS_PER_ROOM; number++) {
            assertThat(((List<?>) events.get(number)).get(1)).isEqualTo(List.of("v", value(room, number)));
        }
    }

    /** A server that starts with its memory full of small files, as old data can have them. */
    @Test
    void writeWaitsForMergesInsteadOfBeingRefused() throws IOException {
        try (HistoryServer server = new HistoryServer(data, "memory.max=16mb", "memory.messages_percent_max=1")) {
            server.store().setQuorumLacksSpace(true);
            int events = 0;
            while (server.redis.call("XADD", "r", events + "-1", "v", "x") instanceof String) {
                SmallSealedRooms.sealWhole(server.node(), "r");
                events++;
            }
            assertThat(events).isGreaterThan(100);

            // Without a write to wake it, the sealing thread starts the merges only at its next check.
            Eventually.until(() -> server.store().unwrittenBytes() == 0);
            server.store().setQuorumLacksSpace(false);

            assertThat(server.redis.call("XADD", "r", events + "-1", "v", "x")).isEqualTo(events + "-1");
        }
    }

    @Test
    void smallFilesAreMergedWhileTheyTakeLittleMemory() throws IOException {
        try (HistoryServer server = new HistoryServer(data, "memory.max=16mb")) {
            sealSmallFiles(server, "r", 40);

            Eventually.until(() -> server.node().engine().historyFiles().size() < 10);
        }
    }

    @Test
    void filesThatACopyInAnotherShardSharesAreNotMergedWhileMemoryIsPlentiful() throws IOException {
        assertThat(TestCluster.shardOf("copy")).isNotEqualTo(TestCluster.shardOf("r"));
        try (HistoryServer server = new HistoryServer(data)) {
            // No merge starts before the copy.
            server.store().setQuorumLacksSpace(true);
            sealSmallFiles(server, "r", 4);
            assertThat(server.redis.call("COPY", "r", "copy")).isEqualTo(1L);
            Set<HistoryFileId> shared = server.node().engine().historyFiles().keySet();
            assertThat(shared).hasSize(4);

            server.store().setQuorumLacksSpace(false);
            Eventually.until(() -> server.node().history().merger().dueShards() == 0);

            assertThat(server.node().engine().historyFiles().keySet()).isEqualTo(shared);
        }
    }

    private static void sealSmallFiles(HistoryServer server, String room, int count) throws IOException {
        for (int number = 0; number < count; number++) {
            assertThat(server.redis.call("XADD", room, number + "-1", "v", "x")).isEqualTo(number + "-1");
            SmallSealedRooms.sealWhole(server.node(), room);
        }
    }

    /** The disk allows 400 files, which the sources of merges reach long before two snapshots free them. */
    @Test
    @Tag("nightly")
    void writeWaitsForTheDeletionOfMergedFilesInsteadOfBeingRefused() throws IOException {
        FileStore disk = new DiskFileStore();
        FileStore smallDisk = (FileStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FileStore.class}, (_, method, arguments) -> {
                    try {
                        return method.getName().equals("totalBytes") ? 400L << 15 : method.invoke(disk, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        try (TestServer server = TestServer.restarting(
                        config -> ServerInternals.startWith(config, smallDisk, RaftProvider.RATIS),
                        data,
                        "memory.max=16mb",
                        "memory.messages_percent_max=" + ROOMS / 20,
                        "persistence.history.room_memory_bytes=1mb",
                        "persistence.history.read_timeout_millis=600000");
                RespClient client = new RespClient(server.respPort())) {
            for (int number = 0; number < 300; number++) {
                appendToEachRoom(client, number);
            }
            assertThat(server.node().history().sealer().seals()).isGreaterThan(400);
        }
    }

    /** The name must not change, because a backup contains the file only under that name. */
    @Test
    void missingFileIsNotMergedAndCanBeRestored(@TempDir Path backup) throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            server.append("r", 0, 1);
            SmallSealedRooms.sealWhole(server.node(), "r");
            HistoryFileId first =
                    server.node().engine().historyFiles().keySet().iterator().next();
            Eventually.until(() -> server.store().isStored(first));
            Files.move(server.store().path(first), backup.resolve("file"));

            for (int number = 1; number <= 4; number++) {
                server.append("r", number, number + 1);
                SmallSealedRooms.sealWhole(server.node(), "r");
            }

            Eventually.until(() -> server.node().history().merger().merges() == 1);
            assertThat(server.node().engine().historyFiles()).hasSize(2).containsKey(first);
            Files.move(backup.resolve("file"), server.store().path(first));
            server.assertHas("r", 0, 5);
        }
    }
}
