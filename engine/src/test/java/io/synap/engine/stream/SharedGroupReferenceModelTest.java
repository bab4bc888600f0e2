package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Random histories of a group, compared with a simple model. */
final class SharedGroupReferenceModelTest {
    private static final List<Config> CONFIGS = List.of(
            SharedGroupFixture.PLAIN,
            SharedGroupFixture.LEASED,
            new Config(500, 4, 200, 3_000, false, 5, 20),
            new Config(2_000, 0, 0, 0, true, 50, 8));

    private SplittableRandom random = new SplittableRandom(0);
    private SharedGroupFixture store = new SharedGroupFixture();
    private SharedGroupReferenceModel model = new SharedGroupReferenceModel(SharedGroupFixture.PLAIN);
    /** Receipts of old and current deliveries. */
    private final List<SharedGroupFixture.Out> receipts = new ArrayList<>();

    @Test
    void randomConsumerGroupOperationsMatchReferenceModel() throws IOException {
        random = RandomTestSeed.random();
        store.close();
        for (Config config : CONFIGS) {
            for (int round = 0; round < Integer.getInteger("synap.rounds", TestEffort.of(1, 2)); round++) {
                begin(config);
                for (int i = 0; i < TestEffort.of(1_000, 2_000); i++) {
                    step();
                    assertThat(store.pending()).isEqualTo(model.pendingText());
                    assertThat(store.dead()).isEqualTo(model.deadText());
                }
                drain();
                store.assertCopies();
                store.close();
            }
        }
    }

    private void begin(Config config) {
        store = new SharedGroupFixture(random.nextLong());
        model = new SharedGroupReferenceModel(config);
        receipts.clear();
        store.create(config);
    }

    private String consumer() {
        return "c" + random.nextInt(4);
    }

    private long offset() {
        return model.next == 0 ? 0 : Math.max(0, model.next - 1 - random.nextInt(40));
    }

    private void step() {
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> append();
            case 3, 4, 5 -> read();
            case 6, 7 -> ack();
            case 8 -> ackById();
            case 9 -> nack();
            case 10 -> reread();
            case 11 -> claim();
            case 12 -> pass();
            case 13 -> remove();
            case 14 -> redrive();
            default -> rarely();
        }
        var _ = store.shard.reclaimMemory();
    }

    private void append() {
        int count = 1 + random.nextInt(4);
        store.appendMany(count);
        for (int i = 0; i < count; i++) {
            model.append();
        }
    }

    private void read() {
        String consumer = consumer();
        int count = 1 + random.nextInt(6);
        String expected = model.read(consumer, count, store.now);
        assertThat(store.read(consumer, count)).isEqualTo(Objects.requireNonNullElse(expected, ""));
        assertThat(store.outcome.rejection()).isEqualTo(expected == null ? ErrorCode.LIMIT_REACHED : null);
        if (expected == null) {
            assertThat(store.outcome.number())
                    .as("the pending events of a full group")
                    .isPositive();
        } else {
            assertThat(store.outcome.number()).isEqualTo(store.out.size());
        }
        receipts.addAll(store.out);
    }

    private void ack() {
        if (receipts.isEmpty()) {
            return;
        }
        SharedGroupFixture.Out receipt =
                receipts.get(receipts.size() - 1 - random.nextInt(Math.min(20, receipts.size())));
        boolean holds = model.holds(receipt.offset(), receipt.deliveryNumber());
        store.ack(receipt);
        assertThat(store.outcome.itemError(0)).isEqualTo(holds ? null : ErrorCode.LEASE_LOST);
        assertThat(store.outcome.applied()).isEqualTo(holds);
        if (holds) {
            model.done(receipt.offset());
        }
    }

    private void ackById() {
        long offset = offset();
        boolean isPending = model.pending.containsKey(offset);
        assertThat(store.ack(offset + 1)).isEqualTo(isPending ? 1 : 0);
        if (isPending) {
            model.done(offset);
        }
    }

    private void nack() {
        long offset = offset();
        boolean holds = model.holds(offset, 0);
        int kind = random.nextInt(5);
        long delay = random.nextInt(1_500);
        Retry retry = switch (kind) {
            case 0 -> new Retry.AtOnce();
            case 1 -> new Retry.After(delay);
            case 2 -> new Retry.Backoff();
            case 3 -> new Retry.Released();
            default -> new Retry.Never();
        };
        store.apply(new SharedGroupOperation.Nack(
                SharedGroupFixture.ROOM,
                SharedGroupFixture.GROUP,
                retry,
                Bytes.utf8("e".repeat(random.nextInt(30))),
                List.of(new Target.Delivery(offset, 0))));
        assertThat(store.outcome.applied()).isEqualTo(holds);
        if (holds && kind == 3) {
            model.release(offset);
        } else if (holds) {
            model.fail(offset, kind == 0 ? 0 : kind == 1 ? delay : kind == 2 ? -1 : -2, store.now);
        }
    }

    private void reread() {
        String consumer = consumer();
        long after = offset();
        assertThat(store.reread(consumer, after + 1)).isEqualTo(model.reread(consumer, after, store.now));
        receipts.addAll(store.out.stream().filter(SharedGroupFixture.Out::event).toList());
    }

    private void claim() {
        String consumer = consumer();
        long offset = offset();
        long idle = random.nextInt(3) * 400L;
        boolean force = random.nextBoolean();
        store.apply(new SharedGroupOperation.Claim(
                SharedGroupFixture.ROOM,
                SharedGroupFixture.GROUP,
                Bytes.utf8(consumer),
                idle,
                -1,
                -1,
                force,
                false,
                0,
                0,
                10,
                List.of(new Target.Id(offset + 1, 0))));
        assertThat(store.got()).isEqualTo(model.claim(consumer, offset, idle, force, store.now));
        receipts.addAll(store.out);
    }

    private void pass() {
        // In one step, so that due events are processed at the same time in the store and in the model.
        store.pass(random.nextInt(900));
        model.pass(store.now);
    }

    private void remove() {
        long offset = offset();
        if (random.nextInt(3) == 0 && model.living.remove(offset)) {
            store.removeEvent(offset + 1);
        } else if (random.nextInt(20) == 0) {
            store.trimTo(30);
            while (model.living.size() > 30) {
                model.living.pollFirst();
            }
        }
    }

    private void redrive() {
        long offset = offset();
        store.apply(new SharedGroupOperation.Redrive(
                SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, new Selection.Offsets(List.of(offset)), 0, 0));
        assertThat(store.outcome.number()).isEqualTo(model.redrive(offset) ? 1 : 0);
    }

    private void rarely() {
        if (random.nextInt(4) == 0) {
            String consumer = consumer();
            boolean known = model.consumers.contains(consumer);
            store.apply(new SharedGroupOperation.DeleteConsumer(
                    SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, Bytes.utf8(consumer), true, 1_000));
            assertThat(store.outcome.rejection()).isEqualTo(known ? null : ErrorCode.CONSUMER_NOT_FOUND);
            model.release(consumer);
        } else if (random.nextInt(4) == 0) {
            long offset = offset();
            store.apply(new SharedGroupOperation.SetPosition(
                    SharedGroupFixture.ROOM, SharedGroupFixture.GROUP, new Start.At(offset), -1));
            model.goTo(offset);
        }
    }

    /**
     * Consumes the remaining events. Afterwards each event is acknowledged, dead-lettered, or was removed from the room
     * before its ack.
     */
    private void drain() {
        while (true) {
            store.pass(5_000);
            model.pass(store.now);
            // A read is refused while the group is full of events that wait for their retry.
            String got = Objects.requireNonNullElse(model.read("last", 1_000, store.now), "");
            assertThat(store.read("last", 1_000)).isEqualTo(got);
            if (got.isEmpty() && model.pending.isEmpty()) {
                break;
            }
            for (long offset : new TreeSet<>(model.pending.keySet())) {
                assertThat(store.ack(offset + 1)).isEqualTo(1);
                model.done(offset);
            }
        }
        assertThat(store.group().pendingCount()).isZero();
        assertThat(model.living)
                .allMatch(offset -> model.finished.contains(offset) || model.skipped.contains(offset), "was done");
    }
}
