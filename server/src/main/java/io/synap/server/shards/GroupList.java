package io.synap.server.shards;

import io.synap.replication.consensus.Member;
import io.synap.server.node.Groups;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The shard groups of a cluster, as each one keeps them among its records. Immutable. The first group decides which
 * there are.
 *
 * @param cluster a random id that all groups of one cluster have; empty before a group was added
 * @param self the number of the group that keeps this list
 * @param last the highest number that was given to a group
 * @param members where each group was last reached
 */
public record GroupList(String cluster, int self, int last, NavigableMap<Integer, List<Member>> members) {

    static final String RECORD = "groups";

    private static final GroupList ALONE = new GroupList("", Groups.FIRST, Groups.FIRST, new TreeMap<>());

    static GroupList of(String record) {
        return record.isEmpty() ? ALONE : parse(record);
    }

    /** The numbers of the other groups. */
    List<Integer> others() {
        return members.keySet().stream().filter(each -> each != self).toList();
    }

    GroupList with(int group, List<Member> its) {
        NavigableMap<Integer, List<Member>> next = new TreeMap<>(members);
        next.put(group, its);
        return new GroupList(cluster, self, last, next);
    }

    GroupList without(int group) {
        NavigableMap<Integer, List<Member>> next = new TreeMap<>(members);
        next.remove(group);
        return new GroupList(cluster, self, last, next);
    }

    /** With the groups of another list. What this one knows of their members stays. */
    GroupList withGroupsOf(GroupList first) {
        NavigableMap<Integer, List<Member>> next = new TreeMap<>(first.members);
        next.replaceAll(members::getOrDefault);
        return new GroupList(cluster, self, first.last, next);
    }

    String print() {
        StringBuilder text = new StringBuilder(cluster + " " + self + " " + last);
        members.forEach(
                (group, its) -> text.append('\n').append(group).append(' ').append(print(its)));
        return text.toString();
    }

    static String print(List<Member> members) {
        return members.stream().map(Member::toString).collect(Collectors.joining(","));
    }

    static GroupList parse(String text) {
        List<String[]> lines = text.lines().map(each -> each.split(" ", -1)).toList();
        NavigableMap<Integer, List<Member>> members = new TreeMap<>();
        lines.stream().skip(1).forEach(each -> members.put(Integer.parseInt(each[0]), members(each[1])));
        String[] head = lines.getFirst();
        return new GroupList(head[0], Integer.parseInt(head[1]), Integer.parseInt(head[2]), members);
    }

    static List<Member> members(String text) {
        return Stream.of(text.split(",", -1)).map(Member::parse).toList();
    }
}
