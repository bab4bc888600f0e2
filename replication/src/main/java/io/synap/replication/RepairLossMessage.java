package io.synap.replication;

import io.synap.protocol.text.Plural;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalCorruption;
import java.time.Instant;

/** Describes what data a repair would lose. Stateless. */
final class RepairLossMessage {
    private RepairLossMessage() {}

    static String describe(ShardSequenceVector kept, WalCorruption corruption) {
        long lost = kept.countUntil(corruption.highestSequences());
        String bytes = "%d bytes of log follow this position".formatted(corruption.bytesAfter());
        return corruption.hasValidRecords()
                ? "A repair would lose %s or more, from %s to %s; %s."
                        .formatted(
                                Plural.of(lost, "operation"),
                                Instant.ofEpochMilli(corruption.firstTimeMillis()),
                                Instant.ofEpochMilli(corruption.lastTimeMillis()),
                                bytes)
                : "A repair would lose the data written there; " + bytes + ".";
    }
}
