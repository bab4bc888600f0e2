package io.synap.replication;

import io.synap.protocol.text.Plural;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalEndState;
import io.synap.replication.snapshot.SnapshotInfo;
import java.util.Optional;

/**
 * The result of loading a node's data.
 *
 * @param snapshot the snapshot that was loaded
 * @param replayed the number of operations applied from the log
 * @param replayedBytes the size of the log that was read
 * @param sequences the sequences at which the node continues
 * @param history the history in which the node continues
 */
public record RecoveryReport(
        Optional<SnapshotInfo> snapshot,
        long replayed,
        long replayedBytes,
        WalEndState endState,
        ShardSequenceVector sequences,
        ReplicationHistory history,
        long durationMillis) {
    /** A description in one line. */
    public String describe() {
        if (endState instanceof WalEndState.Empty) {
            return "nothing to recover, the log is empty (%d ms)".formatted(durationMillis);
        }
        String base = snapshot.map(info -> "snapshot %d and ".formatted(info.number()))
                .orElse("");
        return "recovered from %s%s in %d ms; %s"
                .formatted(base, Plural.of(replayed, "logged operation"), durationMillis, describeEnding());
    }

    private String describeEnding() {
        return switch (endState) {
            case WalEndState.Empty ignored -> "the log is empty";
            case WalEndState.Closed ignored -> "the log had been closed";
            case WalEndState.Unclosed ignored -> "the log had not been closed, no record is torn";
            case WalEndState.Torn torn ->
                "the end of the log was incomplete, and %d bytes were removed (%s)%s"
                        .formatted(
                                torn.damage().bytesAfter(),
                                torn.damage().describe(),
                                torn.damage().hasValidRecords() ? ", including valid records after that position" : "");
            case WalEndState.Broken broken -> broken.corruption().describe();
        };
    }
}
