package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.RoomEngineFixture.Seen;
import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Merge;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.tiering.HistoryFileId;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the merge of small history files. {@link SealedRoomComparisonTest} has random histories with merges. */
final class HistoryMergeTest {

    private static final Bytes ROOM = RoomEngineFixture.name("r");
    private static final Bytes GROUP = Bytes.utf8("g");

    private final SealedRoomFixture sealed = new SealedRoomFixture(42);
    private final RoomEngineFixture rooms = sealed.rooms;
    private final ShardHistory history = sealed.history;
    private int added;

    @AfterEach
    void close() {
        sealed.close();
    }

    /** Seals files with events of 1 KB. Event n has the id {@code n+1}-0 and contains {@code <n>}. */
    private void sealFiles(int files, int eventsEach) {
        for (int file = 0; file < files; file++) {
            for (int i = 0; i < eventsEach; i++, added++) {
                rooms.add("r", (added + 1) + "-0", "data", "%1000s".formatted("<" + added + ">"));
            }
            assertThat(sealed.sealWhole("r")).isTrue();
        }
    }

    private String files() {
        return sealed.store.files.values().stream()
                .map(file -> new String(file, StandardCharsets.ISO_8859_1).replace(" ", ""))
                .collect(Collectors.joining());
    }

    private Merge plan() {
        return history.planMerges(HistoryMergePolicy.LAZY, _ -> true, _ -> false, sealed::nextRun)
                .getFirst()
                .operation();
    }

    @Test
    void mergeIsEncodedAsAReseal() {
        sealFiles(4, 1);
        Merge merge = plan();

        assertThat(merge.sources()).hasSize(4);
        assertThat(RoomEngineFixture.withEncoded(merge, EncodedOperation::type)).isEqualTo(OperationType.ROOM_RESEAL);
        assertThat(RoomEngineFixture.<Operation>withEncoded(merge, OperationCodec::decode))
                .isEqualTo(merge);
    }

    @ParameterizedTest
    @CsvSource({"LAZY, 12, 12", "EAGER, 16, 7"})
    void outlinesAndRewritesStayBoundedIfEachEventIsSealedAlone(
            HistoryMergePolicy policy, int rewritesMax, int filesMax) {
        for (int event = 0; event < 2_000; event++) {
            sealFiles(1, 1);
            var _ = sealed.merge(policy);
            assertThat(history.fileCount()).isLessThanOrEqualTo(filesMax);
        }

        assertThat(sealed.store.mergedBytes).isLessThan(rewritesMax * history.sealedBytes());
        assertThat(history.outlineBytes()).isLessThan(5 * 2_000 + 512L * filesMax);
        assertThat(sealed.events("r"))
                .hasSize(2_000)
                .allMatch(event -> event.value("data").endsWith("<" + event.offset() + ">"));
    }

    @Test
    void regularFilesAreNotMerged() {
        sealFiles(8, 260);

        assertThat(sealed.merge(HistoryMergePolicy.EAGER)).isZero();
    }

    @Test
    void idleRoomIsMergedOnceThePolicyBecomesEager() {
        sealFiles(3, 2);
        assertThat(sealed.merge(HistoryMergePolicy.LAZY)).isZero();

        assertThat(sealed.merge(HistoryMergePolicy.EAGER)).isEqualTo(1);
        assertThat(history.fileCount()).isEqualTo(1);
    }

    @Test
    void backlogOfAnEarlierReleaseIsMergedFromItsStart() {
        sealFiles(200, 4);

        var _ = sealed.merge(HistoryMergePolicy.LAZY);

        assertThat(history.fileCount()).isEqualTo(1);
        assertThat(sealed.store.mergedBytes).isLessThan(4 * history.sealedBytes());
    }

    @Test
    void mergedFileKeepsTheGapsOfOffsetsAndIds() {
        for (int file = 1; file <= 6; file++) {
            // Two files are consecutive, two follow skipped offsets, and two have ids that no chunk can span.
            for (int skips = file == 3 || file == 4 ? file : 0; skips > 0; skips--) {
                rooms.apply(new ShardControlOperation.SkipSequences());
            }
            rooms.add("r", (file < 5 ? 10_000_000L * file : (long) file << 40) + "-0", "data", "<" + file + ">");
            assertThat(sealed.sealWhole("r")).isTrue();
        }
        List<Seen> before = sealed.events("r");
        assertThat(before.getLast().offset()).isGreaterThan(1L << 32);

        assertThat(sealed.merge(HistoryMergePolicy.LAZY)).isEqualTo(1);

        StreamRoom room = rooms.room("r");
        assertThat(sealed.events("r")).isEqualTo(before);
        assertThat(room.chunkCount()).isEqualTo(5);
        assertThat(room.ceiling(2)).isEqualTo(before.get(2).offset());
        assertThat(room.floor(before.get(2).offset() - 1)).isEqualTo(1);
    }

    @Test
    void mergeErasesRemovedEvents() {
        sealFiles(4, 3);
        sealed.apply(
                new StreamOperation.Remove(ROOM, List.of(RoomEngineFixture.id("1-0"), RoomEngineFixture.id("5-0"))));
        List<Seen> before = sealed.events("r");

        assertThat(sealed.merge(HistoryMergePolicy.LAZY)).isEqualTo(1);

        assertThat(sealed.events("r")).isEqualTo(before);
        assertThat(files()).contains("<3>", "<5>").doesNotContain("<0>", "<4>");
        assertThat(history.resealable()).isEmpty();
    }

    @Test
    void mergeChangesNothingIfASourceIsGoneOrItIsRepeated() {
        sealFiles(5, 1);
        Merge outdated = plan();
        sealed.apply(new StreamOperation.Remove(ROOM, List.of(RoomEngineFixture.id("3-0"))));
        long digest = rooms.shard.digest();

        assertThat(sealed.apply(outdated).applied()).isFalse();
        assertThat(rooms.shard.digest()).isEqualTo(digest);

        Merge current = plan();
        assertThat(sealed.apply(current).applied()).isTrue();
        assertThat(sealed.apply(current).applied()).isFalse();
    }

    /** The room still has as many files at the same offsets, but the leader has not verified one of them. */
    @Test
    void mergeChangesNothingIfASourceWasResealed() {
        sealFiles(4, 2);
        Merge outdated = plan();
        sealed.apply(new StreamOperation.Remove(ROOM, List.of(RoomEngineFixture.id("5-0"))));
        assertThat(sealed.reseal()).isEqualTo(1);

        assertThat(sealed.apply(outdated).applied()).isFalse();
        assertThat(history.fileCount()).isEqualTo(4);
    }

    @Test
    void filesThatACopySharesAreMergedOnlyByTheEagerPolicy() {
        sealFiles(4, 1);
        for (byte[] part : sealed.copyOf("r", RoomEngineFixture.name("copy"))) {
            assertThat(sealed.apply(part, OperationResultSink.NONE).applied()).isTrue();
        }
        sealFiles(4, 1);

        assertThat(sealed.merge(HistoryMergePolicy.LAZY)).isEqualTo(1);
        assertThat(history.files()).hasSize(5);

        assertThat(sealed.merge(HistoryMergePolicy.EAGER)).isEqualTo(2);
        assertThat(history.files()).hasSize(2);
        assertThat(sealed.events("copy")).isEqualTo(sealed.events("r").subList(0, 4));
    }

    @Test
    void unreadableFileKeepsItsIdWhileItsNeighboursAreMerged() {
        sealFiles(9, 1);
        HistoryFileId damaged = SealedRange.of(rooms.room("r")).get(4).fileId();

        while (history.hasMergeable(HistoryMergePolicy.LAZY)) {
            history.planMerges(HistoryMergePolicy.LAZY, id -> !id.equals(damaged), _ -> false, sealed::nextRun)
                    .forEach(plan ->
                            assertThat(sealed.apply(plan.operation()).applied()).isTrue());
        }

        assertThat(history.files()).hasSize(3).containsKey(damaged);
    }

    private void deadLetter(long id) {
        sealed.apply(new SharedGroupOperation.Nack(
                ROOM, GROUP, new Retry.Never(), Bytes.EMPTY, List.of(new Target.Id(id, 0))));
    }

    private void read(int count, boolean noAck) {
        rooms.apply(
                new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8("c"), count, Long.MAX_VALUE, noAck, 0, 10),
                OperationResultSink.NONE);
    }

    private void retain(long events) {
        sealed.apply(new StreamOperation.Configure(ROOM, Mode.UPDATE, new Settings(events, null, null, null)));
    }

    @Test
    void deadLettersFromBeforeAndAfterAMergeSurviveReseals() {
        sealFiles(4, 4);
        var config = new SharedGroupOperation.Config(0, 0, 0, 0, true, 100, 1_000);
        rooms.apply(new SharedGroupOperation.Create(ROOM, GROUP, config, new Start.First(), -1, true, 10));
        read(2, /* noAck= */ false);
        deadLetter(1);
        deadLetter(2);
        read(100, /* noAck= */ true);
        retain(15);

        assertThat(sealed.merge(HistoryMergePolicy.LAZY)).isEqualTo(1);
        retain(10);
        assertThat(sealed.reseal()).isEqualTo(2);

        StreamRoom room = rooms.room("r");
        SharedConsumerGroup group =
                Objects.requireNonNull(room.groups()).all().iterator().next();
        for (long offset = 0; offset < 2; offset++) {
            assertThat(sealed.seen(room, group.event(group.deadLetterAt(offset)))
                            .value("data"))
                    .endsWith("<" + offset + ">");
        }
        assertThat(files()).contains("<6>").doesNotContain("<2>", "<5>");
    }
}
