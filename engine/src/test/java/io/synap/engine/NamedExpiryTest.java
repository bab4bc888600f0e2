package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.ShardControlOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Expired keys are listed in the log, and listing them does not change the result. */
final class NamedExpiryTest {
    /** Collects expired key names up to a limit, as the server does for its write-ahead log. */
    private static final class Names implements OperationResultSink {
        private final int namesMax;
        private final List<Bytes> taken = new ArrayList<>();

        Names(int namesMax) {
            this.namesMax = namesMax;
        }

        @Override
        public void value(long entry) {
            taken.add(Bytes.of(EngineFixture.keyOf(entry)));
        }

        @Override
        public boolean isFull() {
            return taken.size() >= namesMax;
        }

        ShardControlOperation.ExpireDueItems logged(long itemsMax) {
            return new ShardControlOperation.ExpireDueItems(isFull() ? taken.size() : itemsMax, taken);
        }
    }

    @Test
    void activeExpiryDeletesOnlyAsManyKeysAsItCanListInItsLogRecord() {
        try (EngineFixture store = new EngineFixture()) {
            Shard shard = store.shardOf("{t}");
            for (int i = 0; i < 10; i++) {
                store.setExpiring("{t}" + i, "v", 10 + i);
            }
            store.now += 100;
            Names names = new Names(4);
            assertThat(advance(store, shard, 100, names).number()).isEqualTo(4);
            assertThat(names.taken.stream().map(Bytes::toString)).containsExactly("{t}0", "{t}1", "{t}2", "{t}3");
            assertThat(shard.keyCount()).isEqualTo(6);
            assertThat(advance(store, shard, 3, new Names(100)).number()).isEqualTo(3);
            assertThat(advance(store, shard, 100, new Names(3)).number()).isEqualTo(3);
            assertThat(shard.keyCount()).isZero();
        }
    }

    @Test
    void replayOfExpiryWithLoggedKeyNamesGivesTheSameState() {
        SplittableRandom random = RandomTestSeed.random();
        RandomKeyOperations history = new RandomKeyOperations(random, 500, 30_000);
        try (EngineFixture store = new EngineFixture();
                EngineFixture copy = new EngineFixture(new EngineOptions(7, LruLfuMode.NONE, 1 << 20))) {
            Shard shard = store.shardOf(RandomKeyOperations.shardKey());
            int named = 0;
            for (int i = 0; i < 30_000; i++) {
                Operation operation = history.next();
                store.now = history.now;
                Operation logged = operation;
                boolean applied;
                if (operation instanceof ShardControlOperation.ExpireDueItems advance) {
                    Names names = new Names(1 + random.nextInt(3));
                    applied = advance(store, shard, advance.itemsMax(), names).applied();
                    logged = names.logged(advance.itemsMax());
                    named += names.taken.size();
                } else {
                    applied = store.apply(shard, operation).applied();
                }
                if (applied) {
                    long time = history.now;
                    var _ = EngineFixture.withEncoded(logged, address -> {
                        copy.engine.replay(shard.index(), shard.sequence(), time, address);
                        return true;
                    });
                }
            }
            assertThat(named).isGreaterThan(500);
            assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(shard.digest());
        }
    }

    private static OperationOutcome advance(EngineFixture store, Shard shard, long itemsMax, OperationResultSink sink) {
        return EngineFixture.withEncoded(new ShardControlOperation.ExpireDueItems(itemsMax), address -> {
            shard.lock();
            try {
                shard.apply(address, store.now, store.outcome, sink);
                return store.outcome;
            } finally {
                shard.unlock();
            }
        });
    }
}
