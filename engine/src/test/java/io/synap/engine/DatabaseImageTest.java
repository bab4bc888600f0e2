package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests shard images that are read while keys and rooms are renamed or moved between databases. */
final class DatabaseImageTest {
    private static final EngineOptions OPTIONS = new EngineOptions(3, LruLfuMode.NONE, 1 << 20);

    private final OperationWriter writer = new OperationWriter();

    @Test
    void snapshotIsUnaffectedByLaterRenamesAndDatabaseSwaps() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            for (int database = 0; database < 3; database++) {
                apply(
                        shard,
                        database,
                        writer.begin(OperationType.SET, Bytes.utf8("{k}key")).putInt(database));
                createRoom(shard, database, "{k}room", database + 1);
                createRoom(shard, database, "{k}stays", database + 4);
            }
            List<Runnable> changes = List.of(
                    () -> apply(shard, 0, swap(1).putShortBytes(Bytes.utf8("{k}stays"))),
                    () -> apply(shard, 5, move("{k}a longer name").putByte(1).putBytes(Bytes.utf8("{k}room"))),
                    () -> apply(shard, 5, swap(2)),
                    () -> apply(
                            shard,
                            2,
                            writer.begin(
                                    OperationType.ROOM_EXPIRE,
                                    OperationFlags.HAS_DEADLINE,
                                    name("{k}a longer name"),
                                    16,
                                    77,
                                    0)),
                    () -> apply(shard, 0, writer.begin(OperationType.FLUSH, Bytes.EMPTY)));
            // A shard has at most four images at a time.
            verify(store, shard, changes.subList(0, 3));
            verify(store, shard, changes.subList(3, 5));
        }
    }

    private static void verify(EngineFixture store, Shard shard, List<Runnable> changes) throws IOException {
        Map<Long, ShardImage> images = new HashMap<>();
        for (Runnable change : changes) {
            images.put(shard.digest(), store.engine.openImage(shard.index()));
            change.run();
        }
        assertThat(images).hasSameSizeAs(changes).doesNotContainKey(shard.digest());
        for (var each : images.entrySet()) {
            try (ShardImage image = each.getValue();
                    EngineFixture copy = new EngineFixture(OPTIONS)) {
                boolean more = true;
                while (more) {
                    more = image.next((address, length) -> copy.engine.restoreItems(shard.index(), address, length));
                }
                copy.engine.completeRestore(shard.index(), image.sequence(), image.time());
                assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(each.getKey());
            }
        }
    }

    private static long name(String text) {
        return Arena.global().allocateFrom(text).address();
    }

    private OperationWriter swap(int other) {
        return writer.begin(OperationType.SWAP_DATABASES, OperationFlags.HAS_ARGUMENT, 0, 0, 0, other);
    }

    private OperationWriter move(String to) {
        return writer.begin(OperationType.ROOM_MOVE, Bytes.utf8(to));
    }

    /** Creates a room with the given number of events, which have no fields. */
    private void createRoom(Shard shard, int database, String room, int events) {
        writer.begin(OperationType.ROOM_APPEND, Bytes.utf8(room))
                .putByte(1)
                .putByte(Trim.By.NOTHING.code())
                .putInt(events);
        for (int i = 0; i < events; i++) {
            writer.putByte(EventId.Kind.AUTOMATIC.code()).putInt(0).putBytes(Bytes.EMPTY);
        }
        apply(shard, database, writer);
    }

    private static void apply(Shard shard, int database, OperationWriter written) {
        long operation = written.end();
        EncodedOperation.setDatabase(operation, database);
        OperationOutcome outcome = new OperationOutcome();
        shard.apply(operation, 1, outcome, OperationResultSink.NONE);
        assertThat(outcome.applied()).isTrue();
    }
}
