package io.synap.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AckedWriteVerifierTest {
    private static final long SECOND = 1_000_000_000L;

    private final SoakFindings findings = new SoakFindings(_ -> {});
    private final AckedWriteVerifier writeVerifier =
            new AckedWriteVerifier("keys", 7, AckedWriteVerifier.LossExemption.NONE, findings);

    @Test
    void readBackDetectsLostAcknowledgedWrites() throws Exception {
        Set<String> store = new HashSet<>();
        WriteReadBackLoad ring =
                new WriteReadBackLoad(writeVerifier, 5, (_, value) -> store.remove(value), (number, value) -> {
                    if (number != 3 && number != 18) {
                        store.add(value);
                    }
                });
        for (int i = 0; i < 20; i++) {
            ring.step();
        }
        ring.finish();

        assertThat(findings.faults())
                .containsExactly(
                        "keys: write 3 was acknowledged and is lost", "keys: write 18 was acknowledged and is lost");
        assertThat(findings.count(Kind.VERIFIED)).isEqualTo(18);
    }

    @Test
    void missingWriteCountsAsLostUnlessTheServerReportedAGapThatCoversIt() throws Exception {
        for (int i = 0; i < 6; i++) {
            writeVerifier.write((_, _) -> {});
        }
        writeVerifier.markVerified(1);
        writeVerifier.excuseGap(1, 4);
        writeVerifier.markVerified(4);
        writeVerifier.markVerified(5);
        writeVerifier.end();

        assertThat(findings.faults()).containsExactly("keys: write 0 was acknowledged and is lost");
        assertThat(findings.count(Kind.EXCUSED)).isEqualTo(2);
    }

    @Test
    void unacknowledgedWriteMayBeMissing() {
        assertThatIOException()
                .isThrownBy(() -> writeVerifier.write((_, _) -> {
                    throw new IOException("connection lost");
                }));
        writeVerifier.end();

        assertThat(findings.faults()).isEmpty();
    }

    @Test
    void messageDeliveredTwiceOrBeforeItsPublishAckIsNotAnError() throws Exception {
        writeVerifier.write((_, value) -> writeVerifier.onDelivery(value));
        writeVerifier.onDelivery(writeVerifier.generateValue(0));
        writeVerifier.write((_, _) -> {});
        writeVerifier.write((_, value) -> writeVerifier.onDelivery(value));
        writeVerifier.end();

        assertThat(findings.count(Kind.VERIFIED)).isEqualTo(2);
        assertThat(findings.faults()).containsExactly("keys: write 1 was acknowledged and is lost");
    }

    @Test
    void messageIsNotDeclaredLostUntilALaterMessageArrives() throws Exception {
        for (int i = 0; i < 3; i++) {
            writeVerifier.write((_, _) -> {});
        }
        writeVerifier.markMissingBefore(System.nanoTime(), 2);
        assertThat(writeVerifier.unverified()).containsExactly(0L, 1L, 2L);

        writeVerifier.markVerified(2);
        writeVerifier.markMissingBefore(System.nanoTime(), 2);
        assertThat(writeVerifier.unverified()).containsExactly(1L);
    }

    @Test
    void laggingConsumerIsReportedAsErrorNotAsDataLoss() throws Exception {
        writeVerifier.write((_, _) -> {});
        writeVerifier.end();

        assertThat(findings.count(Kind.LOST)).isZero();
        assertThat(findings.faults()).containsExactly("keys: the consumer has not received the last writes: 1");
    }

    @Test
    void deliveredValueDifferingFromWrittenValueIsAnError() {
        writeVerifier.onDelivery(writeVerifier.generateValue(0) + "x");

        assertThat(findings.count(Kind.ERROR)).isEqualTo(1);
    }

    @Test
    void operationsMayFailOnlyDuringTheOutageAfterAServerKill() {
        SoakOutageWindows outages = new SoakOutageWindows();
        outages.begin(100 * SECOND);
        assertThat(outages.overlapsOutage(500 * SECOND, 501 * SECOND)).isTrue();
        outages.end(105 * SECOND);

        assertThat(outages.remainingRecoveryNanos(106 * SECOND)).isEqualTo(7 * SECOND);
        assertThat(outages.overlapsOutage(98 * SECOND, 99 * SECOND)).isFalse();
        assertThat(outages.overlapsOutage(99 * SECOND, 101 * SECOND)).isTrue();
        assertThat(outages.overlapsOutage(120 * SECOND, 121 * SECOND)).isFalse();
        assertThat(outages.mayBeUnsynced(99 * SECOND, 99 * SECOND + 1)).isTrue();
        assertThat(outages.mayBeUnsynced(97 * SECOND, 98 * SECOND)).isFalse();
        assertThat(outages.mayBeUnsynced(103 * SECOND, 106 * SECOND)).isFalse();
    }

    @Test
    void killsAreScheduledInLastQuarterOfRunUnlessIntervalIsSet() {
        assertThat(plan(Optional.empty()).killTimes())
                .extracting(Duration::toSeconds)
                .containsExactly(450L, 487L, 525L, 562L);
        assertThat(plan(Optional.of(Duration.ofMinutes(3))).killTimes())
                .extracting(Duration::toMinutes)
                .containsExactly(3L, 6L, 9L);
        assertThat(plan(Optional.of(Duration.ZERO)).killTimes()).isEmpty();
    }

    private static SoakPlan plan(Optional<Duration> killEvery) {
        return new SoakPlan(Duration.ofMinutes(10), Duration.ZERO, 1, 100, killEvery, true, false, false, 1);
    }
}
