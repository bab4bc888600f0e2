package io.synap.server.cluster.promotion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.config.ClusterConfig;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The cluster that a set of replicas becomes. Each replica stores the whole plan, so any of them can supply it to a
 * repeated command. Immutable.
 *
 * @param epoch the ownership epoch of all shards in the promoted cluster
 * @param groups ordered by number; they keep the numbers of the former cluster
 * @param shards the copy that is served, by shard
 * @param notes what is known about lost writes, as lines for the operator
 */
public record PromotionPlan(
        String clusterId,
        int lastGroupNumber,
        long epoch,
        List<Group> groups,
        List<ShardCopy> shards,
        List<String> notes) {

    /**
     * A promoted group.
     *
     * @param member its only member, as {@code NAME@HOST:PORT}
     * @param fingerprint see {@link ReplicaSurvey#fingerprint}
     */
    public record Group(int number, String member, String fingerprint) {
        public Group {
            var _ = ClusterConfig.parseMembers(List.of(member), IllegalArgumentException::new);
        }

        public ClusterMember clusterMember() {
            return ClusterMember.parse(member);
        }
    }

    /** @throws IllegalArgumentException unless each shard belongs to one of the groups */
    public PromotionPlan {
        List<Integer> numbers = groups.stream().map(Group::number).toList();
        if (!shards.stream()
                        .map(ShardCopy::shard)
                        .toList()
                        .equals(IntStream.range(0, HashSlots.SHARDS).boxed().toList())
                || !shards.stream().map(ShardCopy::group).allMatch(numbers::contains)) {
            throw new IllegalArgumentException("each shard must belong to one of the groups");
        }
    }

    /** @throws SynapException CLUSTER_REFUSED if the plan lacks the group */
    public Group group(int number) {
        return groups.stream()
                .filter(group -> group.number() == number)
                .findAny()
                .orElseThrow(() -> new SynapException(ErrorCode.CLUSTER_REFUSED, "the plan has no group " + number));
    }

    public List<ShardCopy> shardsOf(int group) {
        return shards.stream().filter(copy -> copy.group() == group).toList();
    }

    /** Whether the plan was made for the current state of this replica. */
    public boolean fits(ReplicaSurvey survey) {
        return groups.stream()
                .anyMatch(group ->
                        group.number() == survey.group() && group.fingerprint().equals(survey.fingerprint()));
    }

    /** The shards that start without data. */
    public List<Integer> emptyShards() {
        return shards.stream()
                .filter(copy -> copy.kind() == ShardCopy.Kind.EMPTY)
                .map(ShardCopy::shard)
                .toList();
    }
}
