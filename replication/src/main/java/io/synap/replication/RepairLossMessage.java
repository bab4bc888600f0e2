package io.synap.replication;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalCorruption;
import java.time.Instant;

/** Describes what data a repair would lose. Stateless. */
final class RepairLossMessage {
    private RepairLossMessage() {}

    static String loss(ShardSequenceVector kept, WalCorruption damage) {
        long lost = kept.countUntil(damage.farthest());
        String bytes = "%d bytes of log follow this position".formatted(damage.bytesBehind());
        return damage.readable()
                ? "A repair would lose %d operations or more, of %s to %s; %s."
                        .formatted(
                                lost,
                                Instant.ofEpochMilli(damage.timeFrom()),
                                Instant.ofEpochMilli(damage.timeTo()),
                                bytes)
                : "A repair would lose the data written there; " + bytes + ".";
    }
}
