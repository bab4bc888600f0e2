package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.cluster.membership.LeadershipTransfer.Reason;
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
    void fullDiskForcesALeadershipTransferAtMostOncePerMinute() {
        assertThat(policy.nextAttempt(false, true, false)).isEqualTo(Reason.DISK_FULL);

        nanos.addAndGet(DiskHandoverPolicy.RETRY_NANOS);
        assertThat(policy.nextAttempt(false, true, false)).isEqualTo(Reason.DISK_RESERVE);

        nanos.addAndGet(DiskHandoverPolicy.FULL_RETRY_NANOS);
        assertThat(policy.nextAttempt(false, true, false)).isEqualTo(Reason.DISK_FULL);
    }
}
