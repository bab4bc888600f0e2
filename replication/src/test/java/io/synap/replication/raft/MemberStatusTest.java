package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.replica.ClientPorts;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the status that members exchange, including between different versions. */
final class MemberStatusTest {
    private static final MemberCapabilities capabilities = new MemberCapabilities(
            "1.2.3", 4, 3, Map.of("limits.a", "1kb", "memory.max", "1000mb", "rate_limit.b", "[x y, z]"));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void statusSurvivesSerializationRoundTrip(boolean hasPlace) {
        MemberStatus memberStatus = new MemberStatus(
                new ClientPorts(1, 2),
                AdvertisedAddress.UNSET,
                "pass",
                3,
                !hasPlace,
                new ClusterTime(4, -5, 6, hasPlace),
                hasPlace ? new AppliedIndex(7, 8, 9, 10, ShardSequenceVector.ZERO) : null,
                ShardSequenceVector.ZERO,
                capabilities,
                OptionalLong.empty(),
                false,
                OptionalLong.empty());
        assertThat(MembershipRpcCodec.fromProto(MembershipRpcCodec.toProto(memberStatus)))
                .isEqualTo(memberStatus);
    }

    @Test
    void appliedIndexWrittenByAnOlderReleaseCanBeParsed() {
        assertThat(AppliedIndex.parse("term 7\nindex 8\nexecuted 9\nnumber 10\n"))
                .isEqualTo(new AppliedIndex(7, 8, 9, 10, null));
    }

    @Test
    void memberReportsWhichOfItsConfiguredLimitsDifferFromTheLeaders() {
        MemberCapabilities leader = new MemberCapabilities(
                "1.2.3", 4, 3, Map.of("limits.a", "2kb", "memory.max", "1050mb", "limits.c", "1"));
        assertThat(capabilities.differences(leader)).containsExactly("limits.a: 1kb instead of 2kb");
        MemberCapabilities larger = new MemberCapabilities("1.2.3", 4, 3, Map.of("memory.max", "2000mb"));
        assertThat(capabilities.differences(larger)).containsExactly("memory.max: 1000mb instead of 2000mb");
        assertThat(capabilities.differences(capabilities)).isEmpty();
    }

    @Test
    void serverTooOldForTheClusterFeatureLevelCannotJoin() {
        assertThatCode(() -> capabilities.ensureCompatible(new MemberCapabilities("2", 5, 4, Map.of())))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> capabilities.ensureCompatible(new MemberCapabilities("2", 5, 5, Map.of())))
                .hasMessageContaining("install the version of the other members, 2");
    }
}
