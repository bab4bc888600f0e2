package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The shard groups of a cluster, as each one keeps them among its records. Immutable. The first group decides which
 * there are.
 *
 * @param clusterId a random id that all groups of one cluster have; empty before a group was added
 * @param self the number of the group that keeps this list
 * @param last the highest number that was given to a group
 * @param members where each group was last reached
 */
public record ClusterTopology(
        String clusterId, int self, int last, NavigableMap<Integer, List<ClusterMember>> members) {

    static final String RECORD = "groups";

    private static final ClusterTopology SINGLE_GROUP =
            new ClusterTopology("", ShardGroupTopology.FIRST, ShardGroupTopology.FIRST, new TreeMap<>());

    static ClusterTopology of(String record) {
        return record.isEmpty() ? SINGLE_GROUP : parse(record);
    }

    /** Whether a record lacks the group that keeps it, because that group was removed or is still being added. */
    static boolean omitsOwnGroup(String record) {
        ClusterTopology topology = of(record);
        return !record.isEmpty() && !topology.members.containsKey(topology.self);
    }

    /** The numbers of the other groups. */
    List<Integer> others() {
        return members.keySet().stream().filter(each -> each != self).toList();
    }

    ClusterTopology with(int group, List<ClusterMember> its) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(members);
        next.put(group, its);
        return new ClusterTopology(clusterId, self, last, next);
    }

    ClusterTopology without(int group) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(members);
        next.remove(group);
        return new ClusterTopology(clusterId, self, last, next);
    }

    /** With the groups of the first group's list. What this one knows of their members stays, and so do later groups. */
    ClusterTopology withGroupsOf(ClusterTopology first) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(first.members);
        next.replaceAll(members::getOrDefault);
        return new ClusterTopology(clusterId, self, first.last, next).withLaterGroupsOf(this);
    }

    /** With the groups whose numbers this list has not given yet. The first group lacks such groups after a restore. */
    ClusterTopology withLaterGroupsOf(ClusterTopology other) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(members);
        next.putAll(other.members.tailMap(last, false));
        return next.size() == members.size() ? this : new ClusterTopology(clusterId, self, next.lastKey(), next);
    }

    /** The other groups, for a message. */
    String describeOthers() {
        return others().stream()
                .map(String::valueOf)
                .collect(Collectors.joining(", ", others().size() == 1 ? "group " : "the groups ", ""));
    }

    /** What a copy of this group tells its clients and its operator. */
    String describeCopy(String evidence) {
        return "this server has a copy of shard group " + self + " (" + evidence + "). It lacks the data of "
                + describeOthers() + ", and forwards nothing; see docs/operations/backup.md";
    }

    String print() {
        StringBuilder text = new StringBuilder(clusterId + " " + self + " " + last);
        members.forEach(
                (group, its) -> text.append('\n').append(group).append(' ').append(print(its)));
        return text.toString();
    }

    static String print(List<ClusterMember> members) {
        return members.stream().map(ClusterMember::toString).collect(Collectors.joining(","));
    }

    static ClusterTopology parse(String text) {
        List<String[]> lines = text.lines().map(each -> each.split(" ", -1)).toList();
        NavigableMap<Integer, List<ClusterMember>> members = new TreeMap<>();
        lines.stream().skip(1).forEach(each -> members.put(Integer.parseInt(each[0]), members(each[1])));
        String[] head = lines.getFirst();
        return new ClusterTopology(head[0], Integer.parseInt(head[1]), Integer.parseInt(head[2]), members);
    }

    static List<ClusterMember> members(String text) {
        return Stream.of(text.split(",", -1)).map(ClusterMember::parse).toList();
    }
}
