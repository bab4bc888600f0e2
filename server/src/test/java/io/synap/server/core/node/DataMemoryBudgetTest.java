package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import org.junit.jupiter.api.Test;

final class DataMemoryBudgetTest {
    private static final long MIB = 1 << 20;

    @Test
    void bytesOverMaxmemoryCountAsOvercommittedOnlyIfNotBorrowedFromTheMemoryReserve() {
        DataMemoryBudget budget = new DataMemoryBudget(() -> 0, 800 * MIB, EvictionPolicy.NOEVICTION);
        assertThat(budget.overcommitted(0)).isZero();

        budget.recordOverdraft(90 * MIB);
        assertThat(budget.overcommitted(91 * MIB)).isEqualTo(MIB);

        budget.recordOverdraft(90 * MIB);
        assertThat(budget.overcommitted(180 * MIB))
                .as("the reserve is an eighth")
                .isEqualTo(80 * MIB);
    }
}
