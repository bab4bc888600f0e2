package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The shard groups of a cluster. Each group stores a copy as a system record; group 1's copy decides which groups
 * exist. Immutable.
 *
 * @param clusterId a random ID that all groups of a cluster share; empty until a second group is added
 * @param self the number of the group that stores this copy
 * @param lastGroupNumber the highest group number that has been assigned
 * @param members the last known members of each group
 */
public record ClusterTopology(
        String clusterId, int self, int lastGroupNumber, NavigableMap<Integer, List<ClusterMember>> members) {

    static final String RECORD = "groups";

    private static final ClusterTopology SINGLE_GROUP =
            new ClusterTopology("", ShardGroupTopology.FIRST, ShardGroupTopology.FIRST, new TreeMap<>());

    static ClusterTopology of(String record) {
        return record.isEmpty() ? SINGLE_GROUP : parse(record);
    }

    /**
     * Whether an encoded topology does not list its own group ({@code self}), because that group was removed or is
     * still being added.
     */
    static boolean omitsOwnGroup(String record) {
        ClusterTopology topology = of(record);
        return !record.isEmpty() && !topology.members.containsKey(topology.self);
    }

    /** The numbers of the other groups. */
    List<Integer> others() {
        return members.keySet().stream().filter(group -> group != self).toList();
    }

    ClusterTopology with(int group, List<ClusterMember> groupMembers) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(members);
        next.put(group, groupMembers);
        return new ClusterTopology(clusterId, self, lastGroupNumber, next);
    }

    ClusterTopology without(int group) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(members);
        next.remove(group);
        return new ClusterTopology(clusterId, self, lastGroupNumber, next);
    }

    /**
     * Returns a copy with the groups of group 1's topology. It keeps the member lists known here, and any group with a
     * number that group 1 has not assigned.
     */
    ClusterTopology withGroupsOf(ClusterTopology firstGroupTopology) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(firstGroupTopology.members);
        next.replaceAll(members::getOrDefault);
        return new ClusterTopology(clusterId, self, firstGroupTopology.lastGroupNumber, next).withLaterGroupsOf(this);
    }

    /**
     * Returns a copy that adds the groups of {@code other} whose numbers this topology has not assigned yet. Group 1
     * can lack such groups after a restore.
     */
    ClusterTopology withLaterGroupsOf(ClusterTopology other) {
        NavigableMap<Integer, List<ClusterMember>> next = new TreeMap<>(members);
        next.putAll(other.members.tailMap(lastGroupNumber, false));
        return next.size() == members.size() ? this : new ClusterTopology(clusterId, self, next.lastKey(), next);
    }

    /** Formats the numbers of the other groups for a message. */
    String describeOthers() {
        return others().stream()
                .map(String::valueOf)
                .collect(Collectors.joining(", ", others().size() == 1 ? "group " : "the groups ", ""));
    }

    /**
     * Returns the error message of a server that runs on a copy of this group's data, such as a restored backup,
     * outside the original cluster.
     */
    String describeCopy(String evidence) {
        return "this server has a copy of shard group " + self + " (" + evidence + "). It lacks the data of "
                + describeOthers() + ", and forwards nothing; see docs/operations/backup.md";
    }

    String encode() {
        StringBuilder text = new StringBuilder(clusterId + " " + self + " " + lastGroupNumber);
        members.forEach((group, groupMembers) ->
                text.append('\n').append(group).append(' ').append(encode(groupMembers)));
        return text.toString();
    }

    static String encode(List<ClusterMember> members) {
        return members.stream().map(ClusterMember::toString).collect(Collectors.joining(","));
    }

    static ClusterTopology parse(String text) {
        List<String[]> lines = text.lines().map(line -> line.split(" ", -1)).toList();
        NavigableMap<Integer, List<ClusterMember>> members = new TreeMap<>();
        lines.stream().skip(1).forEach(fields -> members.put(Integer.parseInt(fields[0]), parseMembers(fields[1])));
        String[] header = lines.getFirst();
        return new ClusterTopology(header[0], Integer.parseInt(header[1]), Integer.parseInt(header[2]), members);
    }

    static List<ClusterMember> parseMembers(String text) {
        return Stream.of(text.split(",", -1)).map(ClusterMember::parse).toList();
    }
}
