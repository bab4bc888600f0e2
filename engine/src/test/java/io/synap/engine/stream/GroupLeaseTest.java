package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.StreamOperation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the consumer group features that Redis lacks: leases, retries, backoff and protection from retention. */
final class GroupLeaseTest {
    private static final Retry AT_ONCE = new Retry.AtOnce();

    private final SharedGroupFixture store = new SharedGroupFixture();

    @AfterEach
    void assertReplicasMatchAndClose() throws IOException {
        store.assertCopies();
        store.close();
    }

    @Test
    void expiredLeaseIsRedeliveredToAnotherConsumerAndTheLateAckIsRefused() {
        store.appendMany(2);
        store.create(SharedGroupFixture.LEASED);
        assertThat(store.read("a", 1)).isEqualTo("0");
        SharedGroupFixture.Out late = store.out.getFirst();
        assertThat(late.deadline()).isEqualTo(store.now + 1_000);
        assertThat(store.pass(999)).isZero();
        assertThat(store.pass(1)).isEqualTo(1);
        assertThat(store.pending()).isEqualTo("0 nobody x1");
        assertThat(store.read("b", 9)).as("returned events come first").isEqualTo("0x2, 1");
        SharedGroupFixture.Out current = store.out.getFirst();
        assertThat(store.ack(late).itemError(0)).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.outcome.applied()).isFalse();
        assertThat(store.ack(current).itemError(0)).isNull();
        assertThat(store.ack(current).itemError(0)).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.pass(1_000)).isEqualTo(1);
        assertThat(store.read("a", 9))
                .as("acknowledged events are not delivered again")
                .isEqualTo("1x2");
    }

    @Test
    void ackByEventIdSucceedsEvenAfterTheLeaseHasExpired() {
        store.appendMany(2);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 2);
        store.pass(1_000);
        store.read("b", 1);
        assertThat(store.ack(1, 2)).isEqualTo(2);
        assertThat(store.group().pendingCount()).isZero();
        assertThat(store.group().availableCount()).isZero();
    }

    @Test
    void noEventIsLostWhenAllLeasesExpireRepeatedly() {
        store.appendMany(30);
        store.create(new Config(1_000, 0, 0, 0, false, 0, 1_000));
        for (int round = 1; round <= 5; round++) {
            assertThat(store.read("a" + round % 3, 20)).hasSizeGreaterThan(20);
            store.pass(1_000);
        }
        List<Long> seen = new ArrayList<>();
        while (!store.read("survivor", 7).isEmpty()) {
            for (SharedGroupFixture.Out each : List.copyOf(store.out)) {
                seen.add(each.offset());
                store.ack(each);
            }
        }
        assertThat(seen).hasSize(30).doesNotHaveDuplicates();
        assertThat(store.group().pendingCount()).isZero();
    }

    @Test
    void nackedEventIsRedeliveredImmediatelyAndARepeatedNackFails() {
        store.appendMany(3);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 3);
        SharedGroupFixture.Out second = store.out.get(1);
        store.nack(second, AT_ONCE, "busy");
        assertThat(store.read("b", 9)).isEqualTo("1x2");
        assertThat(store.nack(second, AT_ONCE, "late").itemError(0)).isEqualTo(ErrorCode.LEASE_LOST);
    }

    @Test
    void nackWithDelayPostponesRedelivery() {
        store.appendMany(2);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 1);
        store.nack(store.out.getFirst(), new Retry.After(5_000), "");
        assertThat(store.pending()).isEqualTo("0 later x1");
        assertThat(store.read("a", 1)).isEqualTo("1");
        store.ack(2);
        store.pass(4_999);
        assertThat(store.read("a", 1)).isEmpty();
        store.pass(1);
        assertThat(store.read("a", 1)).isEqualTo("0x2");
    }

    @Test
    void returningAnEventUnprocessedDoesNotCountTowardMaxDeliveries() {
        store.appendMany(1);
        store.create(new Config(1_000, 2, 0, 0, false, 10, 1_000));
        for (int i = 0; i < 5; i++) {
            assertThat(store.read("a", 1)).isEqualTo("0");
            store.nack(store.out.getFirst(), new Retry.Released(), "");
        }
        store.read("a", 1);
        store.nack(store.out.getFirst(), AT_ONCE, "first failure");
        assertThat(store.read("a", 1)).isEqualTo("0x2");
        store.nack(store.out.getFirst(), AT_ONCE, "second failure");
        assertThat(store.group().deadLetterCount()).isEqualTo(1);
    }

    @Test
    void redeliveryBackoffDoublesAfterEachLeaseExpiryUpToTheMaximum() {
        store.appendMany(1);
        store.create(new Config(1_000, 0, 2_000, 5_000, false, 0, 1_000));
        for (long whole : new long[] {2_000, 4_000, 5_000, 5_000}) {
            store.read("a", 1);
            assertThat(store.out).hasSize(1);
            store.pass(1_000);
            long wait = PendingStreamEntry.deadline(store.group().pending(0)) - store.now;
            assertThat(wait).isBetween(whole / 2, whole);
            store.pass(wait);
        }
        store.read("a", 1);
        store.nack(store.out.getFirst(), new Retry.Backoff(), "");
        assertThat(store.pending()).isEqualTo("0 later x5");
    }

    @Test
    void extendingAnEventLeasePostponesItsExpiryButFailsOnceItHasExpired() {
        store.appendMany(1);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 1);
        SharedGroupFixture.Out delivery = store.out.getFirst();
        store.pass(900);
        store.extend(delivery, 0);
        assertThat(store.outcome.itemNumber(0)).isEqualTo(store.now + 1_000);
        store.pass(900);
        store.extend(delivery, 3_000);
        store.pass(2_999);
        assertThat(store.pending()).isEqualTo("0 a x1");
        store.pass(1);
        assertThat(store.pending()).isEqualTo("0 nobody x1");
        assertThat(store.extend(delivery, 10).itemError(0)).isEqualTo(ErrorCode.LEASE_LOST);
    }

    @Test
    void readCanOverrideLeaseDuration() {
        store.appendMany(1);
        store.create(SharedGroupFixture.PLAIN);
        store.apply(new SharedGroupOperation.Read(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, Bytes.utf8("a"), 1, Long.MAX_VALUE, false, 50, 10));
        store.pass(50);
        assertThat(store.read("b", 1)).isEqualTo("0x2");
        assertThat(store.shard.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void expiredLeasesAreRequeuedOldestFirstInBoundedBatches() {
        store.appendMany(25);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 25);
        store.now += 1_000;
        store.apply(new ShardControlOperation.ExpireDueItems(10));
        assertThat(store.outcome.number()).isEqualTo(10);
        assertThat(store.group().availableCount()).isEqualTo(10);
        assertThat(store.read("b", 25)).startsWith("0x2, 1x2").endsWith("9x2");
    }

    @Test
    void leaseExpiryWakesWaitingConsumers() {
        List<String> ready = new ArrayList<>();
        store.engine.setReadinessListener((shard, kind, name) -> ready.add(kind + " " + Bytes.of(name)));
        store.appendMany(1);
        store.create(SharedGroupFixture.LEASED);
        store.read("a", 1);
        ready.clear();
        store.pass(1_000);
        assertThat(ready).containsExactly(DataTypeStore.Kind.ROOM + " room");
    }

    @Test
    void blockedConsumersAreWokenWhenTheirGroupOrStreamIsDeleted() {
        store.appendMany(1);
        store.create(SharedGroupFixture.LEASED);
        List<String> ready = new ArrayList<>();
        store.engine.setReadinessListener((shard, kind, name) -> ready.add(kind + " " + Bytes.of(name)));
        store.apply(new SharedGroupOperation.Delete(SharedGroupFixture.ROOM, SharedGroupFixture.GROUP));
        assertThat(ready).containsExactly(DataTypeStore.Kind.ROOM + " room");
        store.apply(new StreamOperation.Delete(SharedGroupFixture.ROOM));
        assertThat(ready).containsExactly(DataTypeStore.Kind.ROOM + " room", DataTypeStore.Kind.ROOM + " room");
    }

    @Test
    void raisingPendingLimitWakesWaitingConsumers() {
        store.appendMany(2);
        store.create(Config.withoutLeases(1));
        store.read("a", 1);
        List<String> ready = new ArrayList<>();
        store.engine.setReadinessListener((shard, kind, name) -> ready.add(kind + " " + Bytes.of(name)));
        store.apply(new SharedGroupOperation.Configure(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, Config.withoutLeases(2)));
        assertThat(ready).containsExactly(DataTypeStore.Kind.ROOM + " room");
    }

    @Test
    void retentionDoesNotTrimUnackedEventsOfGroupWithTrimProtectionEnabled() {
        store.appendMany(6);
        store.create(new Config(0, 0, 0, 0, true, 0, 1_000));
        keep(2);
        assertThat(store.room().firstOffset()).isZero();
        store.read("a", 3);
        store.ack(1);
        assertThat(store.room().firstOffset()).isEqualTo(1);
        store.ack(3);
        assertThat(store.room().firstOffset()).isEqualTo(1);
        store.ack(2);
        assertThat(store.room().firstOffset()).isEqualTo(3);
        store.apply(new SharedGroupOperation.Delete(SharedGroupFixture.ROOM, SharedGroupFixture.GROUP));
        assertThat(store.room().firstOffset()).isEqualTo(4);
    }

    private void keep(long eventsMax) {
        store.apply(new StreamOperation.Configure(
                SharedGroupFixture.ROOM,
                StreamOperation.Mode.UPDATE,
                new StreamOperation.Settings(eventsMax, null, null, null)));
    }
}
