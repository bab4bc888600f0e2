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
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's side: connects to the primary, and continues its log here. Confined to one thread, which calls {@link #step}
 * repeatedly, except {@link #status} and {@link #path}.
 */
public final class ReplicationReceiver implements Closeable {
    /** Opens links to the primary. */
    @FunctionalInterface
    public interface Connector {
        /** Waits until the link is open. */
        ReplicationLink connect() throws IOException;
    }

    /** A position of the primary's log, and that of this server's log with the same content. */
    private record Mark(WalPosition primary, long own) {}

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationReceiver.class);
    private static final int UNSYNCED_MAX = 1024;
    private static final int MESSAGES_PER_STEP = 64;
    private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REFUSED_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ReplicationStorage source;
    private final ReplicaCallbacks node;
    private final ReplicaOptions options;
    private final String primary;
    private final ReplicaHandshake handshake;
    private final ReplicationClocks timing;
    private final Connector connector;
    private final WalRecordReassembler records = new WalRecordReassembler();
    private final WalRecordBuilder record = new WalRecordBuilder();
    private final ArrayDeque<Mark> unsynced = new ArrayDeque<>();

    private ReplicaOfState following;
    private @Nullable ReplicationChannel channel;
    private @Nullable RunReceiver runs;
    private @Nullable FullSyncReceiver copy;
    private ReplicationMessage.@Nullable Welcome welcome;
    /** The primary's state time on the local clock, as of the handshake. */
    private PersistedClock time = PersistedClock.NONE;

    /** Whether the record was read, but not applied, because the log or the unwritten history is at its limit. */
    private boolean blocked;

    /** Whether the primary knows this server, so that it expects to hear from it. */
    private boolean handshakeDone;

    private boolean complete;
    /** Whether the data could be shown before the copy began that is being received. */
    private boolean completeBefore;

    private boolean over;
    private WalPosition applied = WalPosition.START;
    private WalPosition synced = WalPosition.START;
    private ReplicationMessage.@Nullable Acknowledged confirmed;
    private long confirmedNanos;
    private long retryNanos;
    private long heardNanos;

    private volatile PrimaryStatus status;
    private volatile long heardMillis = -1;
    private volatile String path;

    /** @param complete whether the present data can be shown */
    public ReplicationReceiver(
            ReplicationStorage source,
            ReplicaCallbacks node,
            ReplicaOptions options,
            ReplicationClocks timing,
            Connector connector,
            boolean complete) {
        this.source = source;
        this.node = node;
        this.options = options;
        this.following = options.following();
        this.primary = following.primary();
        this.handshake = new ReplicaHandshake(source, options);
        this.timing = timing;
        this.connector = connector;
        this.complete = complete;
        this.retryNanos = timing.nanos().getAsLong();
        this.path = options.self();
        this.status = new PrimaryStatus(primary, PrimaryStatus.Stage.CONNECTING, "", 0, 0, heardMillis);
    }

    /** The servers from the first primary to this one. */
    public String path() {
        return path;
    }

    public PrimaryStatus status() {
        PrimaryStatus now = status;
        long heard = heardMillis;
        long silent = heard < 0 ? -1 : Math.max(0, timing.stateMillis().getAsLong() - heard);
        return new PrimaryStatus(now.address(), now.stage(), now.problem(), now.copiedBytes(), now.copyBytes(), silent);
    }

    private void show(PrimaryStatus.Stage stage, String problem) {
        long received = (runs == null ? 0 : runs.receivedBytes()) + (copy == null ? 0 : copy.received());
        long expected = (runs == null ? 0 : runs.expectedBytes()) + (copy == null ? 0 : copy.expected());
        status = new PrimaryStatus(primary, stage, problem, received, expected, -1);
    }

    /**
     * Does a limited part of the work.
     *
     * @return after how many nanoseconds it must be called again at the latest; 0 if there is more to do
     */
    public long step() {
        if (over) {
            return HEARTBEAT_NANOS;
        }
        try {
            ReplicationChannel open = channel;
            if (open == null) {
                long wait = retryNanos - timing.nanos().getAsLong();
                if (wait > 0) {
                    return wait;
                }
                open = new ReplicationChannel(connector.connect());
                open.link().onChange(options.wake());
                channel = open;
                heardNanos = timing.nanos().getAsLong();
            }
            return receive(open);
        } catch (RunReceiver.NoSpaceException full) {
            disconnect(String.valueOf(full.getMessage()), REFUSED_NANOS);
            return 0;
        } catch (IOException failed) {
            disconnect(String.valueOf(failed.getMessage()), RETRY_NANOS);
            return 0;
        } catch (RuntimeException different) {
            over = true;
            node.failed(different);
            return 0;
        }
    }

    private void disconnect(String problem, long pauseNanos) {
        if (!problem.equals(status.problem())) {
            LOG.warn("the primary {} cannot be followed: {}", primary, problem);
        }
        boolean abandoned = copy != null && completeBefore;
        endLink();
        if (abandoned) {
            // The data that the copy was to replace is still here, and may be the last there is.
            complete = true;
            node.complete();
        }
        retryNanos = timing.nanos().getAsLong() + pauseNanos;
        show(PrimaryStatus.Stage.CONNECTING, problem);
    }

    private void endLink() {
        ReplicationChannel open = channel;
        channel = null;
        if (open != null) {
            open.close();
        }
        endCopy();
        records.clear();
        unsynced.clear();
        blocked = false;
        welcome = null;
        handshakeDone = false;
        handshake.end();
        applied = WalPosition.START;
        synced = WalPosition.START;
        confirmed = null;
    }

    private void endCopy() {
        try (FullSyncReceiver _ = copy;
                RunReceiver _ = runs) {
            copy = null;
            runs = null;
        } catch (IOException failed) {
            LOG.debug("the file of an unfinished copy could not be closed", failed);
        }
    }

    private long receive(ReplicationChannel from) throws IOException {
        int left = MESSAGES_PER_STEP;
        while (left > 0 && applyRecords()) {
            ReplicationMessage next = from.receive();
            if (next == null) {
                break;
            }
            left--;
            heardNanos = timing.nanos().getAsLong();
            heardMillis = timing.stateMillis().getAsLong();
            take(from, next);
            if (over || channel == null) {
                return 0;
            }
        }
        source.log().endBatch();
        acknowledge(from);
        if (timing.nanos().getAsLong() - heardNanos > ReplicationSender.SILENCE_NANOS_MAX) {
            throw new IOException("it does not answer");
        }
        return left == 0 ? 0 : HEARTBEAT_NANOS;
    }

    private void take(ReplicationChannel from, ReplicationMessage message) throws IOException {
        switch (message) {
            case ReplicationMessage.Challenge challenge
            when !handshakeDone -> {
                from.send(handshake.respond(challenge, following.replaces(), false));
                handshakeDone = true;
            }
            case ReplicationMessage.RunsOffered(byte[] proof)
            when runs == null && welcome == null -> {
                handshake.checkProof(proof);
                source.fullSyncHold().acquire();
                runs = new RunReceiver(source, from);
                runs.startRound();
            }
            case ReplicationMessage.RunResponse response when runs != null -> takeRuns(from, runs, response);
            case ReplicationMessage.Welcome accepted when welcome == null -> begin(accepted);
            case ReplicationMessage.Refusal(boolean lasting, String reason) ->
                disconnect(reason, lasting ? REFUSED_NANOS : RETRY_NANOS);
            case ReplicationMessage.SnapshotBytes(byte[] bytes) -> addToCopy(bytes);
            case ReplicationMessage.LogBytes(byte[] bytes) when welcome != null && copy == null -> records.add(bytes);
            case ReplicationMessage.Sent(WalPosition end, boolean current, OptionalLong offsetMillis) -> {
                offsetMillis.ifPresent(node::clockOffset);
                reached(end, current);
            }
            case ReplicationMessage.SyncWanted() -> source.log().requestSync();
            default -> throw new IOException("it has sent an unexpected message");
        }
    }

    /** Most files precede the snapshot, so that the primary need not keep its log while they are copied. */
    private void takeRuns(ReplicationChannel from, RunReceiver receiver, ReplicationMessage.RunResponse response)
            throws IOException {
        receiver.take(response);
        if (!receiver.isIdle()) {
            show(PrimaryStatus.Stage.COPYING, "");
        } else if (copy != null && welcome != null) {
            completeCopy(copy, welcome);
        } else if (!receiver.repeatRound()) {
            from.send(new ReplicationMessage.SnapshotWanted());
        }
    }

    private void begin(ReplicationMessage.Welcome accepted) throws IOException {
        handshake.check(accepted);
        welcome = accepted;
        time = node.timeOf(accepted.stateMillis(), accepted.offsetMillis());
        accepted.offsetMillis().ifPresent(node::clockOffset);
        path = accepted.path() + " " + options.self();
        node.accepted(accepted.clientPorts());
        if (!accepted.manifest().snapshots().isEmpty()) {
            SnapshotInfo info = accepted.manifest().snapshots().getFirst();
            LOG.info("receiving a full sync of {} bytes from {}", info.bytes(), primary);
            source.ensureSpace("a copy", info.bytes());
            source.fullSyncHold().acquire();
            copy = new FullSyncReceiver(source.files(), source.directory(), info);
            node.copying();
            completeBefore = complete;
            complete = false;
            show(PrimaryStatus.Stage.COPYING, "");
            return;
        }
        adopt(accepted.manifest());
        if (following.replaces()) {
            // Nothing had to be replaced, and a later primary must ask again.
            keepCopied(following.completeAt());
        }
        if (accepted.hashSeed() != source.hashSeed()) {
            HashSeed.write(source.files(), source.directory(), accepted.hashSeed());
            reopen();
            return;
        }
        LOG.info("following {}", primary);
        show(PrimaryStatus.Stage.STREAMING, "");
    }

    /** From here on the present data belongs to the primary's current history. */
    private void adopt(StorageManifest theirs) throws IOException {
        StorageManifest own = source.manifest().manifest();
        if (!own.following(theirs.histories()).equals(own)) {
            source.manifest().change(present -> present.following(theirs.histories()));
        }
    }

    private void keepCopied(ShardSequenceVector completeAt) throws IOException {
        ReplicaOfState copied = following.copied(completeAt);
        copied.write(source.files(), source.directory());
        following = copied;
    }

    private void reopen() {
        over = true;
        endLink();
        node.reopen();
    }

    private void addToCopy(byte[] bytes) throws IOException {
        FullSyncReceiver incoming = copy;
        ReplicationMessage.Welcome from = welcome;
        if (incoming == null || from == null) {
            throw new IOException("it has sent a snapshot that was not announced");
        }
        incoming.write(bytes, 0, bytes.length);
        show(PrimaryStatus.Stage.COPYING, "");
        if (incoming.received() < incoming.expected()) {
            return;
        }
        if (runs == null) {
            // A primary of an earlier version has no history files.
            completeCopy(incoming, from);
        } else {
            runs.startRound();
        }
    }

    private void completeCopy(FullSyncReceiver incoming, ReplicationMessage.Welcome from) throws IOException {
        long givenUp = from.common().countUntil(source.sequences());
        if (givenUp > 0) {
            LOG.warn(
                    "{} operations of this server are not part of the primary's data; they are kept in a folder"
                            + " damaged-… of {}",
                    givenUp,
                    source.directory());
        }
        incoming.complete(
                from.manifest(),
                from.hashSeed(),
                time,
                following.copied(from.completeAt()),
                givenUp,
                options.clock(),
                options.random());
        reopen();
    }

    /** Applies the records that have arrived; false if there is no capacity for the next one. */
    private boolean applyRecords() throws IOException {
        while (blocked || records.next(record, source.machine()::sequence)) {
            boolean waited = blocked;
            blocked =
                    !source.log().hasCapacity(record.bytes()) || !source.runs().hasReplayCapacity();
            if (blocked) {
                awaitCapacity(waited);
                return false;
            }
            if (waited && !status.problem().isEmpty()) {
                show(PrimaryStatus.Stage.STREAMING, "");
            }
            node.replay(record);
        }
        return true;
    }

    private void awaitCapacity(boolean waited) {
        source.log().endBatch();
        if (!waited) {
            source.log().whenCapacity(options.wake());
            source.runs().whenReplayCapacity(options.wake());
        }
        // The primary may be silent meanwhile, because nothing that it sends is read.
        heardNanos = timing.nanos().getAsLong();
        if (source.log().capacity() != LogCapacity.ENOUGH || !source.runs().hasDiskSpace()) {
            show(PrimaryStatus.Stage.STREAMING, "no space is left on the disk of this replica");
        }
    }

    private void reached(WalPosition end, boolean current) throws IOException {
        if (welcome == null || copy != null) {
            // The primary is still preparing or sending the snapshot.
            return;
        }
        if (end.isAfter(applied)) {
            applied = end;
            unsynced.add(new Mark(end, source.log().appended()));
        }
        if (unsynced.size() >= UNSYNCED_MAX) {
            // The fsync policy can be to leave it to the operating system, and the primary waits at some point.
            source.log().requestSync();
        }
        if (!complete && current) {
            // The sequences that the copy was announced with may not come: a primary can lose its last operations.
            keepCopied(source.sequences());
            complete = true;
            node.complete();
        }
        if (current) {
            source.fullSyncHold().release();
        }
    }

    private void acknowledge(ReplicationChannel to) {
        long durable = source.log().synced();
        for (Mark next = unsynced.peek(); next != null && next.own() <= durable; next = unsynced.peek()) {
            synced = unsynced.remove().primary();
        }
        long now = timing.nanos().getAsLong();
        ReplicationMessage.Acknowledged state = new ReplicationMessage.Acknowledged(applied, synced);
        if (handshakeDone && (!state.equals(confirmed) || now - confirmedNanos >= HEARTBEAT_NANOS)) {
            to.send(state);
            confirmed = state;
            confirmedNanos = now;
        }
    }

    @Override
    public void close() {
        over = true;
        endLink();
        records.close();
    }
}
