package io.synap.replication;

import io.synap.protocol.text.Plural;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalCorruption;
import java.time.Instant;

/** Describes what data a repair would lose. Stateless. */
final class RepairLossMessage {
    private RepairLossMessage() {}

    static String describe(ShardSequenceVector kept, WalCorruption corruption) {
        long lost = kept.countUntil(corruption.farthest());
        String bytes = "%d bytes of log follow this position".formatted(corruption.bytesBehind());
        return corruption.readable()
                ? "A repair would lose %s or more, from %s to %s; %s."
                        .formatted(
                                Plural.of(lost, "operation"),
                                Instant.ofEpochMilli(corruption.timeFrom()),
                                Instant.ofEpochMilli(corruption.timeTo()),
                                bytes)
                : "A repair would lose the data written there; " + bytes + ".";
    }
}
