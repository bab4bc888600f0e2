package io.synap.server.simulation.workload;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class LedgerTest {
    private final QueueLedger queue = new QueueLedger("jobs");
    private final EventLedger room = new EventLedger("orders");

    @Test
    void checkerAcceptsARedeliveryOnlyBeforeTheAcknowledgement() {
        queue.addPublish("a", succeeded());
        deliver("a", "1-1");
        queue.addAck(deliver("a", "1-2"), succeeded());
        queue.checkDrained();
        assertThatThrownBy(() -> deliver("a", "1-3")).hasMessageContaining("after its acknowledgement");
    }

    @Test
    void checkerRejectsAMissingMessageOnlyIfItsPublishWasConfirmed() {
        queue.addPublish("a", pending());
        queue.checkDrained();
        queue.addPublish("b", succeeded());
        assertThatThrownBy(queue::checkDrained).hasMessageContaining("b of jobs is lost");
    }

    @Test
    void checkerRejectsDuplicatedAndNeverPublishedMessages() {
        queue.addPublish("a", succeeded());
        assertThatThrownBy(() -> deliver("a", "2-1")).hasMessageContaining("stored twice");
        assertThatThrownBy(() -> deliver("b", "3-1")).hasMessageContaining("never published");
    }

    @Test
    void checkerRejectsAGapWhetherTheSkippedEventIsObservedBeforeOrAfterIt() {
        room.addWrite("a", pending());
        room.observeSuccession("early", 0, 2);
        assertThatThrownBy(() -> room.observe("writer", 1, "a")).hasMessageContaining("early has missed 1");
        assertThatThrownBy(() -> room.observeSuccession("late", 0, 2)).hasMessageContaining("late has missed 1");
    }

    @Test
    void checkerRejectsReplacedRepeatedAndStaleEvents() {
        room.addWrite("a", pending());
        room.addWrite("b", pending());
        room.observe("writer", 0, "a");
        assertThatThrownBy(() -> room.requireFresh("read", -1, room.latest())).hasMessageContaining("not reflected");
        assertThatThrownBy(() -> room.observe("reader", 0, "b")).hasMessageContaining("another event");
        assertThatThrownBy(() -> room.observe("reader", 1, "a")).hasMessageContaining("also at 0");
        assertThatThrownBy(() -> room.observeSuccession("reader", 0, 0)).hasMessageContaining("0 after 0");
    }

    private QueueLedger.Delivery deliver(String payload, String receipt) {
        QueueLedger.Delivery delivery = new QueueLedger.Delivery(payload, receipt);
        queue.addDelivery(delivery);
        return delivery;
    }

    private static Request succeeded() {
        Request request = pending();
        request.succeed("1", 2);
        return request;
    }

    private static Request pending() {
        return new Request("client", Command.of(Command.Retry.NEVER, "", "write", "", _ -> "OK"), 1);
    }
}
