package io.synap.replication.log;

import io.synap.protocol.thread.Threads;
import io.synap.replication.history.ShardSequenceVector;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of a cluster member, on top of Raft (Ongaro and Ousterhout, "In Search of an Understandable
 * Consensus Algorithm", 2014). Thread-safe; {@link #applyCommitted} is confined to one thread.
 *
 * <p>The leader executes an operation first, and then appends it here. A proposer thread batches the records into Raft
 * entries. When an entry is committed, every member appends its records to its local {@link OperationLog}, which holds
 * only committed operations. Followers also execute them. The leader advances {@link #synced}, which releases the
 * replies.
 *
 * <p>Reads are linearizable, because each waits until a quorum has confirmed the leadership after its {@link #readBarrier}.
 * The commit of a later entry does that, or else a round of heartbeats, as in the ReadIndex of Ongaro's dissertation
 * (section 6.4). With a leader lease, reads need no barrier for a short time after each commit.
 *
 * <p>An entry contains several records, or a chunk of a large one:
 *
 * <pre>
 *  0  i64  the term in which its operations were executed
 *  8  u8   the number of uncommitted entries with this one, if they are more than four; otherwise 0
 *  9  u56  its number in that term, from 1
 * 16  the records in the format of the log, without checksums
 * </pre>
 *
 * <p>All members ignore an entry whose number or sequences leave a gap, or that was committed in another term than it
 * was executed in. The leader that proposed it steps down.
 *
 * <p>A leader that steps down may have executed operations that are never committed, so its state must be reloaded, and
 * this instance never leads again. A leadership transfer commits everything first, and needs no reload.
 */
public final class ReplicatedLog implements WriteAheadLog, Closeable {
    /** Proposes an entry to Raft. Each member receives committed entries by {@link #applyCommitted}. */
    @FunctionalInterface
    public interface Proposer {
        void propose(byte[] entry);

        /**
         * Starts a round of heartbeats, which ends in {@link #onLeadershipConfirmed} for this log position or a later one.
         *
         * @return false if no heartbeats can confirm this term, so that an entry must be proposed
         */
        default boolean confirmLeadership(long term, long position) {
            return false;
        }
    }

    /** Executes the leader's operations on a follower, and appends them with {@link #appendReplayed}. */
    @FunctionalInterface
    public interface Replayer {
        void replay(WalRecordBuilder record) throws IOException;

        /**
         * Runs before each entry of another member. Only this method may wait for a snapshot, because a snapshot waits
         * for {@link ReplicatedLog#sequences}, which advance at the end of an entry.
         */
        default void beforeEntry() throws IOException {}
    }

    /**
     * An entry that was proposed and is not committed yet.
     *
     * @param endPosition the log position after its last complete record
     * @param proposedNanos the {@link System#nanoTime} of the proposal
     */
    private record Proposal(long number, int bytes, long endPosition, long proposedNanos) {}

    static final int ENTRY_BYTES_MAX = 1 << 20;
    static final int HEADER_BYTES = 16;

    /** The position of the count of uncommitted entries in the word that has an entry's number. */
    static final int IN_FLIGHT_SHIFT = 56;

    /** The most uncommitted entries. */
    public static final int IN_FLIGHT_MAX = 32;

    /**
     * The most uncommitted entries on a fast network. An entry without a count
     * implies this bound, so it must be the same in all versions.
     */
    static final int SHALLOW_IN_FLIGHT_MAX = 4;

    private static final long IN_FLIGHT_BYTES_MAX = (long) SHALLOW_IN_FLIGHT_MAX * ENTRY_BYTES_MAX;

    /** The longest lease. The next leader waits for its end, so it must be the same in all versions. */
    public static final long LEASE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** A member's disk counts as full without space for this much: the Raft log's open segment and the next one. */
    private static final long FULL_DISK_BYTES = 16 << 20;

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long NOT_LEADING = -1;

    private final OperationLog localLog;
    private final long leaseNanosMax;
    private volatile long leaseNanos;

    /** Set permanently when this leader steps down, with the reason. */
    private final WalFailureLatch failure = new WalFailureLatch();

    /** Delays a proposal briefly to collect a larger batch, like Kafka's {@code linger.ms}. */
    private final RaftProposalPacer pacer = new RaftProposalPacer();

    private final WalAppendBuffer appendBuffer;
    private final CommittedEntryApplier applier;
    private final List<LogPositionListener> commitListeners = new CopyOnWriteArrayList<>();
    private final ArrayDeque<Proposal> inFlight = new ArrayDeque<>(); // guarded by itself
    private long inFlightBytes; // guarded by inFlight

    /** The last read barrier that heartbeats have confirmed. Guarded by {@link #inFlight}. */
    private long confirmedPosition;

    /** The largest record that was refused for lack of disk space since the last {@link #takeRefusedBytes}. */
    private final AtomicLong refusedBytes = new AtomicLong();

    private volatile long leaderTerm = NOT_LEADING;
    /** The thread that proposes entries; null while this member does not propose. */
    private volatile @Nullable Thread proposerThread;

    private volatile @Nullable Proposer proposer;
    // Confined to the thread that proposes.
    private @Nullable RaftEntryBatcher batcher;
    private long lastProposedNumber;
    private boolean hasProposedAsLeader;

    /**
     * The log position before which everything is committed. A log position counts the bytes that were added to the
     * append buffer. Written under {@link #inFlight}.
     */
    private volatile long commitPosition;

    /** The {@link System#nanoTime} until which this leader serves reads without confirming its leadership. */
    private volatile long leaseEndNanos;
    /** The last log position that was appended as a read barrier. */
    private volatile long lastReadBarrier;

    /** The log position for which clients wait during a leadership transfer; 0 otherwise. */
    private volatile long transferBarrier;

    private volatile boolean closed;

    /**
     * Creates the log in the follower role.
     *
     * @param sequences the sequences that the local log contains
     * @param leaseNanos the duration of the read lease, from the proposal of the last committed entry; 0 disables lease
     *     reads
     */
    public ReplicatedLog(OperationLog localLog, WalOptions options, ShardSequenceVector sequences, long leaseNanos) {
        this.localLog = localLog;
        this.leaseNanosMax = leaseNanos;
        this.leaseNanos = leaseNanos;
        this.appendBuffer = new WalAppendBuffer(options, failure);
        this.applier = new CommittedEntryApplier(sequences);
        localLog.deferWrites();
    }

    // --- The leader ---

    /** Makes this member the leader for a term, and starts proposing. It may append from then on. */
    public void becomeLeader(long newTerm, Proposer raftProposer) {
        if (leaderTerm != NOT_LEADING) {
            throw new IllegalStateException("this member leads already, or has to load its state again");
        }
        leaseEndNanos = System.nanoTime();
        // If this term already has entries, this member is resuming after a failed leadership transfer. It uses no read
        // lease for the rest of the term, because the transfer's target can still take over.
        leaseNanos = newTerm == lastExecutionTerm() && lastEntryNumber() > 0 ? 0 : leaseNanosMax;
        // A member can lead again in the same term, if its leadership transfer has failed.
        long lastNumberInTerm = newTerm == lastExecutionTerm() ? lastEntryNumber() : 0;
        // Do not reuse a barrier of an earlier leadership: it counts as committed even if it was never proposed.
        lastReadBarrier = 0;
        leaderTerm = newTerm;
        transferBarrier = 0;
        batcher = new RaftEntryBatcher(appendBuffer, ENTRY_BYTES_MAX);
        lastProposedNumber = lastNumberInTerm;
        hasProposedAsLeader = false;
        proposer = raftProposer;
        startProposing();
    }

    private void startProposing() {
        if (!localLog.isStepped()) {
            Thread proposing = Thread.ofPlatform().name("synap-agreed-log").unstarted(this::runProposer);
            proposerThread = proposing;
            appendBuffer.setConsumer(proposing);
            proposing.start();
        }
    }

    /** Sets the network round trip to a quorum, which decides how many small entries overlap. */
    public void setRoundTrip(long nanos) {
        pacer.setRoundTrip(nanos);
    }

    /** Steps down: the commit position does not advance any more. */
    public void stepDown(Throwable reason) {
        failure.set(reason);
        appendBuffer.wakeCapacityWaiters();
        appendBuffer.wakeConsumer();
    }

    /** Adds a listener for the end of the leadership. It must not wait. */
    public void onStepDown(Consumer<Throwable> listener) {
        failure.addListener(listener);
    }

    /**
     * Appends a digest (a checksum of a shard's state), with which the followers detect divergence. Like an operation,
     * it must be appended under the shard's lock.
     */
    public void append(ShardDigest digest) {
        appendBuffer.append(digest);
    }

    /**
     * Sets the listener that compares this member's state with the leader's digests. Call this before the first
     * {@link #applyCommitted}.
     */
    public void onDigest(Consumer<ShardDigest> listener) {
        applier.onDigest(listener);
    }

    /**
     * Ends the leadership cleanly, so that no reload is needed. The caller must have stopped all writes. Waits until
     * everything is committed; reads are then held until {@link #completeTransferAsFollower} or {@link #becomeLeader}.
     *
     * @return whether the leadership has ended; false if the commit times out and this member still leads
     */
    public boolean commitAllAndStopLeading(long timeoutMillis) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        long endPosition = appendBuffer.appendBarrier();
        appendBuffer.endBatch();
        // First wait only until all writes are proposed. Their commit is awaited after the proposer has stopped,
        // because read barriers could otherwise keep entries in flight indefinitely.
        if (!awaitPipelineCondition(
                () -> (inFlight.isEmpty() ? commitPosition : inFlight.getLast().endPosition()) >= endPosition,
                deadline)) {
            return false;
        }
        stopProposing();
        transferBarrier = appendBuffer.appendBarrier();
        if (!awaitPipelineCondition(() -> commitPosition >= endPosition && inFlight.isEmpty(), deadline)) {
            transferBarrier = 0;
            startProposing();
            return false;
        }
        leaderTerm = NOT_LEADING;
        return true;
    }

    private boolean awaitPipelineCondition(BooleanSupplier condition, long deadline) throws InterruptedException {
        synchronized (inFlight) {
            while (!condition.getAsBoolean()) {
                long remainingNanos = deadline - System.nanoTime();
                if (remainingNanos <= 0 || failure.isSet()) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(inFlight, remainingNanos);
            }
        }
        return !failure.isSet();
    }

    private void stopProposing() {
        Thread proposing = proposerThread;
        proposerThread = null;
        if (proposing != null) {
            LockSupport.unpark(proposing);
            Threads.join(proposing);
        }
    }

    /**
     * Completes a transfer after {@link #commitAllAndStopLeading}, and releases the held reads. Another member must be the
     * leader, and the clients that treated this one as the leader must be disconnected.
     */
    public void completeTransferAsFollower() {
        // A read may have appended its barrier after the transfer barrier.
        long position = appendBuffer.appendBarrier();
        synchronized (inFlight) {
            advanceCommitPosition(position);
        }
        transferBarrier = 0;
        notifyCommitted();
    }

    private void runProposer() {
        while (!closed && !failure.isSet() && Thread.currentThread().equals(proposerThread)) {
            long waitingBytes = appendBuffer.waitingBytes();
            long delay = waitingBytes == 0 ? 0 : pacer.delayNanos(waitingBytes, System.nanoTime());
            if (delay > 0) {
                LockSupport.parkNanos(delay);
            } else if (waitingBytes == 0 || !proposeNextEntry()) {
                parkProposer();
            }
        }
    }

    /**
     * Proposes the next entry; returns false if there is none, or too many are in flight. The proposer thread calls
     * this in a loop. With {@link WalOptions#stepped} there is no such thread, and a deterministic test calls it.
     */
    public boolean proposeNextEntry() {
        Proposer currentProposer = proposer;
        RaftEntryBatcher currentBatcher = batcher;
        if (currentProposer == null || currentBatcher == null || failure.isSet() || isPipelineFull()) {
            return false;
        }
        byte[] entry = currentBatcher.next(HEADER_BYTES);
        if (entry == null) {
            return false;
        }
        if (entry.length == HEADER_BYTES && tryConfirmByHeartbeats(currentProposer)) {
            appendBuffer.wakeCapacityWaiters();
            return true;
        }
        hasProposedAsLeader = true;
        lastProposedNumber++;
        long count;
        synchronized (inFlight) {
            inFlight.add(
                    new Proposal(lastProposedNumber, entry.length, appendBuffer.ring.consumed(), System.nanoTime()));
            inFlightBytes += entry.length;
            count = inFlight.size() > SHALLOW_IN_FLIGHT_MAX ? inFlight.size() : 0;
            inFlight.notifyAll();
        }
        ByteBuffer.wrap(entry).putLong(leaderTerm).putLong(count << IN_FLIGHT_SHIFT | lastProposedNumber);
        pacer.onProposed(System.nanoTime());
        currentProposer.propose(entry);
        appendBuffer.wakeCapacityWaiters();
        return true;
    }

    /**
     * Has heartbeats confirm a batch that contains only read barriers. A lease needs an entry instead, because the next
     * leader counts the lease from its last entry. So does the first batch, because joining members wait for a commit.
     */
    private boolean tryConfirmByHeartbeats(Proposer currentProposer) {
        if (leaseNanos != 0 || !hasProposedAsLeader) {
            return false;
        }
        long position = appendBuffer.ring.consumed();
        pacer.onConfirmationRequested(position, System.nanoTime());
        return currentProposer.confirmLeadership(leaderTerm, position);
    }

    /**
     * Releases the reads up to a log position, once the entries before it are committed. A quorum must have accepted this
     * member as the leader of the term after {@link Proposer#confirmLeadership} for that position.
     */
    public void onLeadershipConfirmed(long term, long position) {
        synchronized (inFlight) {
            if (term != leaderTerm || failure.isSet() || position <= confirmedPosition) {
                return;
            }
            confirmedPosition = position;
            pacer.onConfirmed(position);
            advanceCommitPosition(commitPosition);
        }
        wakeProposerAndNotifyCommitted();
    }

    /** Whether this member is about to propose another entry. */
    public boolean hasUnproposedRecords() {
        return proposerThread != null && appendBuffer.waitingBytes() > 0;
    }

    /** Whether another entry is likely within a few milliseconds. Nothing signals the end of that time. */
    public boolean expectsRecords() {
        return pacer.expectsRecords(System.nanoTime());
    }

    /** Returns the age of the oldest uncommitted proposal at this {@link System#nanoTime}; 0 if there is none. */
    public long commitWaitNanos(long nowNanos) {
        synchronized (inFlight) {
            Proposal oldest = inFlight.peek();
            return oldest == null ? 0 : nowNanos - oldest.proposedNanos();
        }
    }

    private boolean isPipelineFull() {
        synchronized (inFlight) {
            return inFlight.size() >= Math.max(SHALLOW_IN_FLIGHT_MAX, pacer.overlapMax())
                    || inFlightBytes + ENTRY_BYTES_MAX > IN_FLIGHT_BYTES_MAX;
        }
    }

    private void parkProposer() {
        if (appendBuffer.waitingBytes() > 0 && isPipelineFull()) {
            LockSupport.parkNanos(IDLE_NANOS);
        } else {
            var _ = appendBuffer.park(IDLE_NANOS, () -> closed || failure.isSet() || proposerThread == null);
        }
    }

    // --- Every member ---

    /**
     * Applies a committed entry. All members receive the same entries in the same order.
     *
     * @param commitTerm the term in which the entry was committed
     * @return true if the entry was applied, or is ignored by all members; false if this leader has stepped down,
     *     and must reload its state
     * @throws IOException if the local log has failed
     */
    public boolean applyCommitted(long commitTerm, byte[] entry, Replayer replayer) throws IOException {
        boolean isOwnEntry = ByteBuffer.wrap(entry).getLong() == leaderTerm;
        if (failure.isSet() || (leaderTerm != NOT_LEADING && !isOwnEntry)) {
            stepDown(new IllegalStateException("another member leads"));
            return false;
        }
        if (!isOwnEntry) {
            replayer.beforeEntry();
        }
        if (!applier.accept(commitTerm, entry)) {
            if (isOwnEntry) {
                stepDown(new IllegalStateException("an operation was not committed"));
            }
            return true;
        }
        // The leader has executed its own operations, so only its log lacks them.
        Replayer target = isOwnEntry ? this::appendReplayed : replayer;
        applier.apply(!isOwnEntry, record -> {
            localLog.awaitCapacity(record.bytes());
            target.replay(record);
        });
        localLog.endBatch();
        if (isOwnEntry) {
            completeProposal(applier.lastEntryNumber());
        }
        return true;
    }

    /** Handles the commit of the oldest proposal: extends the read lease, and advances the commit position. */
    private void completeProposal(long number) {
        synchronized (inFlight) {
            Proposal committed = inFlight.element();
            if (committed.number() != number) {
                throw new IllegalStateException("entry " + number + " was committed before " + committed.number());
            }
            inFlight.remove();
            inFlightBytes -= committed.bytes();
            leaseEndNanos = committed.proposedNanos() + leaseNanos;
            pacer.onCommitted(System.nanoTime());
            advanceCommitPosition(committed.endPosition());
        }
        wakeProposerAndNotifyCommitted();
    }

    /**
     * Advances to a committed position, and on to the confirmed read barriers unless an uncommitted entry precedes them.
     * The caller holds the monitor of {@link #inFlight}.
     */
    private void advanceCommitPosition(long position) {
        Proposal oldest = inFlight.peek();
        boolean reachesConfirmed = oldest == null || oldest.endPosition() > confirmedPosition;
        commitPosition = Math.max(Math.max(commitPosition, position), reachesConfirmed ? confirmedPosition : 0);
        inFlight.notifyAll();
    }

    private void wakeProposerAndNotifyCommitted() {
        if (appendBuffer.waitingBytes() > 0) {
            appendBuffer.wakeConsumer();
        }
        notifyCommitted();
    }

    private void notifyCommitted() {
        for (LogPositionListener listener : commitListeners) {
            listener.reached(commitPosition);
        }
    }

    /**
     * Sets the last applied entry after a restart. Call this before the first {@link #applyCommitted}.
     *
     * @param lastSequences the sequences after that entry; see {@link #lastEntrySequences}
     */
    public void restoreLastAppliedEntry(
            long executedInTerm, long lastNumber, @Nullable ShardSequenceVector lastSequences) {
        applier.continueAfter(executedInTerm, lastNumber, lastSequences);
    }

    /**
     * Sets the sequences of the local log, after it has received committed operations from another member's write-ahead log. Call
     * this before the first {@link #applyCommitted}.
     */
    public void restoreSequences(ShardSequenceVector logged) {
        applier.restoreSequences(logged);
    }

    /** The sequences after the last entry; null if they are not known. After a start the log can contain more. */
    public @Nullable ShardSequenceVector lastEntrySequences() {
        return applier.lastEntrySequences();
    }

    /** The term in which the last operations were executed. */
    public long lastExecutionTerm() {
        return applier.term();
    }

    /** Returns the number of the last accepted entry within {@link #lastExecutionTerm}. */
    public long lastEntryNumber() {
        return applier.lastEntryNumber();
    }

    /** Returns the leader's time of the last applied operation or digest; 0 if there was none since the start. */
    public long lastAppliedTime() {
        return applier.time();
    }

    /** Returns the local log, which has the committed operations. */
    public OperationLog localLog() {
        return localLog;
    }

    /** Waits until the local log is durable. */
    public void awaitLocalLogSynced() throws IOException {
        localLog.awaitSynced(localLog.appended());
    }

    /**
     * Returns whether the last entry ended with a complete record, so that the local log contains everything up to it.
     */
    public boolean isAtRecordBoundary() {
        return applier.isBetweenRecords();
    }

    /** Returns the sequences up to which everything was committed and appended to the local log. */
    @Override
    public ShardSequenceVector sequences() {
        return applier.sequences();
    }

    // --- The write-ahead log ---

    @Override
    public boolean hasCapacity(long bytes) {
        return appendBuffer.hasCapacity(bytes);
    }

    @Override
    public void whenCapacity(Runnable callback) {
        appendBuffer.whenCapacity(callback);
    }

    @Override
    public boolean failed() {
        return failure.isSet();
    }

    @Override
    public LogCapacity capacity() {
        return localLog.capacity();
    }

    @Override
    public boolean hasDiskCapacity(long bytes) {
        boolean fits = localLog.hasDiskCapacity(bytes);
        if (!fits) {
            refusedBytes.accumulateAndGet(bytes, Math::max);
        }
        return fits;
    }

    /**
     * Whether this member's disk is full. That is so long before {@link #capacity} changes, because the preallocated
     * segments still take small records.
     */
    public boolean isDiskFull() {
        return capacity() != LogCapacity.ENOUGH || !localLog.hasDiskCapacity(FULL_DISK_BYTES);
    }

    /** Returns the size of the largest record that was refused since the last call and still does not fit; 0 for none. */
    public long takeRefusedBytes() {
        long bytes = refusedBytes.getAndSet(0);
        return localLog.hasDiskCapacity(bytes) ? 0 : bytes;
    }

    @Override
    public long append(int shard, long sequence, long time, long operation, int length) {
        pacer.onAppend();
        return appendBuffer.append(shard, sequence, time, operation, length);
    }

    @Override
    public long append(WalRecordBuilder record) {
        pacer.onAppend();
        return appendBuffer.append(record);
    }

    /** Appends a committed record to the local log. Returns 0, because no reply has to wait for it. */
    @Override
    public long appendReplayed(WalRecordBuilder record) {
        var _ = localLog.append(record);
        return 0;
    }

    @Override
    public void endBatch() {
        appendBuffer.endBatch();
        if (pacer.endsLinger(appendBuffer.waitingBytes())) {
            appendBuffer.wakeConsumer();
        }
    }

    @Override
    public void requestSync() {
        endBatch();
    }

    /** Returns the log position that must be committed before a read is answered; 0 if the read need not wait. */
    @Override
    public long readBarrier() {
        return readBarrier(0);
    }

    @Override
    public long readBarrier(long recordPosition) {
        long position = transferBarrier;
        if (position != 0 || leaderTerm == NOT_LEADING) {
            return position;
        }
        if (failure.isSet()) {
            // This leader has stepped down and another may already have written, so the read must never complete.
            return Long.MAX_VALUE;
        }
        if (leaseNanos != 0 && System.nanoTime() - leaseEndNanos < 0) {
            return 0;
        }
        if (recordPosition > appendBuffer.ring.consumed()) {
            // The record's entry is proposed after the read, so its commit confirms the leadership. A barrier would
            // wake the proposer before the writer has ended its batch, and could miss that entry.
            return recordPosition;
        }
        position = lastReadBarrier;
        // The read waits until a quorum has confirmed a barrier (an empty marker). Reads share a barrier that the
        // proposer has not taken yet.
        if (position <= appendBuffer.ring.consumed()) {
            position = appendBuffer.appendBarrier();
            lastReadBarrier = position;
            appendBuffer.endBatch();
        }
        // If a leadership transfer stopped the proposer meanwhile, this barrier would never commit. The transfer's last
        // commit has confirmed the leadership, so wait for the transfer barrier instead.
        return leaderTerm == NOT_LEADING ? transferBarrier : position;
    }

    @Override
    public long synced() {
        return commitPosition;
    }

    @Override
    public void onSynced(LogPositionListener listener) {
        commitListeners.add(listener);
    }

    /** Stops proposing. {@link #applyCommitted} must not be called any more. */
    @Override
    public void close() {
        closed = true;
        stopProposing();
        applier.close();
    }

    /** Frees the memory of a log that is closed or was never started. No thread may use it any more. */
    public void freeMemory() {
        applier.close();
        appendBuffer.ring.release();
    }
}
