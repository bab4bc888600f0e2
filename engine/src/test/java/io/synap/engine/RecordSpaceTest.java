package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Records compared with a map. {@link MixedDeterminismTest} covers replay and images. */
final class RecordSpaceTest {
    private final EngineFixture store = new EngineFixture();
    private final Shard shard = store.shardOf(RandomKeyOperations.shardKey());

    @Test
    void randomSystemRecordOperationsMatchReferenceMap() {
        SplittableRandom random = RandomTestSeed.random();
        RandomRecordOperations history = new RandomRecordOperations(random);
        Map<Bytes, SystemRecordState> model = new HashMap<>();
        try (store) {
            for (int i = 0; i < 20_000; i++) {
                List<SystemRecordState> all = List.copyOf(model.values());
                long version =
                        all.isEmpty() ? 7 : all.get(random.nextInt(all.size())).version();
                SystemRecordOperation operation = history.next(version);
                assertThat(EngineFixture.withEncoded(operation, OperationCodec::decode))
                        .isEqualTo(operation);
                OperationOutcome outcome = store.apply(shard, operation);
                switch (operation) {
                    case SystemRecordOperation.Put put -> check(put, outcome, model);
                    case SystemRecordOperation.Remove remove -> check(remove, outcome, model);
                }
                assertThat(shard.records().all()).containsExactlyInAnyOrderElementsOf(model.values());
            }
        }
    }

    private void check(SystemRecordOperation.Put put, OperationOutcome outcome, Map<Bytes, SystemRecordState> model) {
        if (!matches(put.expectedVersion(), model.get(put.name()))) {
            assertThat(outcome.rejection()).isEqualTo(ErrorCode.VERSION_MISMATCH);
        } else if (put.value().length() > SystemRecordOperation.VALUE_BYTES_MAX) {
            assertThat(outcome.rejection()).isEqualTo(ErrorCode.VALUE_TOO_LARGE);
        } else {
            assertThat(outcome.version()).isEqualTo(shard.sequence());
            model.put(put.name(), new SystemRecordState(put.name(), put.value(), shard.sequence()));
        }
    }

    private static void check(
            SystemRecordOperation.Remove remove, OperationOutcome outcome, Map<Bytes, SystemRecordState> model) {
        if (matches(remove.expectedVersion(), model.get(remove.name()))) {
            assertThat(outcome.rejection()).isNull();
            assertThat(outcome.applied()).isEqualTo(model.remove(remove.name()) != null);
        } else {
            assertThat(outcome.rejection()).isEqualTo(ErrorCode.VERSION_MISMATCH);
        }
    }

    private static boolean matches(long expected, @Nullable SystemRecordState present) {
        return expected == SystemRecordOperation.ANY_VERSION || expected == (present == null ? 0 : present.version());
    }

    @Test
    void internalMetadataRecordsSurviveKeyspaceFlushAndActiveExpiry() {
        try (store) {
            Bytes name = Bytes.utf8(RandomKeyOperations.shardKey());
            store.apply(shard, new SystemRecordOperation.Put(name, Bytes.utf8("secret"), 0));
            store.apply(shard, new KvOperation.Flush());
            store.now = Long.MAX_VALUE >> 1;
            store.apply(shard, new ShardControlOperation.ExpireDueItems(100));
            assertThat(shard.records().find(name.toArray())).isNotNull();
            assertThat(shard.keyCount()).isZero();
        }
    }
}
