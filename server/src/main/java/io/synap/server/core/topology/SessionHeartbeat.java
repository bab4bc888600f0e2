package io.synap.server.core.topology;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The request with which a member opens and renews its session on a leader. The response is the session's epoch. Immutable.
 *
 * @param group the member's shard group, or {@link ShardGroupTopology#OWN} if that is the leader's group
 * @param incarnation a random number, which tells this session from those of the member's earlier processes
 * @param isFirst whether no heartbeat of this incarnation has been answered yet
 * @param term the Raft term in which the member leads its group, or {@link #NOT_LEADING}
 * @param revoked the numbers of the tickets whose requests must not be executed any more
 */
public record SessionHeartbeat(
        String member, int group, long incarnation, boolean isFirst, long term, List<Long> revoked) {
    /** The term of a follower, of a spare, and of a leader that transfers its leadership. */
    public static final long NOT_LEADING = 0;

    private static final int FIELDS = 6;

    /**
     * Encodes the heartbeat for an HTTP header or a RESP argument, as
     * {@code group;incarnation;isFirst;term;revoked;member}.
     */
    public String text() {
        String numbers = revoked.stream().map(String::valueOf).collect(Collectors.joining(","));
        return group + ";" + incarnation + ";" + isFirst + ";" + term + ";" + numbers + ";" + member;
    }

    /**
     * Parses the output of {@link #text}.
     *
     * @throws SynapException MALFORMED
     */
    public static SessionHeartbeat parse(String text) {
        String[] fields = text.split(";", FIELDS);
        if (fields.length < FIELDS) {
            throw malformed();
        }
        try {
            return new SessionHeartbeat(
                    fields[5],
                    Integer.parseInt(fields[0]),
                    Long.parseLong(fields[1]),
                    Boolean.parseBoolean(fields[2]),
                    Long.parseLong(fields[3]),
                    fields[4].isEmpty()
                            ? List.of()
                            : Stream.of(fields[4].split(",", -1))
                                    .map(Long::valueOf)
                                    .toList());
        } catch (NumberFormatException e) {
            throw malformed();
        }
    }

    private static SynapException malformed() {
        return new SynapException(ErrorCode.MALFORMED, "the heartbeat of a member session is malformed");
    }

    boolean hasSameMember(SessionHeartbeat other) {
        return group == other.group && member.equals(other.member);
    }

    /** Whether both senders claim to lead one group, and this one was elected later. */
    boolean hasLaterTerm(SessionHeartbeat other) {
        return group == other.group && other.term != NOT_LEADING && term > other.term;
    }
}
