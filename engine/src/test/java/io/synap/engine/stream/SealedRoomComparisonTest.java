package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.state.ShardImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random histories give the same replies whether their events are sealed or not, and the same state on every copy. */
final class SealedRoomComparisonTest {
    private static final int ROOMS = 2;

    /** Coverage counters of the random histories, by case. */
    private final Map<String, Integer> reached = new TreeMap<>();

    @Test
    void streamsOffloadedToDiskGiveSameRepliesAsInMemoryStreams() throws IOException {
        compare(3, /* merges= */ false);
    }

    @Test
    void streamsWithMergedFilesGiveSameRepliesAsInMemoryStreams() throws IOException {
        compare(3, /* merges= */ true);
        assertThat(reached).containsKey("merge");
    }

    @Test
    @Tag("nightly")
    void streamsWithMergedFilesGiveSameRepliesAsInMemoryStreamsOverSixtyRandomRuns() throws IOException {
        compare(60, /* merges= */ true);
        assertThat(reached).containsKeys("merge", "reseal", "sealed dead letter", "copied run");
    }

    @Test
    @Tag("nightly")
    void streamsOffloadedToDiskGiveSameRepliesAsInMemoryStreamsOverSixtyRandomRuns() throws IOException {
        compare(60, /* merges= */ false);
        assertThat(reached).containsKeys("seal", "reseal", "sealed dead letter", "copied run", "miss");
    }

    private void compare(int rounds, boolean merges) throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < rounds; round++) {
            try (SealedRoomFixture plain = new SealedRoomFixture(random.nextLong());
                    SealedRoomFixture sealed = new SealedRoomFixture(random.nextLong())) {
                new History(random, plain, sealed, merges).check();
            }
        }
        assertThat(reached).containsKeys("seal", "miss");
    }

    private void reach(String what, boolean happened) {
        if (happened) {
            reached.merge(what, 1, Integer::sum);
        }
    }

    private final class History {
        private final SplittableRandom random;
        private final SealedRoomFixture plain;
        private final SealedRoomFixture sealed;
        private final RandomRoomOperations general;

        /** Whether rooms are sealed whole and merged. That moves the limits of chunks, which approximate trims show. */
        private final boolean merges;

        History(SplittableRandom random, SealedRoomFixture plain, SealedRoomFixture sealed, boolean merges) {
            this.merges = merges;
            this.random = random;
            this.plain = plain;
            this.sealed = sealed;
            this.general = new RandomRoomOperations(random, ROOMS, 90);
        }

        void check() throws IOException {
            run(random.nextInt(500, 1_500));
            try (SealedRoomFixture restored = new SealedRoomFixture(random.nextLong());
                    SealedRoomFixture replayed = new SealedRoomFixture(random.nextLong())) {
                int applied = sealed.log.size();
                copyWhileChanging(restored);
                run(300);
                restored.replay(sealed.log.subList(applied, sealed.log.size()));
                replayed.replay(sealed.log);
                for (SealedRoomFixture copy : List.of(restored, replayed)) {
                    assertThat(copy.rooms.shard.digest()).isEqualTo(sealed.rooms.shard.digest());
                    assertThat(copy.rooms.shard.usedBytes()).isEqualTo(sealed.rooms.shard.usedBytes());
                    assertThat(copy.history.files()).isEqualTo(sealed.history.files());
                    assertThat(copy.store.reads).isZero();
                    compareEverything(copy);
                }
                restored.rooms.shard.reset();
                assertThat(restored.store.references).isEmpty();
            }
            compareEverything(sealed);
            reach("miss", sealed.store.misses > 0);
            deleteEverything();
        }

        private void copyWhileChanging(SealedRoomFixture copy) throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            long digest = sealed.rooms.shard.digest();
            try (ShardImage image = sealed.rooms.engine.openImage(sealed.rooms.shard.index())) {
                do {
                    run(random.nextInt(100));
                } while (image.next((address, length) -> RoomEngineFixture.append(bytes, address, length)));
                run(100);
                image.historyFiles().keySet().forEach(fileId -> {
                    assertThat(sealed.store.files).containsKey(fileId);
                    copy.store.files.put(fileId, sealed.store.files.get(fileId));
                });
                copy.rooms.restore(bytes.toByteArray(), image.sequence(), image.time());
            }
            assertThat(copy.rooms.shard.digest()).isEqualTo(digest);
        }

        private void deleteEverything() {
            for (int room = 0; room < ROOMS; room++) {
                sealed.apply(new StreamOperation.Delete(RoomEngineFixture.name("r" + room)));
            }
            sealed.rooms.tidy();
            assertThat(sealed.store.references).isEmpty();
            assertThat(sealed.store.files).isEmpty();
            assertThat(sealed.rooms.shard.usedBytes()).isZero();
            assertThat(sealed.rooms.shard.streams().slabBytes()).isZero();
            ShardHistory history = sealed.history;
            assertThat(List.of(
                            history.fileCount(), history.sealedEvents(), history.sealedBytes(), history.outlineBytes()))
                    .containsOnly(0L);
        }

        private void run(int steps) {
            for (int step = 0; step < steps; step++) {
                general.now += random.nextInt(3);
                plain.rooms.now = general.now;
                sealed.rooms.now = general.now;
                String name = "r" + random.nextInt(ROOMS);
                step(name);
                if (merges) {
                    sealAndMerge(name);
                }
                if (random.nextInt(4) == 0) {
                    var _ = sealed.rooms.shard.reclaimMemory();
                }
                StreamRoom room = plain.rooms.find(name);
                if (room != null && room.length() > 0 && random.nextInt(3) == 0) {
                    probe(name, new RandomHistoryOperations(random, room).offset() + random.nextInt(-1, 2));
                }
            }
        }

        private void step(String name) {
            StreamRoom room = plain.rooms.find(name);
            int choice = random.nextInt(200);
            if (room == null || room.length() == 0 || choice < 30) {
                applyToBoth(RandomHistoryOperations.append(random, RoomEngineFixture.name(name)));
            } else if (choice < 45) {
                applyToBoth(general.next());
            } else if (choice < 65) {
                long last = random.nextBoolean() ? Long.MAX_VALUE : room.nextOffset() - random.nextInt(100);
                reach("seal", sealed.seal(name, last));
            } else if (choice < 68) {
                reach("reseal", sealed.reseal() > 0);
            } else if (choice == 68) {
                copyOrRename(name, name.equals("r0") ? "r1" : "r0");
            } else if (choice == 69) {
                String id = "c" + random.nextInt(8);
                boolean caused = random.nextBoolean();
                assertThat(sealed.search(id, caused, random.nextInt(1, 20))).isEqualTo(plain.search(id, caused, 100));
            } else {
                applyToBoth(new RandomHistoryOperations(random, room).next());
            }
        }

        private void sealAndMerge(String name) {
            if (sealed.rooms.find(name) != null && random.nextBoolean()) {
                reach("seal", sealed.sealWhole(name));
            }
            if (random.nextInt(10) == 0) {
                reach(
                        "merge",
                        sealed.merge(random.nextBoolean() ? HistoryMergePolicy.EAGER : HistoryMergePolicy.LAZY) > 0);
            }
        }

        private static boolean trimsApproximately(Operation operation) {
            return (operation instanceof StreamOperation.TrimRoom trim
                            && trim.trim().approximate())
                    || (operation instanceof StreamOperation.Append append
                            && append.trim().approximate());
        }

        private void copyOrRename(String from, String to) {
            Bytes target = RoomEngineFixture.name(to);
            applyToBoth(new StreamOperation.Delete(target));
            boolean renames = random.nextBoolean();
            reach("copied run", !renames && sealed.rooms.room(from).sealedLength() > 0);
            byte[] move = SealedRoomFixture.bytesOf(plain.writer
                    .begin(OperationType.ROOM_MOVE, target)
                    .putByte(0)
                    .putBytes(RoomEngineFixture.name(from))
                    .end());
            for (SealedRoomFixture each : List.of(plain, sealed)) {
                for (byte[] part : renames ? List.of(move) : each.copyOf(from, target)) {
                    assertThat(each.apply(part, OperationResultSink.NONE).applied())
                            .isTrue();
                }
            }
        }

        private void applyToBoth(Operation given) {
            if (merges && trimsApproximately(given)) {
                return;
            }
            Operation operation = given instanceof StreamOperation.Remove remove ? sparingTheLast(remove) : given;
            byte[] bytes = SealedRoomFixture.encoded(operation);
            var _ = sealed.store.loading(() -> {
                SealedRoomFixture.with(bytes, address -> {
                    if (OperationType.deliversEvents(EncodedOperation.type(address))) {
                        sealed.history.stage(address, general.now);
                    }
                });
                return true;
            });
            assertThat(bytes).isEqualTo(SealedRoomFixture.encoded(operation));
            boolean delivers = operation instanceof SharedGroupOperation;
            assertSame(operation, sealed, each -> reply(each, bytes, delivers));
        }

        /** Without its last chunk a room would append to the chunk before it, but not to a sealed one. */
        private Operation sparingTheLast(StreamOperation.Remove remove) {
            StreamRoom room = plain.rooms.shard.streams().roomIndex().of(0).find(remove.room());
            long last = room == null ? 0 : room.lastEvent();
            return new StreamOperation.Remove(
                    remove.room(),
                    remove.ids().stream()
                            .filter(id -> last == 0 || StoredStreamEvent.compareId(last, id.millis(), id.number()) != 0)
                            .toList());
        }

        private static List<Object> reply(SealedRoomFixture rooms, byte[] operation, boolean delivers) {
            List<Object> reply = new ArrayList<>();
            OperationOutcome outcome = rooms.apply(operation, value -> {
                long event = delivers ? GroupEventDelivery.event(value) : value;
                reply.add(event == 0 ? "no event" : RoomEngineFixture.seen(event));
                if (delivers) {
                    reply.add(List.of(
                            GroupEventDelivery.offset(value),
                            GroupEventDelivery.deliveries(value),
                            GroupEventDelivery.isRemoved(value)));
                }
            });
            reply.add(outcome.applied() + " " + outcome.rejection() + " " + outcome.number());
            for (int item = 0; item < outcome.count(); item++) {
                reply.add(outcome.itemError(item) + " " + outcome.itemNumber(item));
            }
            return reply;
        }

        private void probe(String name, long offset) {
            StreamRoom reference = plain.rooms.room(name);
            long near = reference.event(reference.floor(Math.max(offset, reference.firstOffset())));
            long millis = StoredStreamEvent.idMillis(near);
            long number = StoredStreamEvent.idNumber(near) + random.nextInt(-1, 2);
            long time = StoredStreamEvent.appendTimeMillis(near) + random.nextInt(-1, 2);
            long bytes = random.nextInt(1, 100_000);
            assertSame(name + " at " + offset, sealed, each -> {
                StreamRoom room = each.rooms.room(name);
                long from = Math.max(0, offset);
                return List.of(
                        List.of(
                                room.length(),
                                room.bytes(),
                                merges ? 0 : room.chunkCount(),
                                room.firstOffset(),
                                room.trimmedTo(),
                                room.retentionDeadline),
                        List.of(room.ceiling(offset), room.floor(offset), room.everContained(offset)),
                        List.of(
                                room.ceilingOfId(millis, number),
                                room.floorOfId(millis, number),
                                room.ceilingOfTime(time)),
                        room.ceiling(from) < 0 ? 0 : room.countLiveEventsFrom(room.ceiling(from)),
                        room.readOutlines(from, Long.MAX_VALUE, 100, bytes, OperationResultSink.NONE),
                        each.read(room, from, 5, false),
                        each.read(room, from, 5, true),
                        groups(each, room, 3));
            });
        }

        /** The groups' progress, and their first dead letters. */
        private List<Object> groups(SealedRoomFixture rooms, StreamRoom room, int most) {
            List<Object> state = new ArrayList<>();
            RoomConsumerGroups groups = room.groups();
            for (SharedConsumerGroup group : groups == null ? List.<SharedConsumerGroup>of() : groups.all()) {
                state.add(List.of(
                        group.cursor(),
                        group.lag(),
                        group.entriesRead(),
                        group.pendingCount(),
                        group.deadLetterCount()));
                long offset = group.pendingEntries.deadLetters.ceiling(0);
                for (int left = most;
                        left > 0 && offset >= 0;
                        left--, offset = group.pendingEntries.deadLetters.ceiling(offset + 1)) {
                    long event = group.event(group.deadLetterAt(offset));
                    reach(
                            "sealed dead letter",
                            event != 0 && StoredStreamEvent.isSealed(event) && offset < room.trimmedTo());
                    state.add(event == 0 ? "removed" : rooms.seen(room, event));
                }
            }
            return state;
        }

        private void compareEverything(SealedRoomFixture other) {
            assertSame("all rooms", other, each -> {
                List<Object> all = new ArrayList<>();
                for (StreamRoom room : each.rooms.shard.streams().all()) {
                    all.add(room.config());
                    all.addAll(each.read(room, 0, Integer.MAX_VALUE, false));
                    all.addAll(groups(each, room, Integer.MAX_VALUE));
                }
                all.add(each.search("c0", false, 7));
                all.add(each.search("c1", true, 1));
                return all;
            });
        }

        private void assertSame(Object what, SealedRoomFixture other, Function<SealedRoomFixture, List<Object>> ask) {
            List<Object> actual = ask.apply(other);
            List<Object> expected = ask.apply(plain);
            for (int at = 0; at < Math.min(actual.size(), expected.size()); at++) {
                assertThat(actual.get(at)).as("part %d of %.200s", at, what).isEqualTo(expected.get(at));
            }
            assertThat(actual.size()).as("%.200s", what).isEqualTo(expected.size());
        }
    }
}
