package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.ExpireRule;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.RequestEffects;
import java.time.Clock;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which writes count as a change of their request. */
final class ShardAccessorEffectsTest {
    private static final Bytes ROOM = Bytes.utf8("room");

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
    private final DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
    private final DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
    private final ShardAccessor access = node.newAccessor();
    private final RequestEffects request = new RequestEffects();

    @AfterEach
    void close() {
        engine.close();
    }

    @Test
    void changeOutlastsTheSliceThatMadeIt() {
        access.bindEffects(request);
        write(set("a", 1));
        access.beginCommand();

        assertThat(access.hasChanged()).isFalse();
        assertThat(request.mayHaveChanged()).isTrue();
    }

    @Test
    void creatingARoomIsNoChangeButConfiguringItIs() {
        access.bindEffects(request);
        write(configure(Mode.EITHER, 10));
        assertThat(request.mayHaveChanged()).isFalse();

        write(configure(Mode.EITHER, 20));
        assertThat(request.mayHaveChanged()).isTrue();
    }

    @Test
    void expiryOfARoomIsNoChange() {
        access.rooms().setPermissions(ClientIdentity.OPEN.permissions());
        write(configure(Mode.CREATE, 10));
        write(new KvOperation.Expire(ROOM, access.now() + 1_000, ExpireRule.ALWAYS));
        access.now += 2_000;
        access.bindEffects(request);

        assertThat(write(configure(Mode.UPDATE, 20))).isEqualTo(ErrorCode.ROOM_NOT_FOUND);
        assertThat(request.mayHaveChanged()).isFalse();
    }

    @Test
    void evictionIsNoChange() {
        for (int i = 0; i < 100; i++) {
            write(set("key" + i, 10_000));
        }
        budget.change(engine.usedBytes(), EvictionPolicy.ALLKEYS_LRU);
        access.refreshClockAndBudget();
        access.bindEffects(request);

        access.admitEntry(100_000, /* sparedKey= */ 0, /* sparedLength= */ 0);

        assertThat(engine.keyCount(0)).isLessThan(100);
        assertThat(request.mayHaveChanged()).isFalse();
    }

    @Test
    void accessorThatMayBlockRecordsInTheRequestOfItsThread() {
        write(set("before", 1));
        assertThat(RequestEffects.NONE.mayHaveChanged()).isFalse();

        try (var _ = request.bindToThread()) {
            write(set("during", 1));
        }
        assertThat(request.mayHaveChanged()).isTrue();
        assertThat(RequestEffects.ofThread()).isSameAs(RequestEffects.NONE);
    }

    private static Operation set(String key, int length) {
        return new KvOperation.Set(
                Bytes.utf8(key), Bytes.of(new byte[length]), new Expiry.None(), new Condition.Always(), false);
    }

    private static Operation configure(Mode mode, long eventsMax) {
        return new StreamOperation.Configure(ROOM, mode, new Settings(eventsMax, null, null, null));
    }

    /** Returns the rejection; null for none. */
    private @Nullable ErrorCode write(Operation operation) {
        OperationBatch batch = new OperationBatch();
        batch.add(operation);
        return access.write(batch.operation(0), ShardAccessor.noSink()).rejection();
    }
}
