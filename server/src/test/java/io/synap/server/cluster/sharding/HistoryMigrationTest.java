package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.MigrationRpcs.FileChunkRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.FileInventory;
import io.synap.server.cluster.sharding.MigrationRpcs.HistoryFilesRequest;
import io.synap.server.data.stream.SmallSealedRooms;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Shards with sealed events migrate between two groups. Event n of a room has the id n-1. */
@Timeout(180)
class HistoryMigrationTest {
    private static final String ROOM = "orders";
    private static final String GROUP = "/streams/orders/groups/billing";

    /** A history file with this many events is transferred in two chunks. */
    private static final int RUN_EVENTS = 12;

    private final Map<String, Integer> appended = new ConcurrentHashMap<>();
    private Path folder;
    private TwoGroupCluster groups;

    @BeforeEach
    void start(@TempDir Path temporary) throws IOException {
        folder = temporary;
        groups = new TwoGroupCluster(folder).join();
    }

    @AfterEach
    void stop() {
        groups.close();
    }

    @Test
    @Tag("ci")
    void streamKeepsConsumerOffsetsAndDeadLettersWhenMigratedDuringAppends() {
        createWithFiles(ROOM, 3);
        var _ = groups.json(1, "PUT", GROUP, "{'from':'first'}");
        String receipt = receive(1).get("receipt").asText();
        var _ = groups.json(1, "POST", GROUP + "/reject", "{'receipts':['" + receipt + "']}");
        assertThat(groups.call(1, "XGROUP", "SETID", ROOM, "billing", "20-1")).isEqualTo("OK");
        once(probe(2)::beforeFileChunk, () -> sealFile(ROOM));
        once(probe(2)::beforePiece, () -> sealFile(ROOM));

        groups.move(ROOM, 2);

        assertThat(appended).containsEntry(ROOM, 5 * RUN_EVENTS);
        assertReads(2, ROOM, 0);
        assertThat(receive(2).toString()).contains(value(21));
        var _ = groups.json(2, "POST", GROUP + "/dead-letters/redrive", "{'offsets':[0]}");
        assertThat(Stream.generate(() -> receive(2).toString())
                        .limit(5 * RUN_EVENTS)
                        .anyMatch(each -> each.contains(value(0))))
                .as("the dead letter is delivered again")
                .isTrue();
        awaitNoFiles(1);
    }

    @Test
    @Tag("nightly")
    void movingAShardBackDoesNotResendSegmentFilesThatItsFormerOwnerStillHas() throws IOException {
        createWithFiles(ROOM, 3);
        groups.move(ROOM, 2);
        AtomicInteger chunks = new AtomicInteger();
        probe(1).beforeFileChunk(chunks::incrementAndGet);
        once(probe(1)::beforePiece, probe(1)::snapshotTwice);

        groups.move(ROOM, 1);

        assertThat(chunks).hasValue(0);
        awaitNoFiles(2);
        probe(1).snapshotTwice();
        restart(1);
        assertReads(1, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void whollySealedRoomsMigrateAndSurviveARestartOfTheTarget() throws IOException {
        SmallSealedRooms.fill(groups.member(1));
        SmallSealedRooms.seal(groups.member(1));
        AtomicInteger rpcs = new AtomicInteger();
        probe(2).beforeFileChunk(rpcs::incrementAndGet);

        groups.move(SmallSealedRooms.PREFIX, 2);

        assertThat(rpcs)
                .as("small files share an RPC")
                .hasValueLessThan(probe(2).stored().size());
        awaitNoFiles(1);
        restart(2);
        SmallSealedRooms.assertContinuedBy(groups.member(2));
    }

    @Test
    @Tag("nightly")
    void filesThatAreMergedDuringAMigrationSurviveARestartOfTheTarget() throws IOException {
        sealSmallFiles(3);
        once(probe(2)::beforePiece, () -> {
            sealSmallFiles(1);
            Eventually.until(() -> groups.node(1).history().merger().merges() == 1);
        });

        groups.move(ROOM, 2);

        assertThat(groups.node(2).engine().historyFiles()).hasSize(1);
        assertReads(2, ROOM, 0);
        awaitNoFiles(1);
        probe(2).snapshotTwice();
        restart(2);
        assertReads(2, ROOM, 0);
    }

    private void sealSmallFiles(int count) {
        for (int i = 0; i < count; i++) {
            int number = appended.merge(ROOM, 1, Integer::sum) - 1;
            assertThat(groups.call(1, "XADD", ROOM, number + "-1", "data", value(number)))
                    .isEqualTo(number + "-1");
            SmallSealedRooms.sealWhole(groups.node(1), ROOM);
        }
    }

    @Test
    @Tag("nightly")
    void topicPartitionMigratesTogetherWithItsEventsOnDisk() {
        var _ = groups.json(1, "POST", "/topics/clicks", "{'num_partitions':2,'retention':{'memory_bytes':1}}");
        sealFile("clicks/0");
        sealFile("clicks/1");
        once(probe(2)::beforePiece, () -> sealFile("clicks/1"));

        groups.move("clicks/1", 2);

        assertReads(1, "clicks/0", 0);
        assertReads(2, "clicks/1", 0);
        assertThat(groups.json(1, "GET", "/topics/clicks/partitions/1/events?limit=1", "")
                        .toString())
                .contains(value(0));
    }

    @Test
    @Tag("nightly")
    void streamRenamedIntoAShardDuringItsMigrationKeepsItsEventsOnDisk() {
        createWithFiles("other", 2);
        once(
                probe(2)::beforePiece,
                () -> assertThat(groups.call(1, "RENAME", "other", ROOM)).isEqualTo("OK"));
        appended.put(ROOM, 2 * RUN_EVENTS);

        groups.move(ROOM, 2);

        assertReads(2, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void retriedMigrationDoesNotResendSegmentFilesEvenIfTheTargetRestarted() throws IOException {
        createWithFiles(ROOM, 3);
        once(probe(2)::beforePiece, () -> {
            throw MigrationProbe.refusal();
        });
        assertThat(groups.tryMove(ROOM, 2)).startsWith("409");
        List<HistoryFileId> files = probe(2).stored();
        for (int round = 0; round < 2; round++) {
            restart(2);
            probe(2).snapshotTwice();
            assertThat(probe(2).store().reclaimableBytes()).isZero();
            assertThat(probe(2).stored()).isNotEmpty().hasSameElementsAs(files);
        }
        AtomicInteger chunks = new AtomicInteger();
        probe(2).beforeFileChunk(chunks::incrementAndGet);

        groups.move(ROOM, 2);

        assertThat(chunks).hasValue(0);
        assertReads(2, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void abortedMigrationLeavesNoSegmentFilesOnTheTarget() {
        createWithFiles(ROOM, 3);
        AtomicReference<@Nullable HistoryFileId> firstFile = new AtomicReference<>();
        probe(2).intercept(MigrationRpcs.FILE_CHUNKS.name(), real -> request -> {
            FileChunkRequest chunk = (FileChunkRequest) ((List<?>) request).getFirst();
            // The first RPC is in flight alone.
            firstFile.compareAndSet(null, chunk.fileId());
            if (chunk.position() > 0 && !chunk.fileId().equals(firstFile.get())) {
                throw MigrationProbe.refusal();
            }
            return real.handle(request);
        });
        assertThat(groups.tryMove(ROOM, 2)).startsWith("409");
        assertThat(probe(2).stored()).containsExactly(firstFile.get());
        assertThat(MigrationProbe.files(folder.resolve("group2")))
                .as("a whole file and partial ones")
                .hasSizeGreaterThan(1);

        probe(2).expireTimeouts();

        Eventually.until(() -> placement(2).state() == ShardPlacement.State.AWAY);
        awaitNoFiles(2);
        assertReads(1, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void reorderedLostAndRepeatedChunksNeverStoreAWrongFile() throws Exception {
        createWithFiles(ROOM, 1);
        HistoryFileId fileId = probe(1).stored().getFirst();
        byte[] content = Files.readAllBytes(probe(1).store().path(fileId));
        probe(2).beforeFileChunk(() -> {
            throw MigrationProbe.refusal();
        });
        assertThat(groups.tryMove(ROOM, 2)).startsWith("409");
        try (var receiver = new MigrationFileReceiver(groups.node(2), new ShardMigrationCommitter(groups.node(2)))) {
            var _ = receiver.receiveChunks(List.of(third(fileId, content, 0), third(fileId, content, 0)));
            FutureTask<?> early = sendEarly(receiver, third(fileId, content, 2));
            assertThat(early).as("the chunk after a lost one").isNotDone();
            assertThat(MigrationProbe.files(folder.resolve("group2"))).hasSize(1);
            assertThat(probe(2).stored()).isEmpty();
            var _ = receiver.receiveChunks(List.of(third(fileId, content, 1)));
            var _ = early.get();
            assertThat(probe(2).store().path(fileId)).hasBinaryContent(content);

            for (int i = 0; i < 2 * MigrationFileReceiver.PARTIAL_FILES_MAX; i++) {
                var _ = receiver.receiveChunks(List.of(third(new HistoryFileId(1, i), content, 0)));
            }
            assertThat(MigrationProbe.files(folder.resolve("group2")))
                    .hasSize(1 + MigrationFileReceiver.PARTIAL_FILES_MAX);
        }
    }

    @Test
    @Tag("ci")
    void waitingChunksEndWithTheirAttempt() throws Exception {
        createWithFiles(ROOM, 1);
        HistoryFileId fileId = probe(1).stored().getFirst();
        byte[] content = Files.readAllBytes(probe(1).store().path(fileId));
        probe(2).beforeFileChunk(() -> {
            throw MigrationProbe.refusal();
        });
        assertThat(groups.tryMove(ROOM, 2)).startsWith("409");
        int shard = TestCluster.shardOf(ROOM);
        long token = groups.node(2).engine().shard(shard).lastMigrationSequence();
        var nextAttempt = new HistoryFilesRequest(shard, token, List.of(fileId));
        try (var receiver = new MigrationFileReceiver(groups.node(2), new ShardMigrationCommitter(groups.node(2)))) {
            FutureTask<?> successor = sendEarly(receiver, third(fileId, content, 1));
            probe(2).store().setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2));
            assertThatIOException().isThrownBy(() -> receiver.receiveChunks(List.of(third(fileId, content, 0))));
            assertThatThrownBy(successor::get).hasCauseInstanceOf(RpcRefusedException.class);
            assertThatThrownBy(() -> receiver.receiveChunks(List.of(third(fileId, content, 2))))
                    .as("a successor that arrives after the failure")
                    .isInstanceOf(RpcRefusedException.class);
            probe(2).store().setOptions(HistoryFileStoreOptions.defaults());

            assertThat(receiver.listMissingFiles(nextAttempt).windowChunks()).isEqualTo(RpcWindow.affordableChunks());
            FutureTask<?> stale = sendEarly(receiver, third(fileId, content, 1));
            var _ = receiver.listMissingFiles(nextAttempt);
            FutureTask<?> last = sendEarly(receiver, third(fileId, content, 2));
            var _ = receiver.receiveChunks(List.of(third(fileId, content, 0)));
            assertThatThrownBy(stale::get).hasMessageContaining("abandoned");
            var _ = receiver.receiveChunks(List.of(third(fileId, content, 1)));
            var _ = last.get();

            assertThat(probe(2).store().path(fileId)).hasBinaryContent(content);
        }
    }

    /** A window starts a thread for each call until it has one for each of its chunks. */
    @Test
    @Tag("nightly")
    void voterWithASmallHeapReceivesOneChunkAtATime() {
        createWithFiles(ROOM, 4);
        probe(2).intercept(MigrationRpcs.MISSING_FILES.name(), real -> request -> {
            FileInventory inventory = (FileInventory) real.handle(request);
            return new FileInventory(inventory.usableDiskBytes(), inventory.missing(), 1);
        });
        Set<Thread> windowThreads = ConcurrentHashMap.newKeySet();
        probe(2).beforeFileChunk(() -> Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("synap-move-window"))
                .forEach(windowThreads::add));

        groups.move(ROOM, 2);

        assertThat(windowThreads).hasSize(1);
    }

    /** Sends a chunk before its predecessor, and returns when it waits. */
    private static FutureTask<?> sendEarly(MigrationFileReceiver receiver, FileChunkRequest chunk) {
        FutureTask<?> response = new FutureTask<>(() -> receiver.receiveChunks(List.of(chunk)));
        Thread thread = Thread.ofPlatform().start(response);
        Eventually.until(() -> thread.getState() == Thread.State.TIMED_WAITING || response.isDone());
        return response;
    }

    private static FileChunkRequest third(HistoryFileId fileId, byte[] content, int number) {
        int position = number * content.length / 3;
        Bytes bytes = Bytes.of(Arrays.copyOfRange(content, position, (number + 1) * content.length / 3));
        return new FileChunkRequest(
                TestCluster.shardOf(ROOM), fileId, /* isInCutover= */ false, content.length, position, bytes);
    }

    @Test
    @Tag("nightly")
    void migrationToGroupWithFullDiskIsRejectedWithoutSideEffects() {
        createWithFiles(ROOM, 1);
        ShardPlacement before = placement(2);
        probe(2).store().setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2));
        assertThat(groups.tryMove(ROOM, 2)).startsWith("409").contains("n1 of group 2", "disk_reserve_bytes");
        groups.move("without history", 2);

        assertThat(placement(2)).isEqualTo(before);
        assertThat(MigrationProbe.files(folder.resolve("group2"))).isEmpty();
        assertReads(1, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void shardCannotMigrateUntilItsCorruptSegmentFileIsDeleted() throws IOException {
        sealFile(ROOM);
        Path file = MigrationProbe.files(folder.resolve("group1")).getFirst();
        sealFile(ROOM);
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);

        assertThat(groups.tryMove(ROOM, 2))
                .startsWith("409")
                .contains(file.getFileName().toString());

        assertThat(placement(1).state()).isEqualTo(ShardPlacement.State.SERVED);

        Files.delete(file);
        groups.move(ROOM, 2);

        assertThat(groups.call(2, "XRANGE", ROOM, "0", "0"))
                .asString()
                .contains(file.getFileName().toString());
        bytes[bytes.length / 2] ^= 1;
        Files.write(folder.resolve("group2/history").resolve(file.getFileName()), bytes);
        assertReads(2, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void shardCannotMigrateWhileOneOfItsSegmentsCannotBeWrittenToDisk() throws IOException {
        Path obstacle = Files.createFile(folder.resolve("group1/history"));
        seal(ROOM);

        assertThat(groups.tryMove(ROOM, 2)).startsWith("409");
        assertReads(1, ROOM, 0);

        Files.delete(obstacle);
        groups.move(ROOM, 2);
        assertReads(2, ROOM, 0);
    }

    @Test
    @Tag("nightly")
    void rebalanceMovesSegmentFilesAndReportsTheirSize() {
        createWithFiles(ROOM, 2);
        long diskBytes = probe(1).store().stats().diskBytes();
        JsonNode plan = groups.json(1, "POST", "/cluster/rebalance", "{'without':[1],'dry_run':true}");
        assertThat(plan.get("pending_disk_bytes").asLong()).isEqualTo(diskBytes);
        assertThat(plan.at("/groups/0/disk_bytes").asLong()).isEqualTo(diskBytes);
        assertThat(plan.at("/groups/1/planned_disk_bytes").asLong()).isEqualTo(diskBytes);

        var _ = groups.json(1, "POST", "/cluster/rebalance", "{'without':[1]}");

        Eventually.untilAskingRarely(() -> groups.json(2, "GET", "/cluster/rebalance", "")
                        .get("moved_disk_bytes")
                        .asLong()
                == diskBytes);
        assertReads(2, ROOM, 0);
    }

    private static void once(Consumer<MigrationProbe.Action> point, MigrationProbe.Action action) {
        AtomicBoolean isDone = new AtomicBoolean();
        point.accept(() -> {
            if (!isDone.getAndSet(true)) {
                action.run();
            }
        });
    }

    private MigrationProbe probe(int group) {
        return new MigrationProbe(groups.member(group));
    }

    private ShardPlacement placement(int group) {
        return groups.node(group).engine().shard(TestCluster.shardOf(ROOM)).placement();
    }

    private void restart(int group) throws IOException {
        groups.stop(group);
        groups.start(group);
        groups.awaitLeader(group);
        groups.awaitKnown();
    }

    /** Returns an incompressible event payload. */
    private static String value(int number) {
        byte[] bytes = new byte[48 << 10];
        new Random(number).nextBytes(bytes);
        return Base64.getUrlEncoder().encodeToString(bytes);
    }

    private void createWithFiles(String room, int files) {
        for (int i = 0; i < files; i++) {
            sealFile(room);
        }
    }

    private void sealFile(String room) {
        seal(room);
        Eventually.until(() -> probe(1).store().unwrittenBytes() == 0);
    }

    /** Appends events in group 1, and waits until they are sealed together. */
    private void seal(String room) {
        assertThat(groups.call(1, "SCONFIGURE", room, "MEMORYBYTES", "1000000000"))
                .isIn("OK", "CREATED", "EXISTS");
        int first = appended.merge(room, RUN_EVENTS, Integer::sum) - RUN_EVENTS;
        for (int number = first; number < first + RUN_EVENTS; number++) {
            assertThat(groups.call(1, "XADD", room, number + "-1", "data", value(number)))
                    .isEqualTo(number + "-1");
        }
        int before = groups.node(1).engine().historyFiles().size();
        assertThat(groups.call(1, "SCONFIGURE", room, "MEMORYBYTES", "1")).isEqualTo("EXISTS");
        Eventually.until(() -> groups.node(1).engine().historyFiles().size() > before);
    }

    private JsonNode receive(int group) {
        return groups.json(group, "POST", GROUP + "/receive", "{'consumer':'c','limit':1}")
                .at("/data/0");
    }

    private void assertReads(int group, String room, int first) {
        int end = appended.getOrDefault(room, 0);
        assertThat(groups.call(group, "XLEN", room)).isEqualTo((long) end - first);
        for (int number = first; number < end; number++) {
            String id = number + "-1";
            Object reply = groups.call(group, "XRANGE", room, id, id);
            assertThat(List.of(List.of(id, List.of("data", value(number)))).equals(reply))
                    .as("event %s is %.200s", id, reply)
                    .isTrue();
        }
    }

    private void awaitNoFiles(int group) {
        probe(group).snapshotTwice();
        Eventually.until(
                () -> MigrationProbe.files(folder.resolve("group" + group)).isEmpty());
    }
}
