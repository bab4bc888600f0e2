package io.synap.replication.consensus;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of a spare: a non-voting replica that can replace a voter. Immutable.
 *
 * @param answers whether it has reported to the leader during the last seconds
 * @param behind how many committed entries it lacks at most; -1 if that is not known
 */
public record Spare(Member member, boolean answers, long behind, Setup setup) {
    /** The prefix of the RPC that lists a leader's spares. A spare appends its own status. */
    static final String QUESTION = "spares\n";

    private static final String SEPARATOR = "\f";

    /** How the status of the cluster shows it. */
    public ClusterStatus.State state() {
        return new ClusterStatus.State(member, ClusterStatus.Role.SPARE, answers, behind, 0);
    }

    static String print(List<Spare> all) {
        return all.stream()
                .map(each -> each.member + " " + each.answers + " " + each.behind + "\n" + each.setup.print())
                .collect(Collectors.joining(SEPARATOR));
    }

    static List<Spare> parse(String text) {
        return Stream.of(text.split(SEPARATOR, -1))
                .filter(each -> !each.isEmpty())
                .map(Spare::parseOne)
                .toList();
    }

    private static Spare parseOne(String text) {
        String[] parts = text.split("\n", 2);
        String[] words = parts[0].split(" ", -1);
        return new Spare(
                Member.parse(words[0]),
                Boolean.parseBoolean(words[1]),
                Long.parseLong(words[2]),
                Setup.parse(parts[1]));
    }
}
