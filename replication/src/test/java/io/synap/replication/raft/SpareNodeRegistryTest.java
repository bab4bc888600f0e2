package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The spares that a leader lists. */
final class SpareNodeRegistryTest {
    private final SpareNodeRegistry spares = new SpareNodeRegistry();

    private static SpareNodeStatus spare(String member) {
        return new SpareNodeStatus(
                ClusterMember.parse(member),
                true,
                2,
                new MemberCapabilities("1.2.3", 4, 3, Map.of("limits.a", "[x y, z]")));
    }

    private static long at(int seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void spareListSurvivesProtobufRoundTrip() {
        List<SpareNodeStatus> two = List.of(spare("a@host:1"), spare("b@[::1]:2"));
        assertThat(MembershipRpcCodec.fromProto(MembershipRpcCodec.toProto(two)))
                .isEqualTo(two);
        assertThat(MembershipRpcCodec.fromProto(MembershipRpcCodec.toProto(List.of())))
                .isEmpty();
    }

    @Test
    void spareWithoutHeartbeatsIsListedAsUnreachableForOneMinute() {
        spares.onHeartbeat(spare("a@host:1"), at(0));
        assertThat(spares.all(at(3))).extracting(SpareNodeStatus::reachable).containsExactly(true);
        assertThat(spares.all(at(4))).extracting(SpareNodeStatus::reachable).containsExactly(false);
        assertThat(spares.all(at(61))).isEmpty();
    }

    @Test
    void spareNameIsReusableOnlyAfterHeartbeatTimeout() {
        spares.onHeartbeat(spare("a@host:1"), at(0));
        spares.onHeartbeat(spare("a@host:2"), at(1));
        assertThat(spares.all(at(1))).containsExactly(spare("a@host:1"));
        spares.onHeartbeat(spare("a@host:2"), at(4));
        assertThat(spares.all(at(4))).containsExactly(spare("a@host:2"));
    }

    @Test
    void voterIsListedOnlyWhileItReportsAFullSync() {
        SpareNodeStatus spare = spare("a@host:1");
        SpareNodeStatus copying = new SpareNodeStatus(
                spare.member(),
                true,
                -1,
                spare.capabilities(),
                Optional.of(new FullSyncProgress(FullSyncProgress.Stage.COPYING, 1, 2, "host:3")));
        MembershipRpcCodec.fromProto(MembershipRpcCodec.toProto(List.of(copying, spare("b@host:2"))))
                .forEach(heartbeat -> spares.onHeartbeat(heartbeat, at(0)));

        spares.removeVoter("a", at(3));
        spares.removeVoter("b", at(3));
        assertThat(spares.all(at(3))).containsExactly(copying);

        spares.removeVoter("a", at(4));
        assertThat(spares.all(at(4))).isEmpty();
    }

    @Test
    void numberOfRegisteredSparesIsCapped() {
        for (int i = 0; i <= SpareNodeRegistry.COUNT_MAX; i++) {
            spares.onHeartbeat(spare("n" + i + "@host:1"), at(0));
        }
        assertThat(spares.all(at(0))).hasSize(SpareNodeRegistry.COUNT_MAX);
    }
}
