package io.synap.replication.replica;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalRetentionHolds;
import io.synap.replication.log.WalTailer;
import io.synap.replication.log.WalTrimmedException;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The primary's side of the connection to one replica. Confined to one thread, which calls {@link #step} repeatedly.
 *
 * <p>The sender opens with a challenge, and {@link ReplicaAdmission} checks the replica's handshake. Then:
 *
 * <ul>
 *   <li>If the replica's data is a prefix of this server's and the log still has the rest, the sender streams the log.
 *       It announces its position regularly, and records acknowledgements in the {@link ReplicaProgress}.
 *   <li>Otherwise it sends a full sync: history files on request, and a snapshot. The replica then reconnects to stream
 *       the log.
 * </ul>
 *
 * <p>The log is read from its files, so a slow replica costs no memory, and never delays a client. Sending pauses while
 * the connection's buffer is full, the bandwidth limit is reached, or too many batches are unacknowledged.
 *
 * <p>A retention hold keeps the segments that the replica has not synced, up to a size limit. From a snapshot until the
 * replica has caught up, the hold is {@linkplain WalRetentionHolds#extend extended} beyond that limit. If needed segments are
 * deleted or damaged, the connection ends, and the replica's next connection gets a full sync.
 */
public final class ReplicationSender implements Closeable {
    /**
     * A full sync in its first phase, in which the replica fetches history files (immutable files of older stream
     * events). The snapshot is chosen afterwards, so no log has to be retained meanwhile.
     */
    private record PendingFullSync(
            ReplicationMessage.Hello hello, ShardSequenceVector common, boolean needsFreshSnapshot) {}

    static final int PROTOCOL_VERSION = 1;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationSender.class);

    private static final int FRAME_BYTES = 64 << 10;
    private static final int FRAMES_PER_STEP = 16;

    /** A replica has caught up when it lacks at most this much of the log: half of the smallest backlog limit. */
    private static final long CAUGHT_UP_BYTES_MAX = 32 << 20;

    private static final long HEARTBEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /**
     * The minimum time between two announcements of the log's end, unless a client waits for one. A replica applies
     * records without an announcement, which only triggers its acknowledgement.
     */
    private static final long ANNOUNCE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    /** The handshake timeout. It is short, because an unauthenticated connection counts against the replica limit. */
    private static final long HANDSHAKE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    static final long SILENCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

    private final ReplicationStorage storage;
    private final ReplicaRegistry replicas;
    private final PrimaryOptions options;
    private final ReplicationClocks clocks;
    private final ReplicationChannel channel;
    private final byte[] nonce;
    private final BandwidthLimiter limiter;

    private @Nullable ReplicaProgress replicaProgress;
    private @Nullable PendingFullSync pendingFullSync;
    private @Nullable HistoryFileSender historyFileSender;
    private @Nullable SnapshotSender snapshotSender;
    private @Nullable WalTailer tailer;
    /** Whether the tailer is at a record that is not completely sent. */
    private boolean hasPendingRecord;

    /** Whether the replica has come with an extended hold, and has not caught up yet. */
    private boolean isCatchingUp;

    private long recordBytesSent;
    /** The number of operations that were sent completely. */
    private long operationsSent;
    /** The execution time of the first operation sent since the last announced position; 0 if there is none. */
    private long batchStartMillis;

    /** The cached readable end of the log. It is refreshed when everything before it was sent. */
    private WalPosition readableEnd = WalPosition.START;

    private boolean reachedReadableEnd = true;
    /**
     * The log position that {@link #readableEnd} is known to cover. Clients wait for log positions, which are
     * increasing counters; replicas acknowledge file positions (segment and offset).
     */
    private long endLogPosition;

    /** The last file position that the replica was sent in a {@code Sent} message. */
    private WalPosition announcedEnd = WalPosition.START;

    private long announcedLogPosition = ReplicaProgress.NO_POSITION;
    /** The log position up to which the replica was asked to sync. */
    private long fsyncRequestedPosition;

    /** When the log's end may be announced next. The announcements within a large batch must not delay it. */
    private long endDueNanos;

    private long announcedNanos;
    private long lastReceivedNanos;
    private boolean snapshotSent;
    private boolean isFinished;
    /** The replication history id (like a Redis replication ID) that was sent to the replica. */
    private @Nullable ReplicationHistoryId announcedHistoryId;

    /**
     * Creates a sender, and sends the challenge.
     *
     * @param nonce the random bytes of the challenge
     */
    public ReplicationSender(
            ReplicationStorage storage,
            ReplicaRegistry replicas,
            PrimaryOptions options,
            ReplicationClocks clocks,
            ReplicationLink link,
            byte[] nonce) {
        this.storage = storage;
        this.replicas = replicas;
        this.options = options;
        this.clocks = clocks;
        this.channel = new ReplicationChannel(link);
        this.nonce = nonce;
        this.limiter = new BandwidthLimiter(options.bytesPerSecondMax(), clocks.nanos());
        this.lastReceivedNanos = clocks.nanos().getAsLong();
        this.announcedNanos = lastReceivedNanos - HEARTBEAT_NANOS;
        this.endDueNanos = lastReceivedNanos;
        replicas.setSenderWakeup(options.wake());
        channel.send(new ReplicationMessage.Challenge(PROTOCOL_VERSION, nonce));
    }

    /** Notifies a replica that this server cannot accept replicas at present, and closes the connection. */
    public static void refuseTemporarilyAndClose(ReplicationLink link, String reason) {
        new ReplicationChannel(link).send(new ReplicationMessage.Refusal(/* isPermanent= */ false, reason));
        link.close();
    }

    /**
     * Does a bounded amount of work.
     *
     * @return the maximum delay until the next call, in nanoseconds; 0 if there is more to do
     * @throws IOException if the connection is closed, or must be closed
     */
    public long step() throws IOException {
        handleMessages();
        if (isFinished) {
            return 0;
        }
        if (clocks.nanos().getAsLong() - lastReceivedNanos > (isAccepted() ? SILENCE_NANOS_MAX : HANDSHAKE_NANOS_MAX)) {
            throw new IOException("the replica does not answer");
        }
        if (historyFileSender != null && !historyFileSender.isIdle()) {
            sendHeartbeatIfDue();
            return sendHistoryFiles(historyFileSender);
        }
        // Only history file requests can follow the snapshot.
        if (snapshotSent) {
            return HEARTBEAT_NANOS;
        }
        sendHeartbeatIfDue();
        try {
            if (snapshotSender != null) {
                return sendSnapshot(snapshotSender);
            }
            return tailer == null ? HEARTBEAT_NANOS : sendLog(tailer);
        } catch (WalTrimmedException e) {
            return rejectAsTooSlow();
        } catch (CorruptDataException e) {
            LOG.error("a file cannot be read for a replica, which receives a fresh snapshot instead: {}", e.describe());
            replicas.requireFullSync(Objects.requireNonNull(replicaProgress).name);
            // Roll the segment, so that the log after that full sync starts after the damage.
            storage.log().requestSegmentRoll();
            throw e;
        }
    }

    private void handleMessages() throws IOException {
        try {
            for (ReplicationMessage next = channel.receive(); next != null && !isFinished; next = channel.receive()) {
                lastReceivedNanos = clocks.nanos().getAsLong();
                handleMessage(next);
            }
        } catch (UnsupportedVersionException e) {
            reject(/* isPermanent= */ true, String.valueOf(e.getMessage()));
        }
    }

    private boolean isAccepted() {
        return replicaProgress != null || historyFileSender != null;
    }

    private void handleMessage(ReplicationMessage message) throws IOException {
        switch (message) {
            case ReplicationMessage.Hello hello when !isAccepted() -> handleHello(hello);
            case ReplicationMessage.HistoryFileHello hello when !isAccepted() -> handleHistoryFileHello(hello);
            case ReplicationMessage.Acknowledged(WalPosition applied, WalPosition synced) -> handleAck(applied, synced);
            case ReplicationMessage.HistoryFileRequest request
            when historyFileSender != null -> historyFileSender.add(request);
            case ReplicationMessage.SnapshotRequest()
            when pendingFullSync != null -> startSnapshotTransfer(pendingFullSync);
            default -> throw new IOException("the replica has sent an unexpected message");
        }
    }

    private long rejectAsTooSlow() {
        reject(
                /* isPermanent= */ true,
                "the replica is too slow, and the log that it needs was deleted; it receives a copy later. If this"
                        + " happens again, free disk space or raise replication.log_bytes_max on the primary");
        return 0;
    }

    /** Sends a heartbeat if one is due, even while there is nothing to send or the rate is limited. */
    private void sendHeartbeatIfDue() {
        long now = clocks.nanos().getAsLong();
        if (replicaProgress != null && now - announcedNanos >= HEARTBEAT_NANOS) {
            channel.send(new ReplicationMessage.Sent(announcedEnd, /* isCaughtUp= */ false, clockOffset()));
            announcedNanos = now;
        }
    }

    private long clockOffset() {
        return clocks.offsetMillis().getAsLong();
    }

    private void handleHistoryFileHello(ReplicationMessage.HistoryFileHello hello) {
        ReplicaAdmission.Refused refused =
                new ReplicaAdmission(storage, replicas, options).authenticate(hello.proof(), nonce, hello.nonce());
        if (refused == null) {
            offerHistoryFiles(hello.nonce());
        } else {
            reject(refused.isPermanent(), refused.reason());
        }
    }

    private void offerHistoryFiles(byte[] replicaNonce) {
        historyFileSender = new HistoryFileSender(storage.historyFiles());
        channel.send(new ReplicationMessage.HistoryFilesOffered(
                options.secret().proof("primary", replicaNonce, nonce), HistoryFileSender.REQUESTS_MAX));
    }

    private void handleHello(ReplicationMessage.Hello hello) throws IOException {
        switch (new ReplicaAdmission(storage, replicas, options).decide(hello, nonce, channel.link())) {
            case ReplicaAdmission.Refused(boolean isPermanent, String reason) -> reject(isPermanent, reason);
            case ReplicaAdmission.Accepted accepted -> startStreamingOrFullSync(hello, accepted.common());
        }
    }

    private void reject(boolean isPermanent, String reason) {
        LOG.warn("the replica at {} is refused: {}", channel.link().peer(), reason);
        channel.send(new ReplicationMessage.Refusal(isPermanent, reason));
        isFinished = true;
    }

    /**
     * Starts log streaming or a full sync for an admitted replica. A probe (a trial handshake) only gets the welcome.
     *
     * @param common the sequences up to which both servers have the same data; null if they have nothing in common
     */
    private void startStreamingOrFullSync(ReplicationMessage.Hello hello, @Nullable ShardSequenceVector common)
            throws IOException {
        if (hello.isProbe()) {
            sendWelcome(hello, null, ShardSequenceVector.ZERO);
            isFinished = true;
            return;
        }
        boolean isPrefix = common != null && common.equals(hello.sequences());
        boolean isLogReadable = !replicas.takeFullSyncRequest(hello.name());
        WalTailer logTailer = isPrefix && isLogReadable ? tryOpenTailer(hello.sequences()) : null;
        if (logTailer == null && options.level().getAsInt() > hello.levelMax()) {
            reject(/* isPermanent= */ true, ReplicaAdmission.levelTooHighMessage(options));
            return;
        }
        ShardSequenceVector commonOrZero = common == null ? ShardSequenceVector.ZERO : common;
        // A replica that needs two full syncs in a row may have found the snapshot damaged.
        boolean needsFreshSnapshot = !isLogReadable || replicas.wasSnapshotSent(hello.name());
        ReplicaProgress progress = new ReplicaProgress(
                hello.name(),
                channel.link().peer(),
                hello.clientPorts(),
                logTailer == null ? WalPosition.START : logTailer.startPosition(),
                commonOrZero,
                clocks.stateMillis().getAsLong());
        replicaProgress = progress;
        replicas.register(progress);
        // Without a tailer, the replica needs a full sync.
        if (logTailer == null) {
            pendingFullSync = new PendingFullSync(hello, commonOrZero, needsFreshSnapshot);
            offerHistoryFiles(hello.nonce());
        } else {
            storage.log()
                    .retentionHolds()
                    .hold(hello.name(), logTailer.startPosition().segment());
            isCatchingUp = storage.log().retentionHolds().isExtended(hello.name());
            sendWelcome(hello, null, commonOrZero);
            progress.setStage(ReplicaStatus.Stage.STREAMING);
            tailer = logTailer;
        }
    }

    private void startSnapshotTransfer(PendingFullSync sync) throws IOException {
        pendingFullSync = null;
        snapshotSender = new SnapshotSender(
                storage, sync.hello().name(), sync.needsFreshSnapshot(), options.wake(), snapshot -> {
                    Objects.requireNonNull(historyFileSender).pinSnapshotFiles();
                    sendWelcome(sync.hello(), snapshot, sync.common());
                });
    }

    private @Nullable WalTailer tryOpenTailer(ShardSequenceVector sequences) {
        try {
            return storage.log().openTailer(sequences);
        } catch (WalTrimmedException e) {
            return null;
        }
    }

    /** Whether the replica was admitted, and receives the log. */
    public boolean isStreaming() {
        return tailer != null;
    }

    /** Whether the final message was sent, so that the connection must be closed. */
    public boolean isFinished() {
        return isFinished;
    }

    /**
     * Confirms the handshake.
     *
     * @param snapshot the snapshot that follows; null if there is no full sync
     */
    private void sendWelcome(
            ReplicationMessage.Hello hello, @Nullable SnapshotInfo snapshot, ShardSequenceVector common) {
        StorageManifest announcedManifest = new StorageManifest(
                storage.manifest().manifest().histories(), snapshot == null ? List.of() : List.of(snapshot), 0);
        announcedHistoryId = announcedManifest.history().id();
        channel.send(new ReplicationMessage.Welcome(
                options.secret().proof("primary", hello.nonce(), nonce),
                announcedManifest,
                storage.hashSeed(),
                storage.sequences(),
                common,
                clocks.stateMillis().getAsLong(),
                options.path().get(),
                options.clientPorts().get(),
                clockOffset()));
    }

    private void handleAck(WalPosition applied, WalPosition synced) throws IOException {
        ReplicaProgress progress = replicaProgress;
        if (progress == null) {
            throw new IOException("the replica has sent no handshake");
        }
        long previousSegment = progress.syncedEnd().segment();
        progress.recordAcknowledged(applied, synced, clocks.stateMillis().getAsLong());
        long syncedSegment = progress.syncedEnd().segment();
        if (syncedSegment != previousSegment) {
            storage.log().retentionHolds().hold(progress.name, syncedSegment);
        }
        if (isCatchingUp) {
            storage.log().retentionHolds().extend(progress.name, WalRetentionHolds.RENEWED_EXTENSION);
            isCatchingUp = storage.log().bytesAfter(progress.syncedEnd()) > CAUGHT_UP_BYTES_MAX;
        }
        replicas.notifyAckListeners();
    }

    private long sendHistoryFiles(HistoryFileSender sender) throws IOException {
        for (int i = 0; i < FRAMES_PER_STEP && !sender.isIdle(); i++) {
            long pause = sendDelayNanos();
            if (pause > 0) {
                return pause;
            }
            recordSentBytes(channel.send(sender.next()));
            // A server that only fetches files sends no heartbeats, so progress in sending counts as a sign of life.
            lastReceivedNanos = clocks.nanos().getAsLong();
        }
        return 0;
    }

    private long sendSnapshot(SnapshotSender sender) throws IOException {
        // The snapshot is useless once the log after it has been deleted.
        if (sender.isOutdated()) {
            return rejectAsTooSlow();
        }
        for (int i = 0; i < FRAMES_PER_STEP; i++) {
            long pause = sendDelayNanos();
            if (pause > 0) {
                return pause;
            }
            byte @Nullable [] bytes = sender.next();
            if (bytes == null) {
                return HEARTBEAT_NANOS;
            }
            channel.send(new ReplicationMessage.SnapshotBytes(bytes));
            recordSentBytes(bytes.length);
            if (sender.isComplete()) {
                // The replica closes the connection when it has everything. Closing it here could discard unread data.
                snapshotSent = true;
                Objects.requireNonNull(replicaProgress).markSnapshotSent();
                replicas.recordFullSync(true);
                return HEARTBEAT_NANOS;
            }
        }
        return 0;
    }

    /** The delay before the next send; 0 if it can be sent now. */
    private long sendDelayNanos() {
        return channel.link().unsentBytes() >= ReplicationLink.UNSENT_BYTES_MAX
                ? HEARTBEAT_NANOS
                : limiter.pauseNanos();
    }

    private void recordSentBytes(long bytes) {
        limiter.recordSent(bytes);
        replicas.recordSentBytes(bytes);
    }

    /**
     * Sends a bounded number of log frames. Returns the delay for {@link #step}, as do {@link #sendSnapshot} and
     * {@link #sendHistoryFiles}.
     */
    private long sendLog(WalTailer logTailer) throws IOException {
        ReplicaProgress progress = Objects.requireNonNull(replicaProgress);
        boolean refreshedEnd = reachedReadableEnd;
        if (refreshedEnd) {
            refreshEnd();
        }
        if (!storage.manifest().manifest().history().id().equals(announcedHistoryId)) {
            throw new IOException("another history has started, which the replica learns when it connects again");
        }
        for (int i = 0; i < FRAMES_PER_STEP; i++) {
            long pause = progress.isSendWindowFull() ? HEARTBEAT_NANOS : sendDelayNanos();
            if (pause > 0) {
                return pause;
            }
            long sentBeforeFrame = operationsSent;
            byte[] frame = new byte
                    [(int) Math.min(
                            FRAME_BYTES,
                            ReplicationChannel.HEADER_BYTES
                                    + logTailer.bytesLeftUpperBound(readableEnd)
                                    - recordBytesSent)];
            int filled = fillFrame(frame, logTailer);
            progress.recordRead(
                    logTailer.consumedSequences(), logTailer.operationCount(), hasPendingRecord ? logTailer.time() : 0);
            replicas.recordSentOperations(operationsSent - sentBeforeFrame);
            if (filled > ReplicationChannel.HEADER_BYTES) {
                channel.sendLog(filled == frame.length ? frame : Arrays.copyOf(frame, filled));
                recordSentBytes(filled);
            }
            // Announce positions only at record boundaries: the end of the log, or the start of the next unsent record.
            if (!hasPendingRecord) {
                reachedReadableEnd = true;
                long delayNanos = announceEndIfDue(progress);
                requestReplicaFsync();
                // With a stale end, step again: the log may have grown, and earlier steps have consumed the wake-ups.
                return refreshedEnd ? delayNanos : 0;
            }
            if (recordBytesSent == 0) {
                announceSentPosition(progress, logTailer.recordStart(), announcedLogPosition);
            }
        }
        return 0;
    }

    /** Announces that everything readable was sent, or defers that. Returns the delay for {@link #step}. */
    private long announceEndIfDue(ReplicaProgress progress) {
        if (readableEnd.isAfter(announcedEnd)) {
            long now = clocks.nanos().getAsLong();
            boolean isAwaited = replicas.awaitedPosition() > announcedLogPosition;
            if (endDueNanos - now > 0 && !isAwaited) {
                return endDueNanos - now;
            }
            endDueNanos = now + ANNOUNCE_INTERVAL_NANOS;
        }
        announceSentPosition(progress, readableEnd, endLogPosition);
        return HEARTBEAT_NANOS;
    }

    private void refreshEnd() {
        // Read the log positions first, so that the file positions read afterwards cover them.
        long synced = storage.log().synced();
        long written = storage.log().written();
        WalPosition stored = storage.log().writtenFilePosition();
        readableEnd = storage.log().pollReadableEnd();
        // If some written bytes are not readable yet, the readable end covers only the fsynced position.
        endLogPosition = stored.isAfter(readableEnd) ? synced : written;
        reachedReadableEnd = false;
    }

    private void requestReplicaFsync() {
        // Request an fsync of what was sent so far, so that earlier clients do not wait for a later client's writes.
        long awaitedPosition = Math.min(replicas.awaitedSyncedPosition(), announcedLogPosition);
        if (awaitedPosition > fsyncRequestedPosition) {
            fsyncRequestedPosition = awaitedPosition;
            channel.send(new ReplicationMessage.SyncRequest());
        }
    }

    /**
     * Fills a frame with whole records, or with a part of a record that is larger than a frame. Returns the bytes used,
     * including the header.
     */
    private int fillFrame(byte[] frame, WalTailer logTailer) throws IOException {
        int filled = ReplicationChannel.HEADER_BYTES;
        while (hasPendingRecord || logTailer.nextRecord(readableEnd)) {
            hasPendingRecord = true;
            batchStartMillis = batchStartMillis == 0 ? logTailer.time() : batchStartMillis;
            long remainingBytes = logTailer.recordBytes() - recordBytesSent;
            if (filled > ReplicationChannel.HEADER_BYTES && remainingBytes > frame.length - filled) {
                return filled;
            }
            int chunkBytes = (int) Math.min(remainingBytes, frame.length - filled);
            RawMemory.copy(logTailer.recordAddress() + recordBytesSent, frame, filled, chunkBytes);
            filled += chunkBytes;
            recordBytesSent += chunkBytes;
            if (chunkBytes < remainingBytes) {
                return filled;
            }
            hasPendingRecord = false;
            recordBytesSent = 0;
            operationsSent = logTailer.operationCount();
        }
        return filled;
    }

    /** Announces the position up to which everything was sent. The replica acknowledges that position. */
    private void announceSentPosition(ReplicaProgress progress, WalPosition until, long logPosition) {
        if (until.isAfter(announcedEnd)) {
            progress.recordSent(
                    until,
                    logPosition,
                    operationsSent,
                    batchStartMillis == 0 ? clocks.stateMillis().getAsLong() : batchStartMillis);
            batchStartMillis = 0;
            channel.send(new ReplicationMessage.Sent(until, !hasPendingRecord, clockOffset()));
            announcedEnd = until;
            announcedLogPosition = logPosition;
            announcedNanos = clocks.nanos().getAsLong();
        } else if (logPosition > announcedLogPosition) {
            // The file position is unchanged, but covers a higher log position than was recorded for it. This happens
            // if the log grew between the reads of an earlier refreshEnd. Update the last batch, so that waiting
            // clients are released.
            announcedLogPosition = logPosition;
            progress.extendLastBatch(logPosition);
            replicas.notifyAckListeners();
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
        ReplicaProgress progress = replicaProgress;
        if (progress != null) {
            progress.setStage(ReplicaStatus.Stage.AWAY);
        }
        try (HistoryFileSender _ = historyFileSender;
                SnapshotSender _ = snapshotSender;
                WalTailer _ = tailer) {
            if ((pendingFullSync != null || snapshotSender != null) && !snapshotSent) {
                replicas.recordFullSync(false);
            }
        }
    }
}
