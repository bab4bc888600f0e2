package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.testoutput.TestEffort;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Random histories of a queue, compared with a simple model. */
final class QueueModelTest {
    @Test
    void randomQueueOperationsMatchReferenceModel() {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(3, 12); round++) {
            try (QueueEngineFixture store = new QueueEngineFixture(random.nextLong())) {
                if (round % 3 != 0) {
                    store.shard.queues().setPackedDepthMin(round % 3 - 1);
                }
                runHistory("round " + round, store, new RandomQueueOperations(random, false));
            }
        }
    }

    private static void runHistory(String name, QueueEngineFixture store, RandomQueueOperations history) {
        QueueReferenceModel model = new QueueReferenceModel();
        EventRecorder listener = new EventRecorder();
        store.engine.setQueueListener(listener);
        for (int i = 0; i < 4_000; i++) {
            Operation operation = history.next();
            String context = name + "." + i + ": " + operation.getClass().getSimpleName();
            boolean hadReady = model.hasReady();
            store.ready.clear();
            listener.events.clear();
            model.apply(operation, history.now);
            store.now = history.now;
            List<QueueEngineFixture.Received> received = new ArrayList<>();
            OperationOutcome outcome = store.apply(operation, received);
            history.received(received);
            assertThat(outcome.rejection()).as(context).isEqualTo(model.rejection);
            assertThat(received).as(context).isEqualTo(model.received);
            assertItems(context, outcome, model);
            assertThat(outcome.applied()).as(context).isEqualTo(model.applied);
            assertThat(outcome.number()).as(context).isEqualTo(model.number);
            assertThat(listener.events).as(context).isEqualTo(model.events);
            assertThat(store.shard.sequence()).as(context).isEqualTo(model.sequence);
            assertThat(store.shard.nextDeadline()).as(context).isEqualTo(model.nextDeadline());
            boolean hasReady = model.hasReady();
            assertThat(store.shard.queues().hasReady(QueueEngineFixture.name().toArray()))
                    .as(context)
                    .isEqualTo(hasReady);
            if (!hadReady && hasReady) {
                assertThat(store.ready).as(context + " wakes a receiver").isNotEmpty();
            }
            if (model.exists && i % 5 == 0) {
                assertSame(context, store.queue(), model);
                assertSameOutcomesAndKeys(context, store.queue(), model, i / 5);
                assertOneInFlightPerKey(context, model);
            }
            if (i % 7 == 0) {
                store.shard.reclaimMemory();
            }
        }
    }

    /** Records the events in the words of {@link QueueReferenceModel#events}. */
    private static final class EventRecorder implements QueueListener {
        final List<String> events = new ArrayList<>();

        @Override
        public void ended(int shard, Queue queue, long block) {
            events.add("ended " + QueueMessageDescription.of(block));
        }

        @Override
        public void leaseCancelled(int shard, Queue queue, long messageId) {
            events.add("lease cancelled " + messageId);
        }

        @Override
        public void emptied(int shard, Queue queue) {
            events.add("emptied");
        }
    }

    /** Compares all outcomes, and the lookups of a tenth of the keys. */
    private static void assertSameOutcomesAndKeys(String context, Queue queue, QueueReferenceModel model, int round) {
        List<QueueMessageDescription> outcomes = new ArrayList<>();
        long cursor = 0;
        do {
            cursor = queue.scanOutcomes(cursor, 4, outcome -> outcomes.add(QueueMessageDescription.of(outcome)));
        } while (cursor != 0);
        assertThat(outcomes)
                .as(context)
                .isEqualTo(model.outcomes.all.stream()
                        .map(QueueMessageDescription::of)
                        .toList());
        try (Arena arena = Arena.ofConfined()) {
            for (int number = round % 10; number < RandomQueueOperations.MESSAGE_KEYS; number += 10) {
                String key = RandomQueueOperations.messageKey(number);
                long found = queue.findByKey(arena.allocateFrom(key).address(), key.length());
                ReferenceModelMessage expected = model.findByKey(Bytes.utf8(key));
                assertThat(found == 0 ? null : QueueMessageDescription.of(found))
                        .as(context + ", key " + key)
                        .isEqualTo(expected == null ? null : QueueMessageDescription.of(expected));
            }
        }
    }

    private static void assertItems(String context, OperationOutcome outcome, QueueReferenceModel model) {
        assertThat(outcome.count()).as(context).isEqualTo(model.errors.size());
        for (int item = 0; item < outcome.count(); item++) {
            assertThat(outcome.itemError(item)).as(context).isEqualTo(model.errors.get(item));
            assertThat(outcome.itemNumber(item)).as(context).isEqualTo(model.numbers.get(item));
        }
    }

    private static void assertSame(String context, Queue queue, QueueReferenceModel model) {
        Map<QueueMessageState, Long> counts = new HashMap<>();
        Set<String> consumers = new HashSet<>();
        for (ReferenceModelMessage item : model.live.values()) {
            long message = queue.findIncludingCancelled(item.id);
            assertThat(message).as(context + ", message " + item.id).isNotZero();
            assertThat(QueueMessageDescription.of(message)).as(context).isEqualTo(QueueMessageDescription.of(item));
            assertThat(QueueMessageBlock.deliveryCount(message)).as(context).isEqualTo(item.count);
            assertThat(queue.isAtFairnessLimit(message)).as(context).isEqualTo(model.isAtFairnessLimit(item));
            long staged = queue.stagedResultOf(message);
            assertThat(Bytes.utf8(staged == 0 ? "" : QueueEngineFixture.payload(staged)))
                    .as(context)
                    .isEqualTo(item.leased() && !item.isCancelledLease ? item.stagedResult : Bytes.EMPTY);
            counts.merge(item.state, 1L, Long::sum);
            if (item.leased()) {
                consumers.add(item.consumer);
            }
        }
        for (QueueMessageState state : QueueMessageState.values()) {
            long expected = state == QueueMessageState.DEAD ? model.letters.size() : counts.getOrDefault(state, 0L);
            assertThat(queue.count(state)).as(context + ", " + state).isEqualTo(expected);
        }
        for (int priority = 0; priority < 10; priority++) {
            int each = priority;
            assertThat(queue.readyCount(priority))
                    .as(context)
                    .isEqualTo(model.live.values().stream()
                            .filter(item -> item.priority == each && item.state == QueueMessageState.READY)
                            .count());
        }
        assertThat(queue.oldestReadyMillis()).as(context).isEqualTo(model.oldestReadyMillis());
        assertThat(queue.depth()).as(context).isEqualTo(model.live.size());
        assertThat(queue.bytes()).as(context).isEqualTo(model.bytes());
        assertThat(queue.consumersInFlight()).as(context).isEqualTo(consumers.size());
        assertThat(letters(queue))
                .as(context)
                .isEqualTo(model.letters.values().stream()
                        .map(item -> item.id + " " + item.reason)
                        .toList());
    }

    private static List<String> letters(Queue queue) {
        List<String> letters = new ArrayList<>();
        long cursor = 0;
        do {
            cursor = queue.scanDeadLetters(
                    cursor,
                    4,
                    letter -> letters.add(
                            QueueMessageBlock.id(letter) + " " + QueueMessageBlock.deadLetterReason(letter)));
        } while (cursor != 0);
        return letters;
    }

    private static void assertOneInFlightPerKey(String context, QueueReferenceModel model) {
        Set<String> leased = new HashSet<>();
        for (ReferenceModelMessage item : model.live.values()) {
            String key = item.message.orderingKey().toString();
            if (item.leased() && !key.isEmpty()) {
                assertThat(leased.add(key)).as(context + ", key " + key).isTrue();
            }
        }
    }

    @Test
    void everyMessageIsAckedExactlyOnceDespiteRandomNacksAndRedeliveries() {
        SplittableRandom random = RandomTestSeed.random();
        try (QueueEngineFixture store = new QueueEngineFixture(random.nextLong())) {
            store.configure(QueueSetting.MAX_DELIVERIES, 60_000);
            Set<String> acknowledged = new HashSet<>();
            Map<Long, QueueEngineFixture.Received> inFlight = new HashMap<>();
            int published = 0;
            while (acknowledged.size() < 5_000) {
                store.now += random.nextInt(400);
                for (int i = random.nextInt(20); i > 0 && published < 5_000; i--) {
                    store.publish(new MessageBuilder("m" + published++)
                            .priority(random.nextInt(10))
                            .key(random.nextInt(3) == 0 ? "k" + random.nextInt(50) : "")
                            .delay(random.nextInt(5) == 0 ? 100 : 0)
                            .build());
                }
                for (QueueEngineFixture.Received each : store.receive("c" + random.nextInt(5), random.nextInt(1, 30))) {
                    QueueEngineFixture.Received before = inFlight.put(each.id(), each);
                    assertThat(each.delivery()).isEqualTo(before == null ? 1 : before.delivery() + 1);
                    assertThat(acknowledged.contains(each.payload()))
                            .as(each.payload())
                            .isFalse();
                }
                for (QueueEngineFixture.Received each : List.copyOf(inFlight.values())) {
                    int what = random.nextInt(10);
                    if (what < 5 && store.ack(each.receipt()) == null) {
                        assertThat(acknowledged.add(each.payload())).isTrue();
                        inFlight.remove(each.id());
                    } else if (what == 5) {
                        store.nack(each.receipt(), random.nextInt(2) * 50L, "");
                    }
                }
            }
            assertThat(store.queue().depth()).isZero();
            assertThat(store.queue().counter(QueueCounter.ACKED)).isEqualTo(5_000);
        }
    }
}
