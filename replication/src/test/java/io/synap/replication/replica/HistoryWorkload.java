package io.synap.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.NodePersistence;
import io.synap.replication.files.FileStore;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Appends, seals, removes, reseals, merges and trims the events of a room in a {@link ReplicationSimulation}. Confined to one thread. */
final class HistoryWorkload {
    private static final Bytes ROOM = Bytes.utf8("history");
    private static final int EVENT_BYTES = 12_000;
    private static final int EVENTS_KEPT_MIN = 30;

    private final Random random;
    private long events;

    HistoryWorkload(Random random) {
        this.random = random;
    }

    Operation next(SimulatedServer primary) {
        int shard = HashSlots.shardOf(ROOM.toArray());
        ShardHistory history = primary.engine().shard(shard).streams().history();
        StreamRoom room = find(primary, shard);
        Operation chosen = room == null ? null : change(history, room);
        return chosen == null ? append() : chosen;
    }

    private static @Nullable StreamRoom find(SimulatedServer server, int shard) {
        for (StreamRoom room : server.engine().shard(shard).streams().all()) {
            if (Arrays.equals(room.name(), ROOM.toArray())) {
                return room;
            }
        }
        return null;
    }

    private @Nullable Operation change(ShardHistory history, StreamRoom room) {
        return switch (random.nextInt(10)) {
            case 0 ->
                new StreamOperation.Configure(
                        ROOM, StreamOperation.Mode.UPDATE, new StreamOperation.Settings(null, null, null, null, 1L));
            case 1 -> history.nextSeal(room, 1, HistoryFileId.random(random));
            case 2 -> room.unsealedBytes() == 0 ? null : history.wholeRoomSeal(room, HistoryFileId.random(random));
            case 3 -> history.nextReseal(room, Long.MAX_VALUE - 1, HistoryFileId.random(random));
            case 4 ->
                random.nextInt(3) == 0
                        ? new StreamOperation.TrimRoom(
                                ROOM, new Trim(Trim.By.LENGTH, false, EVENTS_KEPT_MIN + random.nextInt(80), 0, 0))
                        : new StreamOperation.Remove(ROOM, List.of(id(Math.max(1, events - random.nextInt(80)))));
            case 5, 6 ->
                history
                        .planMerges(HistoryMergePolicy.EAGER, _ -> true, _ -> false, () -> HistoryFileId.random(random))
                        .stream()
                        .map(ShardHistory.PlannedMerge::operation)
                        .findFirst()
                        .orElse(null);
            default -> null;
        };
    }

    private Operation append() {
        byte[] value = new byte[EVENT_BYTES];
        random.nextBytes(value);
        List<StreamOperation.Field> fields = List.of(new StreamOperation.Field(Bytes.utf8("data"), Bytes.of(value)));
        return new StreamOperation.Append(
                ROOM,
                true,
                Trim.NONE,
                List.of(
                        new StreamOperation.NewEvent(id(++events), fields),
                        new StreamOperation.NewEvent(id(++events), fields)));
    }

    private static EventId id(long number) {
        return new EventId(EventId.Kind.EXPLICIT, number, 0);
    }

    /** No file is damaged and none is repaired, so recovery and full sync alone must supply every run of the state. */
    static void checkComplete(SimulatedServer server) {
        assertThat(server.persistence().historyFiles().missingOrDamagedFiles())
                .as("the missing history files of %s", server.name)
                .isEmpty();
    }

    /** After two snapshots, servers with the same state have the same files, and no others. */
    static void checkSameFiles(List<SimulatedServer> servers) {
        SimulatedServer first = servers.getFirst();
        for (SimulatedServer each : servers) {
            DiskHistoryFileStore store = each.persistence().historyFiles();
            for (int i = 0; i < 2; i++) {
                var taken = each.persistence().snapshots().requestSnapshot();
                while (!taken.isDone() || store.step()) {
                    each.persistence().snapshots().step();
                }
                assertThat(taken).isCompleted();
            }
            assertThat(stored(each.persistence(), each.files))
                    .as("the history files of %s", each.name)
                    .containsExactlyInAnyOrderElementsOf(
                            first.engine().historyFiles().keySet());
            for (HistoryFileId fileId : stored(each.persistence(), each.files)) {
                assertThat(Arrays.equals(
                                each.files.content(store.path(fileId)), first.files.content(store.path(fileId))))
                        .as("%s of %s", fileId, each.name)
                        .isTrue();
            }
        }
    }

    /** The runs with an intact file. */
    static List<HistoryFileId> stored(NodePersistence data, FileStore files) {
        try {
            return new HistoryFolder(files, data.directory())
                    .list().stream().filter(data.historyFiles()::isStored).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
