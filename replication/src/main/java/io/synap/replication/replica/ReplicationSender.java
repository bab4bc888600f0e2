package io.synap.replication.replica;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalTailer;
import io.synap.replication.log.WalTrimmedException;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The primary's side of the link to one replica. Confined to one thread, which calls {@link #step} repeatedly.
 *
 * <p>It reads the log from its files, so a slow replica costs no memory, and never delays a client.
 */
public final class ReplicationSender implements Closeable {
    /** A full sync whose snapshot is not chosen yet, so that it holds no log while the replica fetches history files. */
    private record PendingFullSync(ReplicationMessage.Hello hello, ShardSequenceVector common, boolean fresh) {}

    static final int VERSION = 1;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationSender.class);

    /** The limit of buffered, unsent bytes. */
    private static final long UNSENT_BYTES_MAX = 1 << 20;

    private static final int FRAME_BYTES = 64 << 10;
    private static final int FRAMES_PER_STEP = 16;
    private static final long HEARTBEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** After this many operations at once, more are about to come, and are sent together. */
    private static final int BUSY_OPERATIONS = 64;

    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    /** A connection without a handshake counts against the replica limit. */
    private static final long HANDSHAKE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    static final long SILENCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

    private final ReplicationStorage source;
    private final ReplicaRegistry replicas;
    private final PrimaryOptions options;
    private final ReplicationClocks timing;
    private final ReplicationChannel channel;
    private final byte[] nonce;
    private final BandwidthLimiter limiter;

    private @Nullable ReplicaProgress replica;
    private @Nullable PendingFullSync pending;
    private @Nullable RunSender runs;
    private @Nullable SnapshotSender snapshot;
    private @Nullable WalTailer tailer;
    /** Whether the tailer is at a record that was not sent completely, and how much of it was. */
    private boolean inRecord;

    private long recordSent;
    /** The operations that were sent completely. */
    private long operationsSent;
    /** When the first operation was executed that was sent since the replica was told a position. */
    private long firstMillis;

    /** The end of the log when it was last looked at. It is looked at again when everything before this was sent. */
    private WalPosition end = WalPosition.START;

    private boolean atEnd = true;
    /** Everything before this log position of the process is before that end. */
    private long included;

    private WalPosition announced = WalPosition.START;
    private long announcedWritten = ReplicaProgress.NOTHING;
    /** The log position up to which the replica was asked to sync. */
    private long syncAsked;

    private long announcedNanos;
    private long heardNanos;
    private boolean copySent;
    private boolean over;
    /** The history that the replica knows as the current one. */
    private @Nullable ReplicationHistoryId history;

    /** @param nonce random bytes */
    public ReplicationSender(
            ReplicationStorage source,
            ReplicaRegistry replicas,
            PrimaryOptions options,
            ReplicationClocks timing,
            ReplicationLink link,
            byte[] nonce) {
        this.source = source;
        this.replicas = replicas;
        this.options = options;
        this.timing = timing;
        this.channel = new ReplicationChannel(link);
        this.nonce = nonce;
        this.limiter = new BandwidthLimiter(options.bytesPerSecondMax(), timing.nanos());
        this.heardNanos = timing.nanos().getAsLong();
        replicas.wakeFeeds(options.wake());
        channel.send(new ReplicationMessage.Challenge(VERSION, nonce));
    }

    /** Tells a replica that this server cannot have replicas now, and ends the link. */
    public static void refuse(ReplicationLink link, String reason) {
        new ReplicationChannel(link).send(new ReplicationMessage.Refusal(false, reason));
        link.close();
    }

    /**
     * Does a limited part of the work.
     *
     * @return after how many nanoseconds it must be called again at the latest; 0 if there is more to do
     * @throws IOException if the link has ended, or must end
     */
    public long step() throws IOException {
        for (ReplicationMessage next = channel.receive(); next != null && !over; next = channel.receive()) {
            heardNanos = timing.nanos().getAsLong();
            take(next);
        }
        if (over) {
            return 0;
        }
        if (timing.nanos().getAsLong() - heardNanos > (isAccepted() ? SILENCE_NANOS_MAX : HANDSHAKE_NANOS_MAX)) {
            throw new IOException("the replica does not answer");
        }
        if (runs != null && !runs.isIdle()) {
            heartbeat();
            return sendRuns(runs);
        }
        if (copySent) {
            return HEARTBEAT_NANOS;
        }
        heartbeat();
        try {
            if (snapshot != null) {
                return sendSnapshot(snapshot);
            }
            return tailer == null ? HEARTBEAT_NANOS : sendLog(tailer);
        } catch (WalTrimmedException trimmed) {
            return tooSlow();
        } catch (CorruptDataException damaged) {
            LOG.error(
                    "a file cannot be read for a replica, which receives a fresh snapshot instead: {}",
                    damaged.describe());
            replicas.requireFullSync(Objects.requireNonNull(replica).name);
            // The log after that full sync must not begin before the damage.
            source.log().requestSegment();
            throw damaged;
        }
    }

    private boolean isAccepted() {
        return replica != null || runs != null;
    }

    private void take(ReplicationMessage message) throws IOException {
        switch (message) {
            case ReplicationMessage.Hello hello when !isAccepted() -> handshake(hello);
            case ReplicationMessage.RunHello hello when !isAccepted() -> handshake(hello);
            case ReplicationMessage.Acknowledged(WalPosition applied, WalPosition synced) -> confirm(applied, synced);
            case ReplicationMessage.RunRequest request when runs != null -> runs.add(request);
            case ReplicationMessage.SnapshotWanted() when pending != null -> chooseSnapshot(pending);
            default -> throw new IOException("the replica has sent an unexpected message");
        }
    }

    private long tooSlow() {
        reject(
                true,
                "the replica is too slow, and the log that it needs was deleted; it receives a copy later. If this"
                        + " happens again, raise replication.log_bytes_max on the primary");
        return 0;
    }

    /** Shows the replica that this server is alive, also while there is nothing to send or the rate is limited. */
    private void heartbeat() {
        long now = timing.nanos().getAsLong();
        if (replica != null && now - announcedNanos >= HEARTBEAT_NANOS) {
            channel.send(new ReplicationMessage.Sent(announced, false, offset()));
            announcedNanos = now;
        }
    }

    private OptionalLong offset() {
        return OptionalLong.of(timing.offsetMillis().getAsLong());
    }

    private void handshake(ReplicationMessage.RunHello hello) {
        ReplicaAdmission.Refused refused =
                new ReplicaAdmission(source, replicas, options).authenticate(hello.proof(), nonce, hello.nonce());
        if (refused == null) {
            offerRuns(hello.nonce());
        } else {
            reject(refused.lasting(), refused.reason());
        }
    }

    private void offerRuns(byte[] replicaNonce) {
        runs = new RunSender(source.runs());
        channel.send(new ReplicationMessage.RunsOffered(options.secret().proof("primary", replicaNonce, nonce)));
    }

    private void handshake(ReplicationMessage.Hello hello) throws IOException {
        switch (new ReplicaAdmission(source, replicas, options).decide(hello, nonce, channel.link())) {
            case ReplicaAdmission.Refused(boolean lasting, String reason) -> reject(lasting, reason);
            case ReplicaAdmission.Accepted accepted -> accept(hello, accepted.common());
        }
    }

    private void reject(boolean lasting, String reason) {
        LOG.warn("the replica at {} is refused: {}", channel.link().peer(), reason);
        channel.send(new ReplicationMessage.Refusal(lasting, reason));
        over = true;
    }

    private void accept(ReplicationMessage.Hello hello, @Nullable ShardSequenceVector common) throws IOException {
        if (hello.asks()) {
            welcome(hello, null, ShardSequenceVector.ZERO);
            over = true;
            return;
        }
        boolean contained = common != null && common.equals(hello.sequences());
        boolean readable = !replicas.takeFullSyncRequest(hello.name());
        WalTailer from = contained && readable ? follow(hello.sequences()) : null;
        if (from == null && options.level().getAsInt() > hello.levelMax()) {
            reject(true, ReplicaAdmission.levelTooHigh(options));
            return;
        }
        ShardSequenceVector shared = common == null ? ShardSequenceVector.ZERO : common;
        // A replica that needs a full sync right after one can have found it damaged.
        boolean fresh = !readable || replicas.wasSentCopy(hello.name());
        ReplicaProgress opened = new ReplicaProgress(
                hello.name(),
                channel.link().peer(),
                hello.clientPorts(),
                from == null ? WalPosition.START : from.start(),
                shared,
                timing.stateMillis().getAsLong());
        replica = opened;
        replicas.opened(opened);
        if (from == null && hello.levelMax() < ReplicationMessage.Hello.RUNS_LEVEL) {
            chooseSnapshot(new PendingFullSync(hello, shared, fresh));
        } else if (from == null) {
            pending = new PendingFullSync(hello, shared, fresh);
            offerRuns(hello.nonce());
        } else {
            source.log().holds().hold(hello.name(), from.start().segment());
            welcome(hello, null, shared);
            opened.stage(ReplicaStatus.Stage.STREAMING);
            tailer = from;
        }
    }

    private void chooseSnapshot(PendingFullSync sync) throws IOException {
        pending = null;
        snapshot = new SnapshotSender(source, sync.hello().name(), sync.fresh(), options.wake(), chosen -> {
            if (runs != null) {
                runs.holdSnapshotRuns();
            }
            welcome(sync.hello(), chosen, sync.common());
        });
    }

    private @Nullable WalTailer follow(ShardSequenceVector sequences) {
        try {
            return source.log().follow(sequences);
        } catch (WalTrimmedException trimmed) {
            return null;
        }
    }

    /** Whether everything was said, so that the link must be closed. */
    public boolean isOver() {
        return over;
    }

    private void welcome(ReplicationMessage.Hello hello, @Nullable SnapshotInfo chosen, ShardSequenceVector common) {
        StorageManifest histories = new StorageManifest(
                source.manifest().manifest().histories(), chosen == null ? List.of() : List.of(chosen), 0);
        history = histories.history().id();
        channel.send(new ReplicationMessage.Welcome(
                options.secret().proof("primary", hello.nonce(), nonce),
                histories,
                source.hashSeed(),
                source.sequences(),
                common,
                timing.stateMillis().getAsLong(),
                options.path().get(),
                options.clientPorts().get(),
                offset()));
    }

    private void confirm(WalPosition applied, WalPosition synced) throws IOException {
        ReplicaProgress opened = replica;
        if (opened == null) {
            throw new IOException("the replica has sent no handshake");
        }
        long before = opened.syncedEnd().segment();
        opened.confirmed(applied, synced, timing.stateMillis().getAsLong());
        long now = opened.syncedEnd().segment();
        if (now != before) {
            source.log().holds().hold(opened.name, now);
        }
        replicas.confirmed();
    }

    private long sendRuns(RunSender sender) throws IOException {
        for (int i = 0; i < FRAMES_PER_STEP && !sender.isIdle(); i++) {
            long pause = mayPause();
            if (pause > 0) {
                return pause;
            }
            count(channel.send(sender.next()));
            // A server that only fetches files sends no heartbeats, but it has read what was sent before.
            heardNanos = timing.nanos().getAsLong();
        }
        return 0;
    }

    private long sendSnapshot(SnapshotSender sender) throws IOException {
        if (sender.isOutdated()) {
            return tooSlow();
        }
        for (int i = 0; i < FRAMES_PER_STEP; i++) {
            long pause = mayPause();
            if (pause > 0) {
                return pause;
            }
            byte @Nullable [] bytes = sender.next();
            if (bytes == null) {
                return HEARTBEAT_NANOS;
            }
            channel.send(new ReplicationMessage.SnapshotBytes(bytes));
            count(bytes.length);
            if (sender.isComplete()) {
                // The replica ends the link when it has everything. Ended here, it could lose what it has not read yet.
                copySent = true;
                Objects.requireNonNull(replica).copySent();
                replicas.copied(true);
                return HEARTBEAT_NANOS;
            }
        }
        return 0;
    }

    /** The delay before the next send; 0 if it can be sent now. */
    private long mayPause() {
        return channel.link().unsentBytes() >= UNSENT_BYTES_MAX ? HEARTBEAT_NANOS : limiter.pauseNanos();
    }

    private void count(long bytes) {
        limiter.spend(bytes);
        replicas.sent(bytes);
    }

    private long sendLog(WalTailer log) throws IOException {
        ReplicaProgress to = Objects.requireNonNull(replica);
        boolean looked = atEnd;
        if (looked) {
            refreshEnd();
        }
        if (!source.manifest().manifest().history().id().equals(history)) {
            throw new IOException("another history has started, which the replica learns when it connects again");
        }
        long sentBefore = operationsSent;
        long writtenBefore = announcedWritten;
        for (int i = 0; i < FRAMES_PER_STEP; i++) {
            long pause = to.isBehind() ? HEARTBEAT_NANOS : mayPause();
            if (pause > 0) {
                return pause;
            }
            long before = operationsSent;
            byte[] frame = new byte
                    [(int) Math.min(FRAME_BYTES, ReplicationChannel.HEADER_BYTES + log.bytesLeft(end) - recordSent)];
            int filled = fill(frame, log);
            to.read(log.position(), log.operations(), inRecord ? log.time() : 0);
            replicas.sentOperations(operationsSent - before);
            if (filled > ReplicationChannel.HEADER_BYTES) {
                channel.sendLog(filled == frame.length ? frame : Arrays.copyOf(frame, filled));
                count(filled);
            }
            if (!inRecord || recordSent == 0) {
                sendPosition(to, inRecord ? log.recordStart() : end, inRecord ? announcedWritten : included);
            }
            if (!inRecord) {
                atEnd = true;
                requestReplicaSync();
                if (!looked) {
                    // The log can have grown in earlier steps, which were woken for it.
                    return 0;
                }
                boolean busy = operationsSent - sentBefore > BUSY_OPERATIONS;
                return busy && replicas.wanted() <= writtenBefore ? LINGER_NANOS : HEARTBEAT_NANOS;
            }
        }
        return 0;
    }

    private void refreshEnd() {
        // In this order, so that the stored positions include the others.
        long synced = source.log().synced();
        long written = source.log().written();
        WalPosition stored = source.log().storedEnd();
        end = source.log().readableEnd();
        included = stored.isAfter(end) ? synced : written;
        atEnd = false;
    }

    private void requestReplicaSync() {
        // Earlier clients must not wait for what a later one has written.
        long wanted = Math.min(replicas.wantedOnDisk(), announcedWritten);
        if (wanted > syncAsked) {
            syncAsked = wanted;
            channel.send(new ReplicationMessage.SyncWanted());
        }
    }

    /**
     * Fills a frame with whole records, or with a part of one that is larger than a frame, after its header.
     */
    private int fill(byte[] frame, WalTailer log) throws IOException {
        int filled = ReplicationChannel.HEADER_BYTES;
        while (inRecord || log.nextRecord(end)) {
            inRecord = true;
            firstMillis = firstMillis == 0 ? log.time() : firstMillis;
            long left = log.recordBytes() - recordSent;
            if (filled > ReplicationChannel.HEADER_BYTES && left > frame.length - filled) {
                return filled;
            }
            int part = (int) Math.min(left, frame.length - filled);
            RawMemory.copy(log.record() + recordSent, frame, filled, part);
            filled += part;
            recordSent += part;
            if (part < left) {
                return filled;
            }
            inRecord = false;
            recordSent = 0;
            operationsSent = log.operations();
        }
        return filled;
    }

    /** Tells the replica how far it has everything, which it acknowledges. */
    private void sendPosition(ReplicaProgress to, WalPosition until, long written) {
        if (until.isAfter(announced)) {
            to.sent(
                    until,
                    written,
                    operationsSent,
                    firstMillis == 0 ? timing.stateMillis().getAsLong() : firstMillis);
            firstMillis = 0;
            channel.send(new ReplicationMessage.Sent(until, !inRecord, offset()));
            announced = until;
            announcedWritten = written;
            announcedNanos = timing.nanos().getAsLong();
        } else if (written > announcedWritten) {
            // The end was read just after the log had grown, and the log position just before.
            announcedWritten = written;
            to.includes(written);
            replicas.confirmed();
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
        ReplicaProgress opened = replica;
        if (opened != null) {
            opened.stage(ReplicaStatus.Stage.AWAY);
        }
        try (RunSender _ = runs;
                SnapshotSender _ = snapshot;
                WalTailer _ = tailer) {
            if ((pending != null || snapshot != null) && !copySent) {
                replicas.copied(false);
            }
        }
    }
}
