package io.synap.replication.raft;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of a spare: a non-voting replica that can replace a voter. Immutable.
 *
 * @param reachable whether it has reported to the leader during the last seconds
 * @param lag how many committed entries it lacks at most; -1 if that is not known
 */
public record SpareStatus(ClusterMember member, boolean reachable, long lag, MemberCapabilities capabilities) {
    /** The prefix of the RPC that lists a leader's spares. A spare appends its own status. */
    static final String REQUEST = "spares\n";

    private static final String SEPARATOR = "\f";

    /** How the status of the cluster shows it. */
    public ClusterStatus.MemberProgress state() {
        return new ClusterStatus.MemberProgress(member, ClusterStatus.Role.SPARE, reachable, lag, 0);
    }

    static String print(List<SpareStatus> all) {
        return all.stream()
                .map(each -> each.member + " " + each.reachable + " " + each.lag + "\n" + each.capabilities.print())
                .collect(Collectors.joining(SEPARATOR));
    }

    static List<SpareStatus> parse(String text) {
        return Stream.of(text.split(SEPARATOR, -1))
                .filter(each -> !each.isEmpty())
                .map(SpareStatus::parseOne)
                .toList();
    }

    private static SpareStatus parseOne(String text) {
        String[] parts = text.split("\n", 2);
        String[] words = parts[0].split(" ", -1);
        return new SpareStatus(
                ClusterMember.parse(words[0]),
                Boolean.parseBoolean(words[1]),
                Long.parseLong(words[2]),
                MemberCapabilities.parse(parts[1]));
    }
}
