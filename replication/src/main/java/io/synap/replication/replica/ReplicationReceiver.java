package io.synap.replication.replica;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.log.WalRecordReassembler;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's side of replication: connects to the primary, and replays its log on this server. Confined to one
 * thread, which calls {@link #step} repeatedly; only {@link #status} and {@link #replicationChain} are thread-safe.
 *
 * <p>After the handshake, the primary chooses one of two modes:
 *
 * <ul>
 *   <li>Streaming: each record is applied and appended to the local log. The replica acknowledges the positions that it
 *       has applied and synced, at least once a second.
 *   <li>Full sync: the replica fetches the history files, then the snapshot, then the remaining history files. This
 *       receiver then finishes, and the server reopens its data.
 * </ul>
 *
 * <p>A snapshot alone is not a point-in-time state, so its data is not served until the log has made it consistent.
 * While the local log or the history store has no capacity, the receiver stops reading, which applies backpressure to
 * the primary.
 *
 * <p>After an I/O error it reconnects in one second; after a permanent refusal, a full disk or an unsupported version,
 * in 30 seconds. An operation that does not match the local data is fatal, and is reported to
 * {@link ReplicaCallbacks#onFailure}.
 */
public final class ReplicationReceiver implements Closeable {
    /** Opens connections to the primary. */
    @FunctionalInterface
    public interface Connector {
        /** Blocks until the connection is open. */
        ReplicationLink connect() throws IOException;
    }

    /** A position in the primary's log, and the corresponding position in the local log. */
    private record PositionMapping(WalPosition primary, long local) {}

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationReceiver.class);
    private static final int UNSYNCED_BATCHES_MAX = 1024;
    private static final int MESSAGES_PER_STEP = 64;
    private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REFUSAL_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ReplicationStorage storage;
    private final ReplicaCallbacks callbacks;
    private final ReplicaOptions options;
    private final String primary;
    private final ReplicaHandshake handshake;
    private final ReplicationClocks clocks;
    private final Connector connector;
    private final WalRecordReassembler reassembler = new WalRecordReassembler();
    private final WalRecordBuilder record = new WalRecordBuilder();
    private final ArrayDeque<PositionMapping> unsyncedBatches = new ArrayDeque<>();

    private ReplicaOfState replicaOfState;
    private @Nullable ReplicationChannel channel;

    /** Fetches the immutable files of older stream events during a full sync; otherwise null. */
    private @Nullable HistoryFileReceiver historyFileReceiver;

    private @Nullable FullSyncReceiver fullSync;

    /** The primary's acceptance of the handshake; null until it arrives on the current connection. */
    private ReplicationMessage.@Nullable Welcome welcome;
    /**
     * The primary's state time (the monotonic time that operations carry) relative to the local clock, as of the
     * handshake.
     */
    private PersistedClock primaryClock = PersistedClock.NONE;

    /**
     * Whether {@link #record} was read but not applied, because the local log or the buffer of unwritten history files
     * is full.
     */
    private boolean isWaitingForCapacity;

    /** Whether this server has sent its handshake, so that the primary expects heartbeats. */
    private boolean handshakeSent;

    /** Whether the local data is a point-in-time state of the primary, and may be served. */
    private boolean isConsistent;
    /** Whether the data could be served before the current full sync began. */
    private boolean wasConsistentBeforeFullSync;

    private boolean isFinished;

    /** The position in the primary's log up to which this replica has applied the records. */
    private WalPosition applied = WalPosition.START;

    /** The position in the primary's log up to which the records are durable on this replica. */
    private WalPosition synced = WalPosition.START;

    private ReplicationMessage.@Nullable Acknowledged lastAck;
    private long lastAckNanos;
    private long nextConnectNanos;
    private long lastReceivedNanos;

    private volatile PrimaryStatus status;
    private volatile long lastReceivedMillis = -1;
    private volatile String replicationChain;

    /**
     * Creates a receiver, which connects in its first step.
     *
     * @param isConsistent whether the current data may be served
     */
    public ReplicationReceiver(
            ReplicationStorage storage,
            ReplicaCallbacks callbacks,
            ReplicaOptions options,
            ReplicationClocks clocks,
            Connector connector,
            boolean isConsistent) {
        this.storage = storage;
        this.callbacks = callbacks;
        this.options = options;
        this.replicaOfState = options.replicaOf();
        this.primary = replicaOfState.primary();
        this.handshake = new ReplicaHandshake(storage, options);
        this.clocks = clocks;
        this.connector = connector;
        this.isConsistent = isConsistent;
        this.nextConnectNanos = clocks.nanos().getAsLong();
        this.replicationChain = options.self();
        this.status = new PrimaryStatus(primary, PrimaryStatus.Stage.CONNECTING, "", 0, 0, lastReceivedMillis);
    }

    /** The ids of the servers in the replication chain, from the first primary to this server. */
    public String replicationChain() {
        return replicationChain;
    }

    public PrimaryStatus status() {
        PrimaryStatus lastStatus = status;
        long receivedMillis = lastReceivedMillis;
        long silentMillis =
                receivedMillis < 0 ? -1 : Math.max(0, clocks.stateMillis().getAsLong() - receivedMillis);
        return new PrimaryStatus(
                lastStatus.address(),
                lastStatus.stage(),
                lastStatus.problem(),
                lastStatus.copiedBytes(),
                lastStatus.copyBytes(),
                silentMillis);
    }

    /** Publishes the stage and the full sync's progress. An empty {@code problem} means that there is none. */
    private void updateStatus(PrimaryStatus.Stage stage, String problem) {
        long received = (historyFileReceiver == null ? 0 : historyFileReceiver.receivedBytes())
                + (fullSync == null ? 0 : fullSync.receivedBytes());
        long expected = (historyFileReceiver == null ? 0 : historyFileReceiver.expectedBytes())
                + (fullSync == null ? 0 : fullSync.expectedBytes());
        status = new PrimaryStatus(primary, stage, problem, received, expected, -1);
    }

    /**
     * Does a bounded amount of work.
     *
     * @return the maximum delay until the next call, in nanoseconds; 0 if there is more to do
     */
    public long step() {
        if (isFinished) {
            return HEARTBEAT_NANOS;
        }
        try {
            ReplicationChannel openChannel = channel;
            if (openChannel == null) {
                long waitNanos = nextConnectNanos - clocks.nanos().getAsLong();
                if (waitNanos > 0) {
                    return waitNanos;
                }
                openChannel = new ReplicationChannel(connector.connect());
                openChannel.link().onChange(options.wake());
                channel = openChannel;
                lastReceivedNanos = clocks.nanos().getAsLong();
            }
            return receiveAndAcknowledge(openChannel);
        } catch (HistoryFileReceiver.NoSpaceException | UnsupportedVersionException e) {
            disconnectAndScheduleRetry(String.valueOf(e.getMessage()), REFUSAL_BACKOFF_NANOS);
            return 0;
        } catch (IOException e) {
            disconnectAndScheduleRetry(String.valueOf(e.getMessage()), RETRY_NANOS);
            return 0;
        } catch (RuntimeException e) {
            isFinished = true;
            callbacks.onFailure(e);
            return 0;
        }
    }

    private void disconnectAndScheduleRetry(String problem, long pauseNanos) {
        if (!problem.equals(status.problem())) {
            LOG.warn("the primary {} cannot be followed: {}", primary, problem);
        }
        boolean canServeOldData = fullSync != null && wasConsistentBeforeFullSync;
        closeConnection();
        if (canServeOldData) {
            // Serve the old data again: the full sync did not replace it, and it may be the only remaining copy.
            isConsistent = true;
            callbacks.onDataConsistent();
        }
        nextConnectNanos = clocks.nanos().getAsLong() + pauseNanos;
        updateStatus(PrimaryStatus.Stage.CONNECTING, problem);
    }

    private void closeConnection() {
        ReplicationChannel openChannel = channel;
        channel = null;
        if (openChannel != null) {
            openChannel.close();
        }
        closeFullSync();
        reassembler.clear();
        unsyncedBatches.clear();
        isWaitingForCapacity = false;
        welcome = null;
        handshakeSent = false;
        handshake.reset();
        applied = WalPosition.START;
        synced = WalPosition.START;
        lastAck = null;
    }

    private void closeFullSync() {
        try (FullSyncReceiver _ = fullSync;
                HistoryFileReceiver _ = historyFileReceiver) {
            fullSync = null;
            historyFileReceiver = null;
        } catch (IOException e) {
            LOG.debug("the file of an unfinished copy could not be closed", e);
        }
    }

    /** Handles a bounded number of messages, and acknowledges them. Returns the delay for {@link #step}. */
    private long receiveAndAcknowledge(ReplicationChannel primaryChannel) throws IOException {
        // The link may not read its socket during a step, so the time of a slow step does not count as silence.
        long startNanos = clocks.nanos().getAsLong();
        int messagesLeft = MESSAGES_PER_STEP;
        try {
            while (messagesLeft > 0 && applyRecords()) {
                ReplicationMessage next = primaryChannel.receive();
                if (next == null) {
                    break;
                }
                messagesLeft--;
                lastReceivedNanos = clocks.nanos().getAsLong();
                lastReceivedMillis = clocks.stateMillis().getAsLong();
                handleMessage(primaryChannel, next);
                if (isFinished || channel == null) {
                    return 0;
                }
                if (next instanceof ReplicationMessage.HistoryFileBytes) {
                    // Each file takes two fsyncs, so on a slow disk a whole step can outlast the primary's timeout.
                    sendAckIfDue(primaryChannel);
                }
            }
        } finally {
            // Reads of the replayed records wait for the log, also if the link has failed.
            storage.log().endBatchOrWriteInline();
        }
        sendAckIfDue(primaryChannel);
        if (startNanos - lastReceivedNanos > ReplicationSender.SILENCE_NANOS_MAX) {
            throw new IOException("it does not answer");
        }
        return messagesLeft == 0 ? 0 : HEARTBEAT_NANOS;
    }

    private void handleMessage(ReplicationChannel primaryChannel, ReplicationMessage message) throws IOException {
        switch (message) {
            case ReplicationMessage.Challenge challenge
            when !handshakeSent -> {
                primaryChannel.send(
                        handshake.respond(challenge, replicaOfState.replacesUnrelatedData(), /* isProbe= */ false));
                handshakeSent = true;
            }
            case ReplicationMessage.HistoryFilesOffered offer
            when historyFileReceiver == null && welcome == null -> {
                handshake.checkProof(offer.proof());
                ensureFullSyncAccepted();
                storage.fullSyncHold().acquire();
                historyFileReceiver = new HistoryFileReceiver(storage, primaryChannel, offer.requestsMax());
                historyFileReceiver.startRound();
            }
            case ReplicationMessage.HistoryFileResponse response
            when historyFileReceiver != null ->
                handleHistoryFileResponse(primaryChannel, historyFileReceiver, response);
            case ReplicationMessage.Welcome accepted when welcome == null -> handleWelcome(accepted);
            case ReplicationMessage.Refusal(boolean isPermanent, String reason) ->
                disconnectAndScheduleRetry(reason, isPermanent ? REFUSAL_BACKOFF_NANOS : RETRY_NANOS);
            case ReplicationMessage.SnapshotBytes(byte[] bytes) -> handleSnapshotBytes(bytes);
            case ReplicationMessage.LogBytes(byte[] bytes)
            when welcome != null && fullSync == null -> reassembler.add(bytes);
            case ReplicationMessage.Sent(WalPosition end, boolean isCaughtUp, long offsetMillis) -> {
                callbacks.onClockOffset(offsetMillis);
                handleSentPosition(end, isCaughtUp);
            }
            case ReplicationMessage.SyncRequest() -> storage.log().requestSync();
            default -> throw new IOException("it has sent an unexpected message");
        }
    }

    private void ensureFullSyncAccepted() throws IOException {
        if (!callbacks.acceptsFullSync()) {
            throw new IOException("its log does not have the operations that this server lacks");
        }
    }

    /**
     * Stores a history file response, and advances the full sync. Most files precede the snapshot, so that the primary
     * need not retain its log while they are copied.
     */
    private void handleHistoryFileResponse(
            ReplicationChannel primaryChannel,
            HistoryFileReceiver receiver,
            ReplicationMessage.HistoryFileResponse response)
            throws IOException {
        receiver.handleResponse(response);
        if (!receiver.isIdle()) {
            updateStatus(PrimaryStatus.Stage.COPYING, "");
        } else if (fullSync != null && welcome != null) {
            completeFullSync(fullSync, welcome);
        } else if (!receiver.repeatRound()) {
            primaryChannel.send(new ReplicationMessage.SnapshotRequest());
        }
    }

    private void handleWelcome(ReplicationMessage.Welcome accepted) throws IOException {
        handshake.check(accepted);
        welcome = accepted;
        primaryClock = callbacks.timeOf(accepted.stateMillis(), accepted.offsetMillis());
        callbacks.onClockOffset(accepted.offsetMillis());
        replicationChain = accepted.path() + " " + options.self();
        callbacks.onAccepted(accepted.clientPorts());
        // A snapshot in the manifest announces a full sync.
        if (!accepted.manifest().snapshots().isEmpty()) {
            if (historyFileReceiver == null) {
                throw new UnsupportedVersionException("the primary");
            }
            ensureFullSyncAccepted();
            SnapshotInfo info = accepted.manifest().snapshots().getFirst();
            LOG.info("receiving a full sync of {} bytes from {}", info.bytes(), primary);
            storage.ensureSpace("a copy", info.bytes());
            fullSync = new FullSyncReceiver(storage.files(), storage.directory(), info);
            callbacks.onFullSyncStarted();
            wasConsistentBeforeFullSync = isConsistent;
            isConsistent = false;
            updateStatus(PrimaryStatus.Stage.COPYING, "");
            return;
        }
        adoptHistories(accepted.manifest());
        if (replicaOfState.replacesUnrelatedData()) {
            // Clear the operator's permission to replace unrelated data (--replace). It was not needed, and must not
            // carry over to a later primary.
            persistConsistencyPoint(replicaOfState.completeAt());
        }
        // The replica must hash keys like its primary, and another seed takes effect only when the data is reloaded.
        if (accepted.hashSeed() != storage.hashSeed()) {
            ensureFullSyncAccepted();
            HashSeed.write(storage.files(), storage.directory(), accepted.hashSeed());
            finishAndReopenData();
            return;
        }
        LOG.info("following {}", primary);
        updateStatus(PrimaryStatus.Stage.STREAMING, "");
    }

    /**
     * Adopts the primary's replication histories, which identify the lineage of the data like Redis' replication IDs.
     */
    private void adoptHistories(StorageManifest primaryManifest) throws IOException {
        StorageManifest local = storage.manifest().manifest();
        if (!local.withPrimaryHistories(primaryManifest.histories()).equals(local)) {
            storage.manifest().change(manifest -> manifest.withPrimaryHistories(primaryManifest.histories()));
        }
    }

    /** Stores the sequences from which the data is consistent, and clears the permission to replace unrelated data. */
    private void persistConsistencyPoint(ShardSequenceVector consistentAtSequences) throws IOException {
        ReplicaOfState updatedState = replicaOfState.afterFullSync(consistentAtSequences);
        updatedState.write(storage.files(), storage.directory());
        replicaOfState = updatedState;
    }

    private void finishAndReopenData() {
        isFinished = true;
        closeConnection();
        callbacks.reopen();
    }

    private void handleSnapshotBytes(byte[] bytes) throws IOException {
        FullSyncReceiver incoming = fullSync;
        if (incoming == null) {
            throw new IOException("it has sent a snapshot that was not announced");
        }
        incoming.write(bytes, 0, bytes.length);
        updateStatus(PrimaryStatus.Stage.COPYING, "");
        if (incoming.receivedBytes() >= incoming.expectedBytes()) {
            Objects.requireNonNull(historyFileReceiver).startRound();
        }
    }

    private void completeFullSync(FullSyncReceiver incoming, ReplicationMessage.Welcome announcement)
            throws IOException {
        long discardedOperations = announcement.common().countUntil(storage.sequences());
        if (discardedOperations > 0) {
            LOG.warn(
                    "{} operations of this server are not part of the primary's data; they are kept in a folder"
                            + " damaged-… of {}",
                    discardedOperations,
                    storage.directory());
        }
        incoming.complete(
                announcement.manifest(),
                announcement.hashSeed(),
                primaryClock,
                replicaOfState.afterFullSync(announcement.completeAt()),
                discardedOperations,
                options.clock(),
                options.random());
        finishAndReopenData();
    }

    /** Applies the records that have arrived; false if there is no capacity for the next one. */
    private boolean applyRecords() throws IOException {
        while (isWaitingForCapacity || reassembler.next(record, storage.machine()::sequence)) {
            boolean wasBlocked = isWaitingForCapacity;
            isWaitingForCapacity = !storage.log().hasCapacity(record.bytes())
                    || !storage.historyFiles().hasReplayCapacity();
            if (isWaitingForCapacity) {
                requestWakeupOnCapacity(wasBlocked);
                return false;
            }
            if (wasBlocked && !status.problem().isEmpty()) {
                updateStatus(PrimaryStatus.Stage.STREAMING, "");
            }
            callbacks.replay(record);
        }
        return true;
    }

    private void requestWakeupOnCapacity(boolean wasBlocked) {
        storage.log().endBatch();
        if (!wasBlocked) {
            storage.log().whenCapacity(options.wake());
            storage.historyFiles().whenReplayCapacity(options.wake());
        }
        // Reset the timeout, because nothing is read from the primary while the receiver is blocked.
        lastReceivedNanos = clocks.nanos().getAsLong();
        if (storage.log().capacity() != LogCapacity.ENOUGH
                || !storage.historyFiles().hasDiskSpace()) {
            updateStatus(PrimaryStatus.Stage.STREAMING, "no space is left on the disk of this replica");
        } else if (storage.historyFiles().pausesRecordsForDeletions()
                && !status.problem().equals(DiskHistoryFileStore.DELETION_PAUSE_MESSAGE)) {
            LOG.info(DiskHistoryFileStore.DELETION_PAUSE_MESSAGE);
            updateStatus(PrimaryStatus.Stage.STREAMING, DiskHistoryFileStore.DELETION_PAUSE_MESSAGE);
        }
    }

    private void handleSentPosition(WalPosition end, boolean isCaughtUp) throws IOException {
        if (welcome == null || fullSync != null) {
            // The primary is still preparing or sending the snapshot.
            return;
        }
        if (end.isAfter(applied)) {
            applied = end;
            unsyncedBatches.add(new PositionMapping(end, storage.log().appended()));
        }
        if (unsyncedBatches.size() >= UNSYNCED_BATCHES_MAX) {
            // Force an fsync: the policy may leave it to the OS, but the primary pauses after too many unsynced
            // batches.
            storage.log().requestSync();
        }
        if (!isConsistent && isCaughtUp) {
            // A caught-up replica is consistent even if it has not reached the sequences announced with the snapshot.
            // It may never reach them, if the primary has lost its last operations in a crash.
            persistConsistencyPoint(storage.sequences());
            isConsistent = true;
            callbacks.onDataConsistent();
        }
        if (isCaughtUp) {
            // The hold has kept received history files from being deleted before the data referenced them.
            storage.fullSyncHold().release();
        }
    }

    private void sendAckIfDue(ReplicationChannel primaryChannel) {
        long durable = storage.log().synced();
        for (PositionMapping next = unsyncedBatches.peek();
                next != null && next.local() <= durable;
                next = unsyncedBatches.peek()) {
            synced = unsyncedBatches.remove().primary();
        }
        long now = clocks.nanos().getAsLong();
        ReplicationMessage.Acknowledged ack = new ReplicationMessage.Acknowledged(applied, synced);
        if (handshakeSent && (!ack.equals(lastAck) || now - lastAckNanos >= HEARTBEAT_NANOS)) {
            primaryChannel.send(ack);
            lastAck = ack;
            lastAckNanos = now;
        }
    }

    @Override
    public void close() {
        isFinished = true;
        closeConnection();
        reassembler.close();
    }
}
