package io.synap.server.cluster.promotion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.promotion.PromotionPlanner.Candidate;
import io.synap.server.cluster.promotion.ShardCopy.Kind;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which replicas form a cluster, and which copy of a shard it serves. */
final class PromotionPlannerTest {
    private static final List<Integer> TWO_GROUPS = List.of(1, 2);

    @Test
    void copyWithTheHighestEpochWinsAndAnOwnerWinsATie() {
        assertThat(winner(copy(1, Kind.OWNED, 0), copy(2, Kind.OWNED, 1))).isEqualTo(2);
        assertThat(winner(copy(1, Kind.OWNED, 0), copy(2, Kind.ARRIVING, 0))).isEqualTo(1);
        assertThat(winner(copy(1, Kind.DEPARTED, 0), copy(2, Kind.ARRIVING, 0))).isEqualTo(1);
        assertThat(winner(copy(1, Kind.DEPARTED, 0), copy(2, Kind.OWNED, 1))).isEqualTo(2);
        // The shard went to group 2 and back, and the replica of group 1 has seen neither migration.
        assertThat(winner(copy(1, Kind.OWNED, 0), copy(2, Kind.DEPARTED, 1))).isEqualTo(2);
        assertThat(winner(copy(1, Kind.OWNED, 3), copy(2, Kind.SUPERSEDED, 3))).isEqualTo(1);
    }

    private static int winner(ShardCopy first, ShardCopy second) {
        return plan(Set.of(), replica(1, 2, TWO_GROUPS, first), replica(2, 2, TWO_GROUPS, second))
                .shards()
                .getFirst()
                .group();
    }

    @Test
    void groupThatOnlyAnotherReplicaKnowsIsRequiredUnlessGroupOneHasRemovedIt() {
        Candidate second = replica(2, 3, List.of(1, 2, 3));
        assertThatThrownBy(() -> plan(Set.of(), replica(1, 2, TWO_GROUPS), second))
                .hasMessageContaining("the replica of group 3 is missing");
        assertThat(plan(Set.of(), replica(1, 3, TWO_GROUPS), second).groups()).hasSize(2);
        assertThat(plan(Set.of(3), second, replica(1, 2, TWO_GROUPS)).notes())
                .contains("missing: all writes of group 3");
    }

    @Test
    void groupIsNamedExactlyOnce() {
        Candidate first = replica(1, 2, TWO_GROUPS);
        Candidate second = replica(2, 2, TWO_GROUPS);
        assertThatThrownBy(() -> plan(Set.of(1), second)).hasMessageContaining("the replica of group 1 is missing");
        assertThatThrownBy(() -> plan(Set.of(), first, second, second)).hasMessageContaining("both replicas");
        assertThatThrownBy(() -> plan(Set.of(2), first, second)).hasMessageContaining("--lost 2");
        assertThatThrownBy(() -> plan(Set.of(), first, new Candidate("b", first.member(), second.survey())))
                .hasMessageContaining("two groups would have the Raft address");
    }

    /** A promoted server reads this text at each start, also after an upgrade. */
    @Test
    void storedFormatDoesNotChange() {
        String shards = IntStream.range(0, HashSlots.SHARDS)
                .mapToObj("{'shard':%d,'group':1,'kind':'OWNED','epoch':2,'sequence':0}"::formatted)
                .collect(Collectors.joining(","));
        String stored = ("{'group':1,'applied':true,'plan':{'clusterId':'c','lastGroupNumber':1,'epoch':7,"
                        + "'groups':[{'number':1,'member':'n1@dr1:15700','fingerprint':'f'}],'shards':[" + shards
                        + "],'notes':['a note']}}")
                .replace('\'', '"');
        assertThat(PromotionJson.encode(PromotionJson.decode(stored, CommittedPromotion.class)))
                .isEqualTo(stored);
        assertThatThrownBy(() -> PromotionJson.decode(stored.replace(":63,", ":62,"), CommittedPromotion.class))
                .hasMessageContaining("each shard must belong to one of the groups");
    }

    private static ShardCopy copy(int group, Kind kind, long epoch) {
        return new ShardCopy(0, group, kind, epoch, 0);
    }

    private static Candidate replica(int group, int lastGroupNumber, List<Integer> groups, ShardCopy... copies) {
        ReplicaSurvey survey = new ReplicaSurvey(
                "former",
                group,
                lastGroupNumber,
                groups,
                Collections.nCopies(HashSlots.SHARDS, ShardPlacement.INITIAL),
                List.of(copies),
                /* nextEpoch= */ 100,
                /* newestWriteMillis= */ 0,
                /* missingHistoryFiles= */ 0,
                /* replicationPort= */ 0,
                /* connected= */ false);
        return new Candidate("dr" + group, ClusterMember.parse("n1@dr" + group + ":15700"), survey);
    }

    private static PromotionPlan plan(Set<Integer> lostGroups, Candidate... candidates) {
        return PromotionPlanner.plan("promoted", List.of(candidates), lostGroups);
    }
}
