package io.synap.replication.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A hold on segment 7, with a limit of 100 bytes on a disk with 1,000 spare bytes. */
final class WalRetentionHoldsTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final WalRetentionHolds holds = new WalRetentionHolds(100);

    WalRetentionHoldsTest() {
        holds.setSpareDiskBytes(() -> 1_000);
        holds.hold("replica", 7);
    }

    private boolean isHeldAt(long logBytes) {
        return holds.firstNeededSegment(_ -> logBytes) == 7;
    }

    @Test
    void extendedHoldEndsWhenItsLogExceedsTheSpareDiskSpace() {
        holds.extend("replica", HOUR);

        assertThat(isHeldAt(1_000)).isTrue();
        assertThat(isHeldAt(1_001)).isFalse();
        assertThat(holds.isExtended("replica")).isFalse();
    }

    @Test
    void holdOfADeadReplicaHasTheOrdinaryLimitOnceItsExtensionHasExpired() {
        holds.extend("replica", HOUR);
        holds.extend("replica", Duration.ZERO);

        assertThat(isHeldAt(100)).isTrue();
        assertThat(isHeldAt(101)).isFalse();
    }

    @Test
    void renewalDoesNotShortenAnExtension() {
        holds.extendAtLeast("replica", HOUR);
        holds.extendAtLeast("replica", Duration.ZERO);

        assertThat(isHeldAt(101)).isTrue();
    }

    @Test
    void nameWithoutAHoldIsNotExtended() {
        holds.extend("other", HOUR);

        assertThat(holds.isExtended("other")).isFalse();
    }
}
