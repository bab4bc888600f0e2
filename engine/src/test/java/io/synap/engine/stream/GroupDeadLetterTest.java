package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.RedriveAction;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.StreamOperation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Dead letters of groups: how they are created, what they contain, and how they become available again. */
final class GroupDeadLetterTest {
    private static final Retry NEVER = new Retry.Never();
    private static final Retry AT_ONCE = new Retry.AtOnce();
    private static final Selection.Matching ALL = new Selection.Matching(0, Bytes.EMPTY, 0, 0);

    private final SharedGroupFixture store = new SharedGroupFixture();

    @AfterEach
    void assertReplicasMatchAndClose() throws IOException {
        store.assertCopies();
        store.close();
    }

    /** Reads this many events and rejects them. */
    private void reject(int count, String error) {
        store.read("a", count);
        assertThat(store.out).hasSize(count);
        for (SharedGroupFixture.Out each : List.copyOf(store.out)) {
            store.nack(each, NEVER, error);
        }
    }

    private void redrive(Selection selection, long itemsMax, int perSecond) {
        store.apply(new SharedGroupOperation.Redrive(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, selection, itemsMax, perSecond));
    }

    private RedriveJob job() {
        return Objects.requireNonNull(store.group().lastRedriveJob());
    }

    @Test
    void deadLettersKeepTheirPayloadsAfterRetentionTrimsThemFromTheStream() {
        store.appendMany(10);
        store.create(new Config(1_000, 3, 0, 0, true, 100, 1_000));
        store.read("a", 10);
        List<SharedGroupFixture.Out> all = List.copyOf(store.out);
        store.nack(all.get(3), NEVER, "first");
        store.nack(all.get(7), NEVER, "second");
        store.apply(new StreamOperation.Configure(
                SharedGroupFixture.ROOM,
                StreamOperation.Mode.UPDATE,
                new StreamOperation.Settings(1L, null, null, null)));
        all.forEach(store::ack);
        assertThat(store.room().length()).isEqualTo(1);
        assertThat(store.room().event(3)).isZero();
        redrive(new Selection.Offsets(List.of(3L, 7L)), 0, 0);
        assertThat(store.outcome.number()).isEqualTo(2);
        assertThat(store.read("b", 10)).isEqualTo("3, 7");
        List<SharedGroupFixture.Out> redriven = List.copyOf(store.out);
        assertThat(redriven).allMatch(SharedGroupFixture.Out::event);
        store.appendMany(1);
        assertThat(store.room().length())
                .as("a redriven event does not block the room's retention")
                .isEqualTo(1);
        long used = store.shard.usedBytes();
        store.nack(redriven.getFirst(), NEVER, "again");
        store.ack(redriven.getLast());
        assertThat(store.shard.usedBytes()).isLessThan(used);
        assertThat(store.group().event(store.group().deadLetterAt(3))).isNotZero();
    }

    /**
     * Each acknowledgement checks which events the group protects. The time for this must not grow with the number of
     * kept events.
     */
    @Test
    @Timeout(20)
    void acking30000RedrivenEventsStaysFastAfterTheStreamWasTrimmed() {
        int count = 30_000;
        store.appendMany(count);
        store.create(new Config(0, 3, 0, 0, true, count, count));
        reject(count, "no");
        store.apply(new StreamOperation.Configure(
                SharedGroupFixture.ROOM,
                StreamOperation.Mode.UPDATE,
                new StreamOperation.Settings(1L, null, null, null)));
        store.appendMany(1);
        assertThat(store.room().length()).isEqualTo(1);
        redrive(ALL, 0, 0);
        store.pass(0);
        store.read("b", count);
        List.copyOf(store.out).forEach(store::ack);
        assertThat(store.pending()).isEmpty();
    }

    @Test
    void eventIsDeadLetteredWithItsFailureHistoryAfterItsLastAllowedDelivery() {
        store.appendMany(1);
        store.create(SharedGroupFixture.LEASED);
        long first = store.now;
        store.read("a", 1);
        store.nack(store.out.getFirst(), AT_ONCE, "no disk");
        store.read("b", 1);
        store.pass(1_000);
        store.read("a", 1);
        store.nack(store.out.getFirst(), AT_ONCE, "still none");
        assertThat(store.pending()).isEmpty();
        assertThat(store.dead()).isEqualTo("0 max_deliveries");
        long dead = store.group().deadLetterAt(0);
        assertThat(PendingStreamEntry.deliveries(dead)).isEqualTo(3);
        assertThat(PendingStreamEntry.firstDeliveredAt(dead)).isEqualTo(first);
        assertThat(PendingStreamEntry.deadLetteredAt(dead)).isEqualTo(store.now);
        assertThat(store.group().event(dead)).isNotZero();
        long failures = SharedConsumerGroup.failureHistory(dead);
        assertThat(errorOf(failures)).isEqualTo("still none");
        assertThat(DeliveryFailureHistory.attempts(failures)).isEqualTo(3);
        assertThat(DeliveryFailureHistory.cause(failures, 0)).isEqualTo(DeliveryFailureHistory.NACKED);
        assertThat(DeliveryFailureHistory.cause(failures, 1)).isEqualTo(DeliveryFailureHistory.LEASE_EXPIRED);
        assertThat(DeliveryFailureHistory.endedAt(failures, 0)).isEqualTo(first);
        assertThat(store.group().consumerByNumber(DeliveryFailureHistory.consumer(failures, 1)))
                .isSameAs(store.consumer("b"));
        assertThat(store.read("a", 1)).isEmpty();
    }

    @Test
    void loweringTheDeadLetterLimitEvictsExistingDeadLettersGraduallyNotAtOnce() {
        store.appendMany(6);
        store.create(new Config(1_000, 3, 0, 0, false, 100, 1_000));
        reject(5, "no");
        store.apply(new SharedGroupOperation.Configure(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, new Config(1_000, 3, 0, 0, false, 1, 1_000)));
        assertThat(store.group().deadLetterCount()).isEqualTo(5);
        reject(1, "no");
        assertThat(store.group().deadLetterCount()).isEqualTo(4);
    }

    private static String errorOf(long failures) {
        return new String(
                RawMemory.toArray(DeliveryFailureHistory.error(failures), DeliveryFailureHistory.errorLength(failures)),
                StandardCharsets.UTF_8);
    }

    @Test
    void failureHistoryKeepsLastEightAttempts() {
        store.appendMany(1);
        store.create(new Config(1_000, 12, 0, 0, false, 100, 1_000));
        for (int i = 1; i <= 12; i++) {
            store.read("a", 1);
            store.now += 10;
            store.nack(store.out.getFirst(), AT_ONCE, "x".repeat(i == 12 ? 3_000 : i));
        }
        long failures = SharedConsumerGroup.failureHistory(store.group().deadLetterAt(0));
        assertThat(DeliveryFailureHistory.attempts(failures)).isEqualTo(8);
        assertThat(DeliveryFailureHistory.endedAt(failures, 7)).isEqualTo(store.now);
        assertThat(DeliveryFailureHistory.endedAt(failures, 0)).isEqualTo(store.now - 70);
        assertThat(DeliveryFailureHistory.errorLength(failures)).isEqualTo(ErrorTextTruncator.BYTES_MAX);
    }

    @Test
    void oldestDeadLettersAreDroppedWhenTheDeadLetterLimitIsExceeded() {
        store.appendMany(5);
        store.create(new Config(1_000, 3, 0, 0, false, 3, 1_000));
        reject(5, "no");
        assertThat(store.dead()).isEqualTo("2 rejected, 3 rejected, 4 rejected");
        assertThat(store.group().counters().dropped()).isEqualTo(2);
        assertThat(store.group().counters().deadLettered()).isEqualTo(5);
    }

    @Test
    void groupWithoutDeadLetterStorageCountsRejectedEventsAsDropped() {
        store.appendMany(1);
        store.create(SharedGroupFixture.PLAIN);
        reject(1, "no");
        assertThat(store.dead()).isEmpty();
        assertThat(store.group().pendingCount()).isZero();
        assertThat(store.group().counters().dropped()).isEqualTo(1);
    }

    @Test
    void unackedEventTrimmedFromStreamIsDeadLetteredWithReasonExpired() {
        store.appendMany(3);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 2);
        store.trimTo(1);
        store.pass(1_000);
        assertThat(store.dead()).isEqualTo("0 expired, 1 expired");
        assertThat(store.group().event(store.group().deadLetterAt(0))).isZero();
        assertThat(store.read("b", 9)).isEqualTo("2");
        redrive(new Selection.Offsets(List.of(0L)), 0, 0);
        assertThat(store.outcome.itemError(0)).isEqualTo(ErrorCode.EVENT_NOT_FOUND);
    }

    @Test
    void deletedPendingEventIsDeadLetteredInsteadOfRedelivered() {
        store.appendMany(3);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 2);
        store.pass(1_000);
        store.removeEvent(1);
        assertThat(store.read("b", 9)).isEqualTo("1x2, 2");
        assertThat(store.dead()).isEqualTo("0 expired");
    }

    @Test
    void redriveResetsTheDeliveryCountButAcksOfEarlierDeliveriesStillFail() {
        store.appendMany(2);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 1);
        SharedGroupFixture.Out old = store.out.getFirst();
        store.nack(old, NEVER, "no");
        redrive(new Selection.Offsets(List.of(0L, 7L)), 0, 0);
        assertThat(store.outcome.number()).isEqualTo(1);
        assertThat(store.outcome.itemError(1)).isEqualTo(ErrorCode.EVENT_NOT_FOUND);
        assertThat(store.read("b", 1)).isEqualTo("0");
        assertThat(store.out.getFirst().deliveryNumber()).isGreaterThan(old.deliveryNumber());
        assertThat(store.ack(old).itemError(0)).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.pending()).isEqualTo("0 b x1");
        assertThat(store.dead()).isEmpty();
    }

    @Test
    void redriveRequeuesOnlyTheDeadLettersThatMatchItsFilter() {
        store.appendMany(200);
        store.create(new Config(1_000, 3, 0, 0, false, 1_000, 1_000));
        reject(100, "disk full");
        store.now += 5_000;
        reject(100, "bad input");
        redrive(new Selection.Matching(DeathReason.REJECTED.code(), Bytes.utf8("disk"), 0, 0), 0, 0);
        assertThat(store.pass(0)).isGreaterThan(0);
        assertThat(store.group().availableCount()).isEqualTo(100);
        assertThat(store.group().deadLetterCount()).isEqualTo(100);
        assertThat(job().isActive()).isFalse();
        assertThat(job().redriven()).isEqualTo(100);
        redrive(new Selection.Matching(0, Bytes.EMPTY, 0, store.now), 0, 0);
        store.pass(0);
        assertThat(store.group().deadLetterCount()).as("all died later").isEqualTo(100);
        redrive(new Selection.Matching(DeathReason.EXPIRED.code(), Bytes.EMPTY, 0, 0), 0, 0);
        store.pass(0);
        assertThat(store.group().deadLetterCount()).as("none expired").isEqualTo(100);
        redrive(ALL, 7, 0);
        store.pass(0);
        assertThat(store.group().deadLetterCount()).isEqualTo(93);
    }

    @Test
    void redriveRespectsItsRateLimit() {
        store.appendMany(100);
        store.create(new Config(0, 3, 0, 0, false, 1_000, 1_000));
        reject(100, "no");
        redrive(ALL, 0, 20);
        redrive(ALL, 0, 20);
        assertThat(store.outcome.rejection()).isEqualTo(ErrorCode.LIMIT_REACHED);
        store.pass(0);
        assertThat(store.group().availableCount()).isEqualTo(1);
        for (int i = 0; i < 20; i++) {
            store.pass(50);
        }
        assertThat(store.group().availableCount()).isEqualTo(21);
        store.pass(60_000);
        assertThat(store.group().availableCount())
                .as("a job does not catch up after a pause")
                .isBetween(40L, 42L);
        store.apply(new SharedGroupOperation.ControlRedrive(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, RedriveAction.CANCEL));
        assertThat(store.shard.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(job().isActive()).isFalse();
    }

    @Test
    void redrivePausesWhenHalfOfItsEventsAreDeadLetteredAgain() {
        store.appendMany(60);
        store.create(new Config(1_000, 3, 0, 0, false, 1_000, 1_000));
        reject(60, "no");
        redrive(ALL, 0, 10);
        int died = 0;
        while (!job().isPaused() && died < 60) {
            store.pass(100);
            store.read("a", 1);
            for (SharedGroupFixture.Out each : List.copyOf(store.out)) {
                store.nack(each, NEVER, "still");
                died++;
            }
        }
        assertThat(job().isPaused()).isTrue();
        assertThat(job().deadLetteredAgain()).isEqualTo(RedriveJob.HALT_FAILURES_MIN);
        long redriven = job().redriven();
        store.pass(60_000);
        assertThat(job().redriven()).isEqualTo(redriven);
        store.apply(new SharedGroupOperation.ControlRedrive(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, RedriveAction.RESUME));
        while (job().isActive()) {
            store.pass(1_000);
            while (!store.read("a", 9).isEmpty()) {
                List.copyOf(store.out).forEach(store::ack);
            }
        }
        assertThat(job().redriven()).isEqualTo(60);
        assertThat(job().succeeded()).isEqualTo(60 - died);
        assertThat(store.group().deadLetterCount())
                .as("an event that died again is not redriven twice")
                .isEqualTo(died);
    }

    @Test
    void deadLettersArePurgedByOffsetOrIncrementallyByFilter() {
        store.appendMany(10);
        store.create(SharedGroupFixture.LEASED);
        reject(10, "no");
        purge(new Selection.Offsets(List.of(3L, 3L)), 0);
        assertThat(store.outcome.number()).isEqualTo(1);
        purge(ALL, 0);
        assertThat(store.outcome.number()).isEqualTo(4);
        assertThat(store.outcome.itemNumber(0)).isEqualTo(5);
        purge(ALL, 5);
        assertThat(store.outcome.itemNumber(0)).isEqualTo(9);
        purge(ALL, 9);
        assertThat(store.outcome.itemNumber(0)).isEqualTo(-1);
        assertThat(store.dead()).isEmpty();
    }

    private void purge(Selection selection, long from) {
        store.apply(
                new SharedGroupOperation.Purge(SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, selection, from, 4));
    }
}
