package io.synap.server.cluster.promotion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.text.Plural;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.topology.ShardGroupTopology;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Checks that replicas cover one cluster, and decides which of them serves each shard. Stateless.
 *
 * <p>Replicas lag independently, so a shard that was migrating can be owned by two of them, or by none. The copy with
 * the highest ownership epoch wins, even if it has to be rebuilt from a replica's log.
 */
public final class PromotionPlanner {
    /**
     * A replica, and the member that it becomes.
     *
     * @param name the address by which the operator knows it
     */
    public record Candidate(String name, ClusterMember member, ReplicaSurvey survey) {}

    private PromotionPlanner() {}

    /**
     * Plans a cluster with this id.
     *
     * @param lostGroups the groups that the operator has declared to have no replica
     * @throws SynapException CLUSTER_REFUSED unless there is exactly one replica of each group of one cluster
     */
    public static PromotionPlan plan(String clusterId, List<Candidate> candidates, Set<Integer> lostGroups) {
        List<Candidate> ordered = candidates.stream()
                .sorted(Comparator.comparingInt(candidate -> candidate.survey().group()))
                .toList();
        requireDistinctGroupsOfOneCluster(ordered);
        List<ReplicaSurvey> surveys = ordered.stream().map(Candidate::survey).toList();
        requireAllGroups(surveys, lostGroups);
        List<ShardCopy> shards = IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(shard -> bestCopy(surveys, shard))
                .toList();
        return new PromotionPlan(
                clusterId,
                surveys.stream().mapToInt(ReplicaSurvey::lastGroupNumber).max().orElseThrow(),
                surveys.stream().mapToLong(ReplicaSurvey::nextEpoch).max().orElseThrow(),
                ordered.stream()
                        .map(each -> new PromotionPlan.Group(
                                each.survey().group(),
                                each.member().toString(),
                                each.survey().fingerprint()))
                        .toList(),
                shards,
                describeLoss(surveys, shards, lostGroups));
    }

    private static void requireDistinctGroupsOfOneCluster(List<Candidate> ordered) {
        Candidate first = ordered.getFirst();
        Set<String> addresses = new HashSet<>();
        for (int i = 0; i < ordered.size(); i++) {
            Candidate candidate = ordered.get(i);
            int group = candidate.survey().group();
            if (!candidate.survey().clusterId().equals(first.survey().clusterId())) {
                throw refusal(first.name() + " and " + candidate.name() + " are replicas of different clusters");
            }
            if (i > 0 && ordered.get(i - 1).survey().group() == group) {
                throw refusal(ordered.get(i - 1).name() + " and " + candidate.name() + " are both replicas of a group "
                        + group + "; name only the one with the most operations");
            }
            if (!addresses.add(candidate.member().address())) {
                throw refusal("two groups would have the Raft address "
                        + candidate.member().address() + "; give each its own with --node");
            }
        }
    }

    /** Group 1 decides which groups exist, but its replica may not know the last ones that were added. */
    private static void requireAllGroups(List<ReplicaSurvey> surveys, Set<Integer> lostGroups) {
        ReplicaSurvey first = surveys.getFirst();
        if (first.group() != ShardGroupTopology.FIRST) {
            throw refusal("the replica of group 1 is missing; it has the accounts and the list of groups");
        }
        Set<Integer> missing = new TreeSet<>(first.groups());
        surveys.forEach(survey -> survey.groups().stream()
                .filter(group -> group > first.lastGroupNumber())
                .forEach(missing::add));
        surveys.forEach(survey -> missing.remove(survey.group()));
        for (int group : lostGroups) {
            if (!missing.remove(group)) {
                throw refusal("--lost " + group + ": the cluster has no such group, or its replica is named too");
            }
        }
        if (!missing.isEmpty()) {
            int group = missing.iterator().next();
            throw refusal("the replica of group " + group + " is missing; name it too, or give up its data with --lost "
                    + group);
        }
    }

    private static ShardCopy bestCopy(List<ReplicaSurvey> surveys, int shard) {
        return surveys.stream()
                .flatMap(survey -> survey.copies().stream())
                .filter(copy -> copy.shard() == shard)
                .max(ShardCopy.BY_RECENCY)
                .orElse(new ShardCopy(shard, ShardGroupTopology.FIRST, ShardCopy.Kind.EMPTY, 0, 0));
    }

    private static List<String> describeLoss(
            List<ReplicaSurvey> surveys, List<ShardCopy> shards, Set<Integer> lostGroups) {
        List<String> notes = new ArrayList<>();
        for (ReplicaSurvey survey : surveys) {
            notes.add("may be missing: writes that group " + survey.group() + " acknowledged after "
                    + Instant.ofEpochMilli(survey.newestWriteMillis()));
        }
        new TreeSet<>(lostGroups).forEach(group -> notes.add("missing: all writes of group " + group));
        Map<String, List<Integer>> shardsByDecision = new TreeMap<>();
        for (ShardCopy copy : shards) {
            shardsByDecision
                    .computeIfAbsent(describeDecision(surveys, copy), _ -> new ArrayList<>())
                    .add(copy.shard());
        }
        shardsByDecision.remove("");
        shardsByDecision.forEach((decision, numbers) -> notes.add("shards " + numbers + ": " + decision));
        for (ReplicaSurvey survey : surveys) {
            if (survey.missingHistoryFiles() > 0) {
                notes.add("warning: the replica of group " + survey.group() + " lacks "
                        + Plural.of(survey.missingHistoryFiles(), "history file"));
            }
        }
        return notes;
    }

    /** Explains the choice of a copy; empty if the replicas agree on the shard's owner. */
    private static String describeDecision(List<ReplicaSurvey> surveys, ShardCopy copy) {
        String group = "group " + copy.group();
        return switch (copy.kind()) {
            case EMPTY -> "no replica has their data, so they start empty in " + group;
            case ARRIVING ->
                group + " serves the copy of an unfinished migration; the source's later writes are missing";
            case SUPERSEDED -> group + " serves its superseded copy; the writes of later owners are missing";
            case DEPARTED ->
                group + " rebuilds them from its log, because their migration has not reached the target's replica;"
                        + " writes after the cutover are missing";
            case OWNED -> {
                List<ShardPlacement> placements = surveys.stream()
                        .map(survey -> survey.placements().get(copy.shard()))
                        .toList();
                if (placements.stream().anyMatch(placement -> placement.epoch() > copy.epoch())) {
                    yield "they stay in " + group + ", because their migration has not reached the target's replica;"
                            + " writes after the cutover are missing";
                }
                yield placements.stream().filter(ShardPlacement::isOwned).count() > 1
                        ? "they have migrated to " + group + ", whose copy replaces the older one"
                        : "";
            }
        };
    }

    private static SynapException refusal(String reason) {
        return new SynapException(ErrorCode.CLUSTER_REFUSED, reason);
    }
}
