package io.synap.replication.replica;

import io.synap.protocol.HashSlots;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.ManifestStore;
import io.synap.replication.snapshot.StorageManifest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/** Changes what replicas confirm and what primaries know, for planted bugs and earlier versions. No state. */
final class MessageForger {
    private static final byte ACKNOWLEDGED = 8;
    private static final int APPLIED = 9;
    private static final int POSITION_BYTES = 16;

    private MessageForger() {}

    /** A confirmation of more than is true: that what is applied is stored, or that everything is. */
    static byte[] confirm(byte[] frame, boolean everything) {
        if (frame[8] != ACKNOWLEDGED) {
            return frame;
        }
        ByteBuffer changed = ByteBuffer.wrap(frame.clone());
        WalPosition applied = everything
                ? new WalPosition(Long.MAX_VALUE, 0)
                : new WalPosition(changed.getLong(APPLIED), changed.getLong(APPLIED + 8));
        for (int at = APPLIED; at <= APPLIED + POSITION_BYTES; at += POSITION_BYTES) {
            changed.putLong(at, applied.segment()).putLong(at + 8, applied.offset());
        }
        return withChecksum(changed.array());
    }

    /** A frame without its last bytes, as an earlier version would have sent it. */
    static byte[] truncate(byte[] frame, int omittedBytes) {
        return withChecksum(Arrays.copyOf(frame, frame.length - omittedBytes));
    }

    private static byte[] withChecksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, 4, frame.length - 4);
        return ByteBuffer.wrap(frame).putInt(0, (int) crc.getValue()).array();
    }

    /** A planted bug: histories seem to contain everything of those before them. */
    static ReplicationStorage withoutBranches(ReplicationStorage storage) {
        long[] all = new long[HashSlots.SHARDS];
        Arrays.fill(all, Long.MAX_VALUE);
        List<ReplicationHistory> histories = storage.manifest().manifest().histories().stream()
                .map(candidate -> candidate.origin() instanceof ReplicationHistory.Origin.Branched from
                        ? new ReplicationHistory(
                                candidate.id(),
                                new ReplicationHistory.Origin.Branched(
                                        from.parent(), ShardSequenceVector.of(all), from.cause()),
                                candidate.startedMillis())
                        : candidate)
                .toList();
        ManifestStore wrong =
                new ManifestStore(storage.files(), storage.directory(), new StorageManifest(histories, List.of(), 0));
        return new ReplicationStorage(
                storage.directory(),
                storage.files(),
                storage.machine(),
                storage.log(),
                storage.snapshots(),
                storage.historyFiles(),
                storage.fullSyncHold(),
                wrong,
                storage.hashSeed());
    }
}
