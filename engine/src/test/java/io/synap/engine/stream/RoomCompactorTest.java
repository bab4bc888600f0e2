package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compaction of the events that a room had before it was enabled. */
final class RoomCompactorTest {
    private static final Settings COMPACTED = new Settings(null, null, null, true);

    private final RoomEngineFixture store = new RoomEngineFixture();

    @BeforeEach
    void fill() {
        store.add("r", "*", "data", "keyless");
        store.add("r", "*", "key", "rare");
        for (int i = 2; i < 2_000; i++) {
            store.add("r", "*", "key", "k" + i % 2);
        }
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void compactExisting() {
        store.apply(new StreamOperation.Configure(RoomEngineFixture.name("r"), Mode.UPDATE, COMPACTED, true));
    }

    @Test
    void compactionRunsInBoundedStepsAndContinuesFromASnapshot() throws IOException {
        compactExisting();
        assertThat(store.advance(100)).isEqualTo(100);
        assertThat(store.room("r").length()).isGreaterThan(1_800);
        try (RoomEngineFixture restored = new RoomEngineFixture(7)) {
            restored.restore(store.image().toByteArray(), store.shard.sequence(), store.now);
            store.log.clear();
            store.add("r", "*", "key", "rare");
            store.advance(10_000);
            restored.replay(store.log);

            assertThat(store.offsets("r"))
                    .containsExactly(0L, 1_998L, 1_999L, 2_000L)
                    .isEqualTo(restored.offsets("r"));
            assertThat(restored.shard.streams().usedBytes())
                    .isEqualTo(store.shard.streams().usedBytes());
        }
        assertThat(store.advance(1)).isZero();
    }

    @Test
    void operationOfAnEarlierReleaseSparesExistingEventsUntilTheirCompactionIsRequested() {
        store.configure("r", Mode.UPDATE, COMPACTED);
        store.add("r", "*", "key", "k0");
        store.advance(10_000);
        assertThat(store.room("r").length()).isEqualTo(2_001);

        compactExisting();
        store.advance(10_000);
        assertThat(store.offsets("r")).containsExactly(0L, 1L, 1_999L, 2_000L);
    }

    @Test
    void sizeLimitCountsOnlyTheEventsThatCompactionKeeps() {
        compactExisting();
        store.configure("r", Mode.UPDATE, new Settings(3L, null, null, null));
        store.advance(10_000);
        assertThat(store.offsets("r")).containsExactly(1L, 1_998L, 1_999L);
    }

    @Test
    void compactionEndsWhenItIsDisabledOrItsEventsAreTrimmed() {
        compactExisting();
        store.configure("r", Mode.UPDATE, new Settings(null, null, null, false));
        assertThat(store.advance(10_000)).isZero();

        compactExisting();
        store.trim("r", Trim.By.LENGTH, 0);
        assertThat(store.advance(10_000)).isOne();
    }
}
