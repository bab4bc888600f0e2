package io.synap.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.soak.SoakFindings.Kind;
import io.synap.client.room.RoomItem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SoakSubscribersTest {
    private static final long SECOND = 1_000_000_000L;

    private final SoakPlan plan =
            new SoakPlan(Duration.ofHours(1), Duration.ZERO, 3, 20, Optional.empty(), true, false, true, 1);
    private final SoakContext run = new SoakContext(
            plan, List.of(), new SoakOutageWindows(), new SoakFindings(_ -> {}), new SoakLatencyRecorder());
    private final AckedWriteVerifier verifier = subscriber("n0");
    private final RoomSequenceCheck check = new RoomSequenceCheck(run, "n0", verifier);

    @Test
    void eventMissedByOneOfThreeSubscribersIsReportedAsLost() throws Exception {
        List<AckedWriteVerifier> all = List.of(verifier, subscriber("n1"), subscriber("n2"));
        FanOutVerifier fanOut = new FanOutVerifier(all);
        List<Long> sent = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            fanOut.write((number, value) -> {
                sent.add(number);
                (number == 1 ? all.subList(0, 2) : all).forEach(each -> each.onDelivery(value));
            });
        }
        all.forEach(AckedWriteVerifier::end);

        assertThat(sent).containsExactly(0L, 1L, 2L);
        assertThat(run.findings().count(Kind.VERIFIED)).isEqualTo(8);
        assertThat(run.findings().faults()).containsExactly("n2: write 1 was acknowledged and is lost");
    }

    @Test
    void ackedEventMissingFromStreamReplayIsReportedAsLost() {
        List.of(5L, 6L, 7L).forEach(verifier::expect);
        check.checkEvent(5, verifier.generateValue(5));
        check.checkEvent(7, verifier.generateValue(7));
        verifier.unverified().forEach(verifier::markMissing);

        assertThat(run.findings().faults()).containsExactly("n0: write 6 was acknowledged and is lost");
    }

    @Test
    void duplicateStreamEventAtTheSameOrALaterOffsetIsReportedAsAFault() {
        check.checkEvent(0, verifier.generateValue(0));
        check.checkEvent(0, verifier.generateValue(0));
        check.checkEvent(1, verifier.generateValue(0));
        check.checkEvent(9, verifier.generateValue(2));

        assertThat(run.findings().faults())
                .containsExactly(
                        "n0: received write 0 at offset 0 after write 0 at offset 0",
                        "n0: received write 0 at offset 1 after write 0 at offset 0");
    }

    @Test
    void streamGapOrFailedSubscriptionResumeIsCountedAsAnError() {
        check.accept(new RoomItem.Gap<>("room", 3, 4, "1-4"));
        check.accept(new RoomItem.NotRecovered<>("room", 1, 0));

        assertThat(run.findings().count(Kind.ERROR)).isEqualTo(2);
    }

    @Test
    void pubSubMessageLossIsToleratedOnlyAroundALeaderElection() {
        run.outages().recordElection(100 * SECOND, 102 * SECOND);

        assertThat(run.outages().mayBeUndelivered(99 * SECOND, 99 * SECOND)).isTrue();
        assertThat(run.outages().mayBeUndelivered(80 * SECOND, 81 * SECOND)).isFalse();
        assertThat(run.outages().mayBeUndelivered(120 * SECOND, 121 * SECOND)).isFalse();
        assertThat(run.outages().overlapsOutage(101 * SECOND, 101 * SECOND)).isFalse();
    }

    private AckedWriteVerifier subscriber(String name) {
        return run.verifier(name).withValues("room", AckedWriteVerifier.PADDING_MAX);
    }
}
