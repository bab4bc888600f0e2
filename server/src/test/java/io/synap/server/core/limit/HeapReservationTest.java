package io.synap.server.core.limit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import org.junit.jupiter.api.Test;

final class HeapReservationTest {
    private final RequestHeapBudget budget = new RequestHeapBudget(8_000, 0);
    private final HeapReservation reservation = new HeapReservation(budget);

    @Test
    void resizeUpdatesBudgetAndReleaseIsIdempotent() {
        reservation.resize(900);
        reservation.resize(300);
        assertThat(budget.reservedBytes()).isEqualTo(300);
        reservation.release();
        reservation.release();
        assertThat(budget.reservedBytes()).isZero();
    }

    @Test
    void failedAttemptToGrowAReservationLeavesItsSizeUnchanged() {
        reservation.resize(500);
        assertThatThrownBy(() -> reservation.resize(8_001)).isInstanceOf(SynapException.class);
        assertThat(reservation.bytes()).isEqualTo(500);
        assertThat(budget.reservedBytes()).isEqualTo(500);
    }
}
