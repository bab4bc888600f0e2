package io.synap.replication.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaftProposalPacerTest {
    private static final long MILLI = 1_000_000;

    private final RaftProposalPacer pace = new RaftProposalPacer();

    @Test
    void aSingleClientNeverWaits() {
        assertThat(pace.delay(500, 0)).isZero();
        pace.proposed(0);
        pace.committed(500, 0, MILLI);

        assertThat(pace.delay(100, MILLI)).isZero();
    }

    @Test
    void aSmallEntryWaitsForTheOneBeforeUnlessThatIsSlow() {
        pace.proposed(0);

        assertThat(pace.delay(100, MILLI)).isPositive();
        assertThat(pace.delay(100, RaftProposalPacer.SLOW_NANOS)).isZero();
    }

    @Test
    void aLargeEntryDoesNotWait() {
        pace.proposed(0);
        assertThat(pace.delay(RaftProposalPacer.LARGE_BYTES, 0)).isZero();
    }

    @Test
    void aReadBarrierDoesNotWaitForMoreReaders() {
        pace.proposed(0);
        pace.committed(WalRingBuffer.EMPTY_BYTES, WalRingBuffer.EMPTY_BYTES, MILLI);

        assertThat(pace.delay(WalRingBuffer.EMPTY_BYTES, MILLI)).isZero();
    }

    @Test
    void anEntryWaitsUntilTheClientsOfTheOneBeforeAreBack() {
        pace.proposed(0);
        pace.committed(300, 200, MILLI);

        assertThat(pace.delay(400, MILLI)).isPositive();
        assertThat(pace.delay(500, MILLI)).isZero();
    }

    @Test
    void anEntryWaitsForClientsAtMostAsLongAsTheOneBeforeTook() {
        pace.proposed(0);
        pace.committed(300, 200, MILLI);

        assertThat(pace.delay(200, 2 * MILLI - 1)).isPositive();
        assertThat(pace.delay(200, 2 * MILLI)).isZero();
    }

    @Test
    void aSlowEntryDoesNotProlongTheWaitForClients() {
        pace.proposed(0);
        pace.committed(300, 200, 900 * MILLI);

        assertThat(pace.delay(200, 900 * MILLI + RaftProposalPacer.LINGER_NANOS_MAX))
                .isZero();
    }
}
