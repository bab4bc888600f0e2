package io.synap.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class IdempotencySessionTableTest {
    private static final int IDS = 30;

    @Test
    void sessionsAreFoundAfterCollidingOnesWereRemoved() {
        SplittableRandom random = RandomTestSeed.random();
        try (PagePool pool = new PagePool()) {
            SlabAllocator slab = new SlabAllocator(pool);
            for (int round = 0; round < 20; round++) {
                IdempotencySessionTable table = new IdempotencySessionTable(random.nextLong());
                Map<Integer, IdempotencySession> model = new HashMap<>();
                for (int step = 0; step < 200; step++) {
                    int id = random.nextInt(IDS);
                    IdempotencySession removed = model.remove(id);
                    if (removed == null) {
                        IdempotencySession added = new IdempotencySession(1, id, slab, new UndoJournal());
                        model.put(id, added);
                        table.add(added);
                    } else {
                        table.remove(removed);
                    }
                    for (int each = 0; each < IDS; each++) {
                        assertThat(table.find(1, each)).isSameAs(model.get(each));
                    }
                    assertThat(table.size()).isEqualTo(model.size());
                }
            }
        }
    }
}
