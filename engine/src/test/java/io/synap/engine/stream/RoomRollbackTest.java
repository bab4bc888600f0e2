package io.synap.engine.stream;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.RollbackTwins;
import io.synap.engine.RollbackTwins.Step;
import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A rollback restores rooms, their sealed history and their shared groups, see {@link RollbackTwins}. */
final class RoomRollbackTest {
    private static final int ROOMS = 2;
    private static final int DATABASES = 2;
    private static final int SHARD = RoomEngineFixture.withText(RoomEngineFixture.TAG, HashSlots::shardOf);
    private static final Bytes ROOM = RoomEngineFixture.name("r");
    private static final Bytes GROUP = Bytes.utf8("g");

    private static final List<Byte> ROOM_TYPES = List.of(
            OperationType.ROOM_CONFIGURE,
            OperationType.ROOM_DELETE,
            OperationType.ROOM_APPEND,
            OperationType.ROOM_TRIM,
            OperationType.ROOM_REMOVE,
            OperationType.ROOM_SET_ID,
            OperationType.ROOM_EXPIRE,
            OperationType.ROOM_EXPIRED,
            OperationType.ROOM_MOVE,
            OperationType.ROOM_LEFT,
            OperationType.ROOM_LOAD,
            OperationType.ROOM_LOAD_PART,
            OperationType.SWAP_DATABASES,
            OperationType.ADVANCE);

    private static final List<Byte> GROUP_TYPES = IntStream.rangeClosed(
                    OperationType.SHARED_FIRST, OperationType.SHARED_PURGE)
            .mapToObj(type -> (byte) type)
            .toList();

    private enum Workload {
        ROOMS,
        GROUPS,
        SEALED_GROUPS
    }

    @Test
    void rollbackRestoresRooms() throws IOException {
        assertThat(undoneTypes(Workload.ROOMS)).containsAll(ROOM_TYPES);
    }

    @Test
    void rollbackRestoresSharedGroups() throws IOException {
        assertThat(undoneTypes(Workload.GROUPS)).containsAll(GROUP_TYPES);
    }

    @Test
    void rollbackRestoresSealedRoomsAndTheirGroups() throws IOException {
        assertThat(undoneTypes(Workload.SEALED_GROUPS))
                .containsAll(GROUP_TYPES)
                .contains(
                        OperationType.ROOM_TRIM,
                        OperationType.ROOM_REMOVE,
                        OperationType.ROOM_DELETE,
                        OperationType.ROOM_LOAD_PART);
    }

    @Test
    void historyFileIsReleasedOnlyAtTheCommit() {
        try (SealedRoomFixture fixture = new SealedRoomFixture(1)) {
            Shard shard = fixture.rooms.shard;
            fixture.apply(append(100));
            assertThat(fixture.sealWhole("r")).isTrue();
            var events = fixture.events("r");

            shard.openJournal();
            fixture.apply(new StreamOperation.Delete(ROOM));
            shard.rollBack();
            assertThat(fixture.events("r")).hasSize(100).isEqualTo(events);

            shard.openJournal();
            fixture.apply(new StreamOperation.Delete(ROOM));
            assertThat(fixture.store.files).hasSize(1);
            shard.commitJournal();
            assertThat(fixture.store.files).isEmpty();
        }
    }

    @Test
    void sparseChunkIsCompactedAtTheCommit() {
        try (RoomEngineFixture fixture = new RoomEngineFixture()) {
            fixture.apply(append(100));
            StreamEventChunk chunk = fixture.room("r").chunk(0);
            long block = chunk.block;

            fixture.shard.openJournal();
            fixture.apply(trimTo(1));
            assertThat(chunk.block).isEqualTo(block);
            fixture.shard.commitJournal();

            assertThat(chunk.block).isNotEqualTo(block);
        }
    }

    @Test
    void resealOfRestoredDeadLettersIsStillDue() {
        try (SealedRoomFixture fixture = new SealedRoomFixture(1)) {
            List.of(append(1), createProtectingGroup(), read(1), reject(0)).forEach(fixture::apply);
            assertThat(fixture.sealWhole("r")).isTrue();
            fixture.apply(append(1));
            fixture.apply(retainOneEvent());

            fixture.rooms.shard.openJournal();
            fixture.apply(new SharedGroupOperation.Delete(ROOM, GROUP));
            assertThat(fixture.history.resealable()).isEmpty();
            fixture.rooms.shard.rollBack();

            assertThat(fixture.history.resealable()).hasSize(1);
        }
    }

    @Test
    void sealIsRefusedInATransaction() {
        try (SealedRoomFixture fixture = new SealedRoomFixture(1)) {
            fixture.apply(append(100));
            long digest = fixture.rooms.shard.digest();
            fixture.rooms.shard.openJournal();

            assertThatIllegalStateException().isThrownBy(() -> fixture.sealWhole("r"));
            assertThat(fixture.rooms.shard.digest()).isEqualTo(digest);
            assertThat(fixture.store.files).isEmpty();
        }
    }

    @Test
    void rollbackRestoresTheCandidatesForASeal() {
        try (SealedRoomFixture fixture = new SealedRoomFixture(1)) {
            Shard shard = fixture.rooms.shard;
            fixture.history.setDefaultMemoryBytes(_ -> 1);
            fixture.apply(append(100));
            long sealableBytes = fixture.history.sealableBytes();

            for (Operation change : List.of(append(1_000), new StreamOperation.Delete(ROOM))) {
                shard.openJournal();
                fixture.apply(change);
                shard.rollBack();
                assertThat(fixture.history.sealableBytes()).isPositive().isEqualTo(sealableBytes);
            }
        }
    }

    @Test
    void rollbackRestoresTheThrottleOfAGroup() {
        try (RoomEngineFixture fixture = new RoomEngineFixture()) {
            fixture.apply(append(100));
            fixture.apply(createGroup());
            fixture.apply(read(50));
            assertThat(isReadAdmitted(fixture)).isTrue();

            fixture.shard.openJournal();
            fixture.apply(ackFirst(50));
            // This lowers the limit to a few more than the remaining pending entries.
            assertThat(isReadAdmitted(fixture)).isTrue();
            fixture.shard.rollBack();

            assertThat(isReadAdmitted(fixture)).isTrue();
        }
    }

    private static boolean isReadAdmitted(RoomEngineFixture fixture) {
        return RoomEngineFixture.withEncoded(
                read(1), operation -> fixture.shard.streams().throttleAndAdmit(operation, 1));
    }

    @Test
    void groupProtectsARestoredPendingEventFromRetention() {
        try (RoomEngineFixture fixture = new RoomEngineFixture()) {
            fixture.apply(append(3));
            fixture.apply(createProtectingGroup());
            fixture.apply(read(2));
            fixture.apply(reject(1));

            // The search for the oldest protected event skips the redriven one, which only its group retains.
            fixture.shard.openJournal();
            fixture.apply(ackFirst(1));
            fixture.apply(retainOneEvent());
            Selection second = new Selection.Offsets(List.of(1L));
            assertThat(fixture.apply(new SharedGroupOperation.Redrive(ROOM, GROUP, second, 0, 0))
                            .applied())
                    .isTrue();
            assertThat(requireNonNull(fixture.room("r").groups()).protectedOffset())
                    .isEqualTo(2);
            fixture.shard.rollBack();

            assertThat(requireNonNull(fixture.room("r").groups()).protectedOffset())
                    .isZero();
        }
    }

    @Test
    void journalSizeDoesNotDependOnTheLengthOfTheRoomOrOfItsPendingEntries() {
        assertThat(journalBytes(20_000)).isPositive().isEqualTo(journalBytes(20));
    }

    private static long journalBytes(int length) {
        try (RoomEngineFixture fixture = new RoomEngineFixture()) {
            fixture.apply(append(length));
            fixture.apply(createGroup());
            fixture.apply(read(length));
            fixture.shard.openJournal();
            for (Operation change : List.of(append(1), read(1), ackFirst(1), trimTo(length))) {
                assertThat(fixture.apply(change).applied()).isTrue();
            }
            return fixture.shard.journalBytes();
        }
    }

    private static Operation append(int count) {
        NewEvent event = new NewEvent(RoomEngineFixture.id("*"), RoomEngineFixture.fields("data", "some text"));
        return new StreamOperation.Append(ROOM, true, Trim.NONE, Collections.nCopies(count, event));
    }

    private static Operation ackFirst(int count) {
        return new SharedGroupOperation.Ack(
                ROOM,
                GROUP,
                IntStream.range(0, count)
                        .<Target>mapToObj(offset -> new Target.Delivery(offset, 0))
                        .toList());
    }

    private static Operation trimTo(int length) {
        return new StreamOperation.TrimRoom(ROOM, RoomEngineFixture.trim(Trim.By.LENGTH, length));
    }

    private static Operation createGroup() {
        return new SharedGroupOperation.Create(
                ROOM, GROUP, Config.withoutLeases(100_000), new Start.First(), -1, true, 10);
    }

    private static Operation createProtectingGroup() {
        Config protecting = new Config(0, 0, 0, 100, true, 10, 10, true);
        return new SharedGroupOperation.Create(ROOM, GROUP, protecting, new Start.First(), -1, true, 10);
    }

    private static Operation retainOneEvent() {
        return new StreamOperation.Configure(ROOM, StreamOperation.Mode.UPDATE, new Settings(1L, null, null, null));
    }

    private static Operation reject(long offset) {
        return new SharedGroupOperation.Nack(
                ROOM, GROUP, new Retry.Never(), Bytes.EMPTY, List.of(new Target.Delivery(offset, 0)));
    }

    private static Operation read(int count) {
        return new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8("c"), count, Long.MAX_VALUE, false, 0, 10);
    }

    private static Set<Byte> undoneTypes(Workload workload) throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        Set<Byte> types = new HashSet<>();
        for (int round = 0; round < TestEffort.of(4, 40); round++) {
            try (RollbackTwins twins = new RollbackTwins(random, SHARD)) {
                new History(random, twins, workload).check(round % 2 == 1);
                types.addAll(twins.undoneTypes());
            }
        }
        return types;
    }

    /** Random transactions, which are chosen by the state of the follower. */
    private static final class History {
        private static final int TRANSACTIONS = 400;

        private final SplittableRandom random;
        private final RollbackTwins twins;
        private final Workload workload;
        private final Shard leader;
        private final Shard follower;
        private final InMemoryRunStore leaderFiles = new InMemoryRunStore();
        private final InMemoryRunStore followerFiles = new InMemoryRunStore();
        private final RandomRoomOperations general;
        private final OperationWriter writer = new OperationWriter();
        private final List<Step> steps = new ArrayList<>();
        private long lastFile;

        History(SplittableRandom random, RollbackTwins twins, Workload workload) {
            this.random = random;
            this.twins = twins;
            this.workload = workload;
            this.leader = twins.leader().shard(SHARD);
            this.follower = twins.follower().shard(SHARD);
            this.general = new RandomRoomOperations(random, ROOMS, 50);
            twins.useHistoryFileStores(leaderFiles, followerFiles);
        }

        void check(boolean isRecovered) throws IOException {
            if (isRecovered) {
                applyWithoutJournal(new ShardControlOperation.StartIncarnation(Incarnations.MIN));
            }
            for (int i = 0; i < TRANSACTIONS; i++) {
                steps.clear();
                for (int left = random.nextInt(6); left >= 0; left--) {
                    addSteps();
                }
                if (random.nextInt(4) == 0) {
                    // Other operations then get the sequences and offsets of the undone ones.
                    twins.rollBack(steps);
                } else if (steps.size() < 10 && random.nextInt(4) == 0) {
                    twins.run(steps);
                } else {
                    twins.rollBack(steps);
                    twins.commit(steps);
                }
                assertThat(derivedState(leader, leaderFiles)).isEqualTo(derivedState(follower, followerFiles));
                if (workload == Workload.SEALED_GROUPS) {
                    sealOrReseal();
                }
            }
            twins.finish();
            assertThat(leaderFiles.files).isEmpty();
        }

        private void applyWithoutJournal(Operation operation) throws IOException {
            twins.commit(List.of(new Step(operation, general.now)), /* usesJournal= */ false);
        }

        private Bytes name() {
            return RoomEngineFixture.name("r" + random.nextInt(ROOMS));
        }

        private @Nullable StreamRoom find(Bytes name) {
            return follower.streams().roomIndex().of(0).find(name);
        }

        private void addSteps() {
            general.now += random.nextInt(4);
            Bytes name = name();
            StreamRoom room = find(name);
            int choice = random.nextInt(100);
            if (choice < 3) {
                addKeyspaceSteps(name, room);
            } else if (choice < 7 && workload != Workload.GROUPS) {
                boolean isCompacted = workload == Workload.ROOMS && random.nextBoolean();
                Settings settings = new Settings(null, null, null, isCompacted);
                add(new StreamOperation.Configure(name, StreamOperation.Mode.EITHER, settings, isCompacted));
            } else if (choice < (workload == Workload.ROOMS ? 85 : 12)) {
                add(general.next());
            } else if (room == null || room.length() == 0 || choice < 20) {
                add(RandomHistoryOperations.append(random, name));
            } else {
                RandomHistoryOperations operations = new RandomHistoryOperations(random, room);
                add(choice < 45 ? operations.administration() : operations.next());
            }
        }

        private void add(Operation operation) {
            if (!(operation instanceof ShardControlOperation.SkipSequences
                    || operation instanceof ShardControlOperation.StartIncarnation)) {
                steps.add(new Step(operation, general.now));
            }
        }

        private void add(long operation, int database) {
            steps.add(Step.ofEncoded(operation, general.now).inDatabase(database));
        }

        /** Adds the operations of commands such as RENAME, COPY, EXPIRE, DEL and SWAPDB. */
        private void addKeyspaceSteps(Bytes name, @Nullable StreamRoom room) {
            int database = random.nextInt(DATABASES);
            Bytes target = name();
            switch (random.nextInt(7)) {
                case 0 -> {
                    add(writer.begin(OperationType.ROOM_DELETE, target).end(), database);
                    writer.begin(OperationType.ROOM_MOVE, target).putByte(random.nextInt(DATABASES));
                    add(writer.putBytes(name).end(), database);
                    add(writer.begin(OperationType.ROOM_LEFT, name).end(), 0);
                }
                case 1, 2 -> {
                    // A copy refers to the history files of its source, so it precedes the steps that may release them.
                    if (room != null && steps.isEmpty() && (database != 0 || !target.equals(name))) {
                        add(writer.begin(OperationType.ROOM_DELETE, target).end(), database);
                        RoomCopier.write(room, target, writer, part -> add(part, database));
                    }
                }
                case 3 -> add(expire(name, random.nextInt(2) * (general.now + random.nextInt(1_000))), 0);
                case 4 -> add(writer.begin(OperationType.ROOM_EXPIRED, name).end(), database);
                default -> {
                    writer.begin(OperationType.SWAP_DATABASES, OperationFlags.HAS_ARGUMENT, 0, 0, 0, 1);
                    add((random.nextBoolean() ? writer.putShortBytes(name) : writer).end(), 0);
                }
            }
        }

        private long expire(Bytes name, long deadline) {
            return RoomEngineFixture.withText(
                    new String(name.toArray(), StandardCharsets.UTF_8),
                    (address, length) -> writer.begin(
                                    OperationType.ROOM_EXPIRE,
                                    OperationFlags.HAS_DEADLINE,
                                    address,
                                    length,
                                    deadline,
                                    0)
                            .end());
        }

        private void sealOrReseal() throws IOException {
            StreamRoom room = find(name());
            if (room == null) {
                return;
            }
            ShardHistory history = follower.streams().history();
            HistoryFileId id = new HistoryFileId(1, ++lastFile);
            Operation reseal = random.nextInt(4) == 0 ? history.nextReseal(room, Long.MAX_VALUE, id) : null;
            if (reseal != null) {
                applyWithoutJournal(reseal);
            } else if (room.unsealedBytes() > 0 && random.nextInt(3) == 0) {
                applyWithoutJournal(history.wholeRoomSeal(room, id));
            }
        }

        /** Describes the indexes and counters that the digest does not cover. */
        private static List<Object> derivedState(Shard shard, InMemoryRunStore files) {
            ShardStreamStore streams = shard.streams();
            ShardHistory history = streams.history();
            StreamRoom expiring = streams.roomIndex().firstToExpire();
            List<Object> state = new ArrayList<>(List.of(
                    streams.roomCount(),
                    streams.groupCount(),
                    expiring == null ? 0 : expiring.epoch(),
                    history.files(),
                    history.fileCount(),
                    history.sealedEvents(),
                    history.sealedBytes(),
                    history.outlineBytes()));
            for (StreamRoom room : streams.roomIndex().all()) {
                state.add(List.of(room.firstOffset(), room.sealedLength(), room.chunkCount(), RoomCopier.bytes(room)));
                for (int index = 0; index < room.chunkCount(); index++) {
                    StreamEventChunk chunk = room.chunk(index);
                    state.add(List.of(chunk.baseOffset, chunk.count(), chunk.usedBytes()));
                }
            }
            RoomEventSink sink = (room, event) -> state.add(List.of(room.epoch(), StoredStreamEvent.offset(event)));
            for (long position = 0; position >= 0; ) {
                long after = position;
                position = files.loading(() -> RoomEngineFixture.withText(
                        "c0", (address, length) -> streams.findByCorrelationId(address, length, after, 100, sink)));
            }
            return state;
        }
    }
}
