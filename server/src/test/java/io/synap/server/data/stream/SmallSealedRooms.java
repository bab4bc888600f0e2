package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.StreamSupport;

/** Rooms of one shard that are too small for a regular history file, so a full memory seals them whole. Stateless. */
public final class SmallSealedRooms {
    /** The number in a room's name follows this hash tag. */
    public static final String PREFIX = "{small}";

    static final int EVENTS = 120;
    private static final int ROOMS = 20;
    private static final int FILLERS_MAX = 400;

    private SmallSealedRooms() {}

    public static void fill(TestServer server) throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            for (int room = 0; room < ROOMS; room++) {
                UncachedHistoryServer.append(client, PREFIX + room, 0, EVENTS);
            }
        }
    }

    /** Lowers the memory limit, and adds temporary smaller rooms until all events of these rooms are on disk. */
    public static void seal(TestServer server) throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            long expected = sealedEvents(server);
            for (int room = 0; room < ROOMS; room++) {
                expected += (Long) Objects.requireNonNull(client.call("XLEN", PREFIX + room));
            }
            assertThat(client.call("CONFIG", "SET", "persistence.history.room_memory_bytes", "1mb"))
                    .isEqualTo("OK");
            assertThat(client.call("CONFIG", "SET", "maxmemory", "16mb")).isEqualTo("OK");
            int fillers = 0;
            while (sealedEvents(server) < expected && fillers < FILLERS_MAX) {
                assertThat(client.call("XADD", "filler" + fillers++, "1-1", "v", "x".repeat(64 << 10)))
                        .isEqualTo("1-1");
            }
            for (int filler = 0; filler < fillers; filler++) {
                assertThat(client.call("DEL", "filler" + filler)).isEqualTo(1L);
            }
            assertThat(sealedEvents(server)).isGreaterThanOrEqualTo(expected);
        }
        UncachedHistoryServer.awaitSealed(server.node());
    }

    /** Checks that the rooms are still sealed whole, accept another event, and return all events. */
    public static void assertContinuedBy(TestServer server) throws IOException {
        assertThat(sealedEvents(server)).isGreaterThanOrEqualTo((long) ROOMS * EVENTS);
        List<Object> expected = UncachedHistoryServer.entries(0, EVENTS + 1);
        try (RespClient client = new RespClient(server.respPort())) {
            for (int room = 0; room < ROOMS; room++) {
                UncachedHistoryServer.append(client, PREFIX + room, EVENTS, EVENTS + 1);
                assertThat(client.call("XRANGE", PREFIX + room, "-", "+")).isEqualTo(expected);
            }
        }
    }

    /** Seals all events that a room of database 0 has in memory, as a full memory would. */
    public static void sealWhole(DataNode node, String name) {
        Shard shard = node.engine().shard(TestCluster.shardOf(name));
        ShardAccessor access = node.newAccessor();
        OperationWriter writer = new OperationWriter();
        access.refreshClockAndBudget();
        shard.lock();
        try {
            StreamRoom room = StreamSupport.stream(shard.streams().all().spliterator(), false)
                    .filter(each -> Arrays.equals(each.name(), name.getBytes(StandardCharsets.UTF_8)))
                    .findFirst()
                    .orElseThrow();
            var seal = shard.streams().history().wholeRoomSeal(room, HistoryFileId.random(new SecureRandom()));
            access.applyControlOperation(shard.index(), StreamOperationCodec.write(seal, writer));
        } finally {
            shard.unlock();
            access.endBatch();
            Reference.reachabilityFence(writer);
        }
    }

    private static long sealedEvents(TestServer server) {
        int shard = TestCluster.shardOf(PREFIX);
        return server.engine().shard(shard).streams().history().sealedEvents();
    }
}
