package io.synap.replication.raft;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.replica.ClientPorts;
import org.jspecify.annotations.Nullable;

/**
 * A member's response to the status RPC. Later versions can add words to a line, which this one ignores.
 *
 * @param token authenticates requests that are forwarded to it; without spaces
 * @param time its time, which that of the leader replaces
 * @param replicationPort where it serves full syncs; 0 if it does not
 * @param requiresToken whether a full sync needs the token as its replication secret
 * @param appliedIndex a directory with all operations up to the sequences contains everything up to this index; null if
 *     nothing was committed yet
 */
public record MemberStatus(
        ClientPorts clients,
        String token,
        int replicationPort,
        boolean requiresToken,
        ClusterTime time,
        @Nullable AppliedIndex appliedIndex,
        SequenceVector sequences,
        MemberCapabilities capabilities) {
    String print() {
        return "%d %d %s %d %s %d %d %d %b %b\n%s\n%s"
                .formatted(
                        clients.http(),
                        clients.resp(),
                        token,
                        replicationPort,
                        sequences,
                        time.stateMillis(),
                        time.wallAheadMillis(),
                        time.shownAheadMillis(),
                        time.estimated(),
                        requiresToken,
                        appliedIndex == null ? "" : appliedIndex.print(),
                        capabilities.print());
    }

    /** @throws IllegalArgumentException if the text is none of {@link #print} */
    static MemberStatus parse(String text) {
        String[] parts = text.split("\n\n", 2);
        String[] lines = parts[0].split("\n", 2);
        String[] words = lines[0].split(" ", -1);
        if (parts.length != 2 || words.length < 8) {
            throw new IllegalArgumentException("another member answers with " + text);
        }
        return new MemberStatus(
                new ClientPorts(Integer.parseInt(words[0]), Integer.parseInt(words[1])),
                words[2],
                Integer.parseInt(words[3]),
                words.length > 9 && Boolean.parseBoolean(words[9]),
                new ClusterTime(
                        Long.parseLong(words[5]),
                        Long.parseLong(words[6]),
                        Long.parseLong(words[7]),
                        words.length > 8 && Boolean.parseBoolean(words[8])),
                lines.length == 1 ? null : AppliedIndex.parse(lines[1]),
                SequenceVector.parse(words[4]),
                MemberCapabilities.parse(parts[1]));
    }
}
