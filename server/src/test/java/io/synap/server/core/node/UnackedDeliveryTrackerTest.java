package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.value.NativeByteString;
import java.util.Objects;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class UnackedDeliveryTrackerTest {
    private static final ConnectedConsumer CONSUMER = new ConnectedConsumer(Bytes.utf8("c"), 0, 10);

    /** If each removal checked the other messages, this would take many minutes. */
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void removingADeliveryDoesNotScanTheOtherDeliveries() {
        int messages = 300_000;
        UnackedDeliveryTracker.Holder holder =
                new UnackedDeliveryTracker().open(new byte[] {'q'}, CONSUMER, Runnable::run, () -> {}, _ -> {});
        for (int id = 1; id <= messages; id++) {
            holder.add(id, 1);
        }
        for (int id = 1; id < messages; id++) {
            holder.removeExpired(new UnackedDeliveryTracker.Delivery(id, 1));
        }
        assertThat(holder.close()).containsExactly(new UnackedDeliveryTracker.Delivery(messages, 1));
    }

    /** Order matters because the messages are requeued in batches, and other consumers receive in between. */
    @Test
    void closeReturnsUnackedDeliveriesInIdOrder() {
        UnackedDeliveryTracker.Holder holder =
                new UnackedDeliveryTracker().open(new byte[] {'q'}, CONSUMER, Runnable::run, () -> {}, _ -> {});
        for (int id = 1; id <= 1_000; id++) {
            holder.add(id, 1);
        }
        assertThat(holder.close())
                .extracting(UnackedDeliveryTracker.Delivery::id)
                .hasSize(1_000)
                .isSorted();
    }

    /** The closing subscription holds many messages, so that redeliveries overlap with its close. */
    @RepeatedTest(5)
    void closeDuringRedeliveryLeaksNoSlotOfTheNextSubscription() throws InterruptedException {
        int messages = 50_000;
        UnackedDeliveryTracker tracker = new UnackedDeliveryTracker();
        UnackedDeliveryTracker.Holder closing =
                tracker.open(new byte[] {'q'}, CONSUMER, Runnable::run, () -> {}, _ -> {});
        UnackedDeliveryTracker.Holder next = tracker.open(new byte[] {'q'}, CONSUMER, Runnable::run, () -> {}, _ -> {});
        for (int id = 1; id <= messages; id++) {
            closing.add(id, 1);
        }

        Thread closer = Thread.ofPlatform().start(closing::close);
        for (int id = 1; id <= messages && closer.isAlive(); id++) {
            next.add(id, 2);
        }
        closer.join();

        next.all().forEach(next::removeExpired);
        assertThat(next.count()).isZero();
    }

    @Test
    void redeliveredMessageStaysUnackedWhenNackOfItsFirstDeliveryIsProcessedLate() {
        UnackedDeliveryTracker tracker = new UnackedDeliveryTracker();
        NativeByteString name = new NativeByteString().set("q");
        UnackedDeliveryTracker.Holder first = tracker.open(name.toArray(), CONSUMER, Runnable::run, () -> {}, _ -> {});
        UnackedDeliveryTracker.Holder second = tracker.open(name.toArray(), CONSUMER, Runnable::run, () -> {}, _ -> {});
        first.add(1, 1);
        first.add(2, 1);

        UnackedDeliveryTracker.Checkpoint earlier =
                Objects.requireNonNull(tracker.checkpoint(name.address(), name.length()));
        second.add(1, 2);
        earlier.removeSettled(new long[] {1, 2});

        assertThat(first.close()).isEmpty();
        assertThat(second.close()).containsExactly(new UnackedDeliveryTracker.Delivery(1, 2));
    }
}
