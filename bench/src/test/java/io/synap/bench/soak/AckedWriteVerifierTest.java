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
    void ringFindsWritesThatTheStoreHasForgotten() throws Exception {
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
    void onlyAReportedGapIsExcused() throws Exception {
        for (int i = 0; i < 6; i++) {
            writeVerifier.write((_, _) -> {});
        }
        writeVerifier.found(1);
        writeVerifier.reportedMissing(1, 4);
        writeVerifier.found(4);
        writeVerifier.found(5);
        writeVerifier.end();

        assertThat(findings.faults()).containsExactly("keys: write 0 was acknowledged and is lost");
        assertThat(findings.count(Kind.EXCUSED)).isEqualTo(2);
    }

    @Test
    void writeWithoutAnswerMayBeMissing() {
        assertThatIOException()
                .isThrownBy(() -> writeVerifier.write((_, _) -> {
                    throw new IOException("connection lost");
                }));
        writeVerifier.end();

        assertThat(findings.faults()).isEmpty();
    }

    @Test
    void messageMayArriveBeforeItsAnswerAndAgain() throws Exception {
        writeVerifier.write((_, value) -> writeVerifier.received(value));
        writeVerifier.received(writeVerifier.value(0));
        writeVerifier.write((_, _) -> {});
        writeVerifier.write((_, value) -> writeVerifier.received(value));
        writeVerifier.end();

        assertThat(findings.count(Kind.VERIFIED)).isEqualTo(2);
        assertThat(findings.faults()).containsExactly("keys: write 1 was acknowledged and is lost");
    }

    @Test
    void messageIsNotGivenUpBeforeTheConsumerHasPassedIt() throws Exception {
        for (int i = 0; i < 3; i++) {
            writeVerifier.write((_, _) -> {});
        }
        writeVerifier.missingBefore(System.nanoTime(), 2);
        assertThat(writeVerifier.open()).containsExactly(0L, 1L, 2L);

        writeVerifier.found(2);
        writeVerifier.missingBefore(System.nanoTime(), 2);
        assertThat(writeVerifier.open()).containsExactly(1L);
    }

    @Test
    void consumerThatIsBehindIsAnErrorAndNoLoss() throws Exception {
        writeVerifier.write((_, _) -> {});
        writeVerifier.end();

        assertThat(findings.count(Kind.LOST)).isZero();
        assertThat(findings.faults()).containsExactly("keys: the consumer has not received the last writes: 1");
    }

    @Test
    void changedValueIsAnError() {
        writeVerifier.received(writeVerifier.value(0) + "x");

        assertThat(findings.count(Kind.ERROR)).isEqualTo(1);
    }

    @Test
    void killExcusesOnlyItsOwnTime() {
        SoakOutageWindows outages = new SoakOutageWindows();
        outages.begin(100 * SECOND);
        assertThat(outages.disturbed(500 * SECOND, 501 * SECOND)).isTrue();
        outages.end(105 * SECOND);

        assertThat(outages.recoveryLeft(106 * SECOND)).isEqualTo(7 * SECOND);
        assertThat(outages.disturbed(98 * SECOND, 99 * SECOND)).isFalse();
        assertThat(outages.disturbed(99 * SECOND, 101 * SECOND)).isTrue();
        assertThat(outages.disturbed(120 * SECOND, 121 * SECOND)).isFalse();
        assertThat(outages.unsynced(99 * SECOND, 99 * SECOND + 1)).isTrue();
        assertThat(outages.unsynced(97 * SECOND, 98 * SECOND)).isFalse();
        assertThat(outages.unsynced(103 * SECOND, 106 * SECOND)).isFalse();
    }

    @Test
    void killsAreInTheLastQuarterUnlessTheyHaveAnInterval() {
        assertThat(plan(Optional.empty()).kills())
                .extracting(Duration::toSeconds)
                .containsExactly(450L, 487L, 525L, 562L);
        assertThat(plan(Optional.of(Duration.ofMinutes(3))).kills())
                .extracting(Duration::toMinutes)
                .containsExactly(3L, 6L, 9L);
        assertThat(plan(Optional.of(Duration.ZERO)).kills()).isEmpty();
    }

    private static SoakPlan plan(Optional<Duration> killEvery) {
        return new SoakPlan(Duration.ofMinutes(10), Duration.ZERO, 1, 100, killEvery, true, false, false, 1);
    }
}
