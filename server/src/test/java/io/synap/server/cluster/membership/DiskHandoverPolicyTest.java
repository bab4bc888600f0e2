package io.synap.server.cluster.membership;

import static io.synap.server.cluster.membership.DiskHandoverPolicy.SUCCESSOR_BYTES_MIN;
import static io.synap.server.cluster.membership.DiskHandoverPolicy.hasSpaceToLead;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.cluster.membership.LeadershipTransfer.Reason;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DiskHandoverPolicyTest {
    private final AtomicLong nanos = new AtomicLong(-5);
    private final DiskHandoverPolicy policy = new DiskHandoverPolicy(nanos::get);

    @Test
    void leadershipTransferIsRetriedAfterBackoff() {
        assertThat(policy.nextAttempt(false, false, false)).isNull();
        assertThat(policy.nextAttempt(true, false, true)).isEqualTo(Reason.SLOW_DISK);
        assertThat(policy.nextAttempt(true, false, true)).isNull();

        nanos.addAndGet(DiskHandoverPolicy.RETRY_NANOS);
        assertThat(policy.nextAttempt(false, false, true)).isEqualTo(Reason.DISK_RESERVE);
    }

    @Test
    void fullDiskTakesPrecedenceOverTheOtherReasons() {
        assertThat(policy.nextAttempt(true, true, true)).isEqualTo(Reason.DISK_FULL);

        nanos.addAndGet(DiskHandoverPolicy.RETRY_NANOS);
        assertThat(policy.nextAttempt(false, true, false)).isEqualTo(Reason.DISK_FULL);
    }

    @Test
    void successorNeedsAMarginAndSpaceForTheRefusedWrite() {
        OptionalLong margin = OptionalLong.of(SUCCESSOR_BYTES_MIN);

        assertThat(hasSpaceToLead(Reason.DISK_FULL, margin, true, 0)).isTrue();
        assertThat(hasSpaceToLead(Reason.DISK_FULL, margin, false, 1)).isFalse();
        assertThat(hasSpaceToLead(Reason.SLOW_DISK, OptionalLong.of(SUCCESSOR_BYTES_MIN - 1), false, 0))
                .isFalse();
    }

    @Test
    void earlierVersionReplacesAFullLeaderOnlyIfItIsAboveItsReserve() {
        assertThat(hasSpaceToLead(Reason.DISK_FULL, OptionalLong.empty(), false, 0))
                .isTrue();
        assertThat(hasSpaceToLead(Reason.DISK_FULL, OptionalLong.empty(), true, 0))
                .isFalse();
        assertThat(hasSpaceToLead(Reason.SLOW_DISK, OptionalLong.empty(), true, 0))
                .isTrue();
    }
}
