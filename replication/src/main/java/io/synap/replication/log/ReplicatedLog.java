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
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of a cluster member. The leader executes operations and proposes them to the members; they are
 * committed once a quorum has them. Each member appends what was committed to its own log, which contains nothing else,
 * and executes it unless it has done so already. Thread-safe; {@link #applyCommitted} is confined to one thread.
 *
 * <p>An entry contains records, or a piece of one that is larger:
 *
 * <pre>
 *  0  i64  the term in which its operations were executed
 *  8  i64  its number in that term, from 1
 * 16  the records in the format of the log, without checksums
 * </pre>
 *
 * <p>All members ignore an entry as a whole if its number or its sequences do not follow, or if it was committed in
 * another term. Its author steps down.
 *
 * <p>A leader that steps down may have executed operations that are never committed, so its state must be loaded again,
 * and the instance never leads again. A leadership transfer leaves none, and needs no reload.
 */
public final class ReplicatedLog implements WriteAheadLog, Closeable {
    /** Proposes an entry to Raft. Each member receives committed entries by {@link #applyCommitted}. */
    @FunctionalInterface
    public interface Proposer {
        void propose(byte[] entry);
    }

    /** Executes operations of another member here; it also appends them, by {@link #appendReplayed}. */
    @FunctionalInterface
    public interface Replayer {
        void replay(WalRecordBuilder record) throws IOException;
    }

    /** An entry that was proposed, and the log position after its last complete record. */
    private record Proposal(long number, long end, long nanos) {}

    static final int ENTRY_BYTES_MAX = 1 << 20;
    static final int HEADER_BYTES = 16;
    static final int IN_FLIGHT_MAX = 4;
    /** The longest lease. The next leader waits for its end, so it must be the same in all versions. */
    public static final long LEASE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long NOT_LEADING = -1;

    private final OperationLog log;
    private final long leaseNanosMax;
    private volatile long leaseNanos;
    private final WalFailureLatch failure = new WalFailureLatch();
    private final RaftProposalPacer pacer = new RaftProposalPacer();
    private final WalAppendBuffer input;
    private final CommittedEntryApplier entries;
    private final List<FsyncListener> listeners = new CopyOnWriteArrayList<>();
    private final ArrayDeque<Proposal> inFlight = new ArrayDeque<>(); // guarded by itself

    private volatile long leaderTerm = NOT_LEADING;
    /** Proposes; null before this member leads. */
    private volatile @Nullable Thread thread;

    private volatile @Nullable Proposer proposer;
    // Confined to the thread that proposes.
    private @Nullable RaftEntryBatcher collector;
    private long proposed;

    private volatile long commitPosition;
    private volatile long leaseEndNanos;
    /** The last log position that was appended as a read barrier. */
    private volatile long lastReadBarrier;

    /** The log position for which clients wait during a leadership transfer; 0 otherwise. */
    private volatile long transferBarrier;

    private volatile boolean closed;

    /**
     * @param sequences what the log contains
     * @param leaseNanos for how long after the proposal of an entry the leader answers reads without another one; 0 for never
     */
    public ReplicatedLog(OperationLog log, WalOptions options, ShardSequenceVector sequences, long leaseNanos) {
        this.log = log;
        this.leaseNanosMax = leaseNanos;
        this.leaseNanos = leaseNanos;
        this.input = new WalAppendBuffer(options, failure);
        this.entries = new CommittedEntryApplier(sequences);
        log.deferWrites();
    }

    // --- The leader ---

    /** This member leads from here on, and may append. */
    public void becomeLeader(long inTerm, Proposer to) {
        if (leaderTerm != NOT_LEADING) {
            throw new IllegalStateException("this member leads already, or has to load its state again");
        }
        leaseEndNanos = System.nanoTime();
        // A member that was asked to take over can still do so.
        leaseNanos = inTerm == term() && number() > 0 ? 0 : leaseNanosMax;
        // A member can lead again in the same term, if its leadership transfer has failed.
        long last = inTerm == term() ? number() : 0;
        // A barrier of an earlier leadership counts as committed, also if it was never proposed.
        lastReadBarrier = 0;
        leaderTerm = inTerm;
        transferBarrier = 0;
        collector = new RaftEntryBatcher(input, ENTRY_BYTES_MAX);
        proposed = last;
        proposer = to;
        startProposing();
    }

    private void startProposing() {
        if (!log.isStepped()) {
            Thread proposing = Thread.ofPlatform().name("synap-agreed-log").unstarted(this::propose);
            thread = proposing;
            input.setConsumer(proposing);
            proposing.start();
        }
    }

    /** Steps down: the commit position does not advance any more. */
    public void stepDown(Throwable reason) {
        failure.set(reason);
        input.wakeWaiting();
        input.wakeConsumer();
    }

    /** Adds a listener for the end of the leadership. It must not wait. */
    public void onStepDown(Consumer<Throwable> listener) {
        failure.listen(listener);
    }

    /** Lets the other members compare their state. Must be called like {@link #append(int, long, long, long, int)}. */
    public void append(ShardDigest check) {
        input.append(check);
    }

    /** Sets who compares this member's state with that of the leader, before the first call of {@link #applyCommitted}. */
    public void onCheck(Consumer<ShardDigest> comparison) {
        entries.onCheck(comparison);
    }

    /**
     * Ends the leadership so that nothing has to be loaded again. Nobody may write any more. Waits until everything is
     * committed; then clients are shown nothing before {@link #becomeFollower} or {@link #becomeLeader}.
     *
     * @return whether it has ended; false if the commit times out, and this one still leads
     */
    public boolean prepareTransfer(long millisMax) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millisMax);
        long end = input.appendBarrier();
        input.endBatch();
        // The commit is awaited later, because read barriers can keep entries in flight for as long as this member
        // proposes.
        if (!awaitProposals(
                () -> (inFlight.isEmpty() ? commitPosition : inFlight.getLast().end()) >= end, deadline)) {
            return false;
        }
        stopProposing();
        transferBarrier = input.appendBarrier();
        if (!awaitProposals(() -> commitPosition >= end && inFlight.isEmpty(), deadline)) {
            transferBarrier = 0;
            startProposing();
            return false;
        }
        leaderTerm = NOT_LEADING;
        return true;
    }

    private boolean awaitProposals(BooleanSupplier condition, long deadline) throws InterruptedException {
        synchronized (inFlight) {
            while (!condition.getAsBoolean()) {
                long left = deadline - System.nanoTime();
                if (left <= 0 || failure.isSet()) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(inFlight, left);
            }
        }
        return !failure.isSet();
    }

    private void stopProposing() {
        Thread proposing = thread;
        thread = null;
        if (proposing != null) {
            LockSupport.unpark(proposing);
            Threads.join(proposing);
        }
    }

    /** After {@link #prepareTransfer}: another member leads, and who took this one for the leader is disconnected. */
    public void becomeFollower() {
        // A read can have appended its barrier after that of the transfer.
        commitPosition = input.appendBarrier();
        transferBarrier = 0;
        notifyCommitted();
    }

    private void propose() {
        while (!closed && !failure.isSet() && Thread.currentThread().equals(thread)) {
            long waitingBytes = input.waitingBytes();
            long delay = waitingBytes == 0 ? 0 : pacer.delay(waitingBytes, System.nanoTime());
            if (delay > 0) {
                LockSupport.parkNanos(delay);
            } else if (waitingBytes == 0 || !step()) {
                idle();
            }
        }
    }

    /**
     * Proposes the next entry; returns false if there is none, or too many are in flight. A leader's thread repeats
     * this, unless its own log is {@link WalOptions#stepped}.
     */
    public boolean step() {
        Proposer to = proposer;
        RaftEntryBatcher from = collector;
        if (to == null || from == null || failure.isSet() || isFull()) {
            return false;
        }
        byte[] entry = from.next(HEADER_BYTES);
        if (entry == null) {
            return false;
        }
        proposed++;
        ByteBuffer.wrap(entry).putLong(leaderTerm).putLong(proposed);
        synchronized (inFlight) {
            inFlight.add(new Proposal(proposed, input.ring.consumed(), System.nanoTime()));
            inFlight.notifyAll();
        }
        pacer.proposed(System.nanoTime());
        to.propose(entry);
        input.wakeWaiting();
        return true;
    }

    /** Whether this member is about to propose another entry. */
    public boolean hasUnproposedRecords() {
        return thread != null && input.waitingBytes() > 0;
    }

    /** How long the oldest proposed entry has waited for its commit at this {@link System#nanoTime}; 0 if none waits. */
    public long commitWaitNanos(long nowNanos) {
        synchronized (inFlight) {
            Proposal oldest = inFlight.peek();
            return oldest == null ? 0 : nowNanos - oldest.nanos();
        }
    }

    private boolean isFull() {
        synchronized (inFlight) {
            return inFlight.size() >= IN_FLIGHT_MAX;
        }
    }

    private void idle() {
        if (input.waitingBytes() > 0 && isFull()) {
            LockSupport.parkNanos(IDLE_NANOS);
        } else {
            var _ = input.park(IDLE_NANOS, () -> closed || failure.isSet() || thread == null);
        }
    }

    // --- Every member ---

    /**
     * Applies a committed entry. All members are given the same entries in the same order.
     *
     * @param inTerm the term in which it was committed
     * @return whether it was applied; a leader that has stepped down applies nothing, and has to load its state again
     * @throws IOException if the own log has failed
     */
    public boolean applyCommitted(long inTerm, byte[] entry, Replayer replayer) throws IOException {
        boolean own = ByteBuffer.wrap(entry).getLong() == leaderTerm;
        if (failure.isSet() || (leaderTerm != NOT_LEADING && !own)) {
            stepDown(new IllegalStateException("another member leads"));
            return false;
        }
        if (!entries.accept(inTerm, entry)) {
            if (own) {
                stepDown(new IllegalStateException("an operation was not committed"));
            }
            return true;
        }
        // The leader has executed its own operations, so only its log lacks them.
        Replayer target = own ? this::appendReplayed : replayer;
        entries.apply(!own, record -> {
            log.awaitCapacity(record.bytes());
            target.replay(record);
        });
        log.endBatch();
        if (own) {
            release(entries.number());
        }
        return true;
    }

    private void release(long number) {
        Proposal committed;
        synchronized (inFlight) {
            committed = inFlight.remove();
        }
        if (committed.number() != number) {
            throw new IllegalStateException("entry " + number + " was committed before " + committed.number());
        }
        leaseEndNanos = committed.nanos() + leaseNanos;
        pacer.committed(System.nanoTime());
        commitPosition = committed.end();
        if (input.waitingBytes() > 0) {
            input.wakeConsumer();
        }
        notifyCommitted();
        synchronized (inFlight) {
            inFlight.notifyAll();
        }
    }

    private void notifyCommitted() {
        for (FsyncListener each : listeners) {
            each.synced(commitPosition);
        }
    }

    /**
     * Sets where the entries continue that {@link #applyCommitted} is given, before the first one.
     *
     * @param lastSequences those after the last entry, see {@link #reached}
     */
    public void continueAfter(long executedInTerm, long lastNumber, @Nullable ShardSequenceVector lastSequences) {
        entries.continueAfter(executedInTerm, lastNumber, lastSequences);
    }

    /** The sequences after the last entry; null if they are not known. After a start the log can contain more. */
    public @Nullable ShardSequenceVector reached() {
        return entries.reached();
    }

    /** The term in which the last operations were executed. */
    public long term() {
        return entries.term();
    }

    /** The number of the last entry in that term. */
    public long number() {
        return entries.number();
    }

    /** The leader's time of the last operation or check that was applied; 0 if there was none since the start. */
    public long time() {
        return entries.time();
    }

    /** The own log, which has the committed operations. */
    public OperationLog ownLog() {
        return log;
    }

    /** Waits until the own log is durable. */
    public void awaitStored() throws IOException {
        log.awaitSynced(log.appended());
    }

    /** Whether the last entry ended with a complete record, so that the own log contains everything up to it. */
    public boolean isBetweenRecords() {
        return entries.isBetweenRecords();
    }

    /** Everything up to these sequences was committed, and appended to the own log. */
    @Override
    public ShardSequenceVector sequences() {
        return entries.sequences();
    }

    // --- The write-ahead log ---

    @Override
    public boolean hasCapacity(long bytes) {
        return input.hasCapacity(bytes);
    }

    @Override
    public void whenCapacity(Runnable wake) {
        input.whenCapacity(wake);
    }

    @Override
    public LogCapacity capacity() {
        return log.capacity();
    }

    @Override
    public boolean hasDiskCapacity(long bytes) {
        return log.hasDiskCapacity(bytes);
    }

    @Override
    public long append(int shard, long sequence, long time, long operation, int length) {
        pacer.appending();
        return input.append(shard, sequence, time, operation, length);
    }

    @Override
    public long append(WalRecordBuilder parts) {
        pacer.appending();
        return input.append(parts);
    }

    /** Appends what was committed to the own log; nobody has to wait for it. */
    @Override
    public long appendReplayed(WalRecordBuilder parts) {
        var _ = log.append(parts);
        return 0;
    }

    @Override
    public void endBatch() {
        input.endBatch();
        if (pacer.endsLinger(input.waitingBytes())) {
            input.wakeConsumer();
        }
    }

    @Override
    public void requestSync() {
        endBatch();
    }

    @Override
    public long readBarrier() {
        long position = transferBarrier;
        if (position != 0 || leaderTerm == NOT_LEADING) {
            return position;
        }
        if (failure.isSet()) {
            // Another member can have written already.
            return Long.MAX_VALUE;
        }
        if (System.nanoTime() - leaseEndNanos < 0) {
            return 0;
        }
        position = lastReadBarrier;
        if (position <= input.ring.consumed()) {
            position = input.appendBarrier();
            lastReadBarrier = position;
            input.endBatch();
        }
        // After a transfer nobody would commit this position. The transfer has proved the leadership.
        return leaderTerm == NOT_LEADING ? transferBarrier : position;
    }

    @Override
    public long synced() {
        return commitPosition;
    }

    @Override
    public void onSynced(FsyncListener listener) {
        listeners.add(listener);
    }

    /** Stops proposing. {@link #applyCommitted} must not be called any more. */
    @Override
    public void close() {
        closed = true;
        stopProposing();
        entries.close();
    }

    /** Frees the memory of a closed log, which no thread may use any more. */
    public void freeMemory() {
        input.ring.release();
    }
}
