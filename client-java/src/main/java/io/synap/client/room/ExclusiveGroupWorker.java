package io.synap.client.room;

import io.synap.client.callback.Guard;
import io.synap.client.callback.MonitorCondition;
import io.synap.client.callback.OwnThreads;
import io.synap.client.error.ClientFault;
import io.synap.client.error.InvalidRequestException;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.transport.TransactionOutcome;
import io.synap.client.transport.TransactionParticipant;
import io.synap.client.work.Backoff;
import io.synap.client.work.Handler;
import io.synap.client.work.ObservedHandler;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerFigures;
import io.synap.client.work.WorkerListener;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A worker that is a member of an exclusive consumer group, in which each partition has one owner, as in Kafka.
 * Thread-safe. Its thread joins the group, sends heartbeats, and starts a {@link PartitionProcessor} for each assigned
 * partition. A processor survives a rebalance if its partition stays assigned. Each partition is stored as a room (a
 * stream).
 *
 * <p>A partition's events are processed sequentially and at least once, from the committed offset. Rebalancing is
 * cooperative: a revoked partition's processor stops, its offset is committed, and only then is the partition released.
 * The next owner reprocesses events that were processed but not committed, for example after a crash.
 *
 * <p>If a partition has no committed offset and starts at its end, that position is resolved to a "start offset", which
 * is committed before processing begins. An "abandoned" processor does not commit its event in progress.
 */
final class ExclusiveGroupWorker<T> implements Worker, OffsetCommitter.Owner, TransactionParticipant {
    private static final System.Logger LOG = System.getLogger(Worker.class.getName());
    private static final Duration BACKOFF_MIN = Duration.ofMillis(100);
    private static final Duration BACKOFF_MAX = Duration.ofSeconds(5);

    private final OrderedWorkerBuilder<T> options;
    private final Handler.OfOne<? super RoomEvent<T>> handler;
    private final WorkerListener listener;
    private final OffsetCommitter committer;
    private final Semaphore handlerPermits;
    private final Backoff backoff = new Backoff(BACKOFF_MIN, BACKOFF_MAX, new SplittableRandom(System.nanoTime()));
    private final LongAdder handledCount = new LongAdder();
    private final LongAdder failedCount = new LongAdder();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final MonitorCondition stateChanged = new MonitorCondition(this);

    // Confined to the worker's thread.
    /** The group generation of the current processors; 0 for none. */
    private long appliedGeneration;
    /** The earliest time at which a processor may start after a subscription failure. */
    private long restartNanos = System.nanoTime();

    /** Used by handlers; null before the first join. */
    private volatile @Nullable ConsumerGroupMembership membership;

    // Guarded by this.
    private final Map<Integer, PartitionProcessor<T>> processors = new HashMap<>();
    /** Stopped processors whose handler is still running. */
    private final Map<Integer, PartitionProcessor<T>> stopping = new HashMap<>();

    /** Set once by a close, a stop, an interrupt or a fatal error. No further event is processed afterwards. */
    private boolean closing;

    /** Set by {@link #stop()}: running handlers get no grace period. */
    private boolean forceStop;
    /** Whether the worker's thread must check the state at once. */
    private boolean woken;

    private ExclusiveGroupWorker(OrderedWorkerBuilder<T> options, Handler.OfOne<? super RoomEvent<T>> handler) {
        this.options = options;
        this.handler = handler;
        this.listener = options.listener;
        this.committer = new OffsetCommitter(options.groups, this);
        this.handlerPermits = new Semaphore(options.concurrency);
    }

    static <T> Worker start(OrderedWorkerBuilder<T> options, Handler.OfOne<? super RoomEvent<T>> handler) {
        ExclusiveGroupWorker<T> worker = new ExclusiveGroupWorker<>(options, handler);
        Runnable delist = options.groups.caller().enlist(worker);
        var unused = worker.ended.whenComplete((done, failure) -> delist.run());
        OwnThreads.start("synap-ordered-worker", worker::run);
        options.groups.caller().transport().keepJvmAlive(worker.ended);
        return worker;
    }

    private void run() {
        Throwable fatalError = null;
        while (fatalError == null && isRunning()) {
            try {
                runMembership();
            } catch (SynapClientException e) {
                listener.sourceLost(e);
                // After an expired session (MEMBER_NOT_FOUND) the worker rejoins at once; after other non-fatal errors
                // it backs off first.
                if (e.is(ClientFault.CLIENT_CLOSED)
                        || e.is(ClientFault.MEMBER_REPLACED)
                        || e instanceof InvalidRequestException) {
                    fatalError = e;
                } else if (!e.is(ErrorCode.MEMBER_NOT_FOUND)) {
                    awaitWakeUp(backoff.next());
                }
            } catch (RuntimeException | Error e) {
                Guard.log("an ordered worker restarts after an error", e);
                awaitWakeUp(backoff.next());
            }
        }
        shutDown(fatalError);
    }

    /**
     * Joins the group and stays a member until the membership ends, or until the worker is closed and no handler is
     * running.
     */
    private void runMembership() {
        ConsumerGroupMembership currentMembership =
                ConsumerGroupMembership.join(options.groups, options.group, options.member, options.sessionTimeout);
        membership = currentMembership;
        backoff.reset();
        appliedGeneration = 0;
        try {
            applyAssignment(currentMembership);
            while (isRunning() || hasProcessors()) {
                awaitWakeUp(currentMembership.pollInterval());
                try {
                    currentMembership.heartbeatAndRefresh();
                    committer.send();
                    applyAssignment(currentMembership);
                } catch (SynapClientException e) {
                    if (ConsumerGroupMembership.endsMembership(e)
                            || currentMembership.isSessionOverdue()
                            || !isRunning()) {
                        throw e;
                    }
                    awaitWakeUp(backoff.next());
                }
            }
        } finally {
            stopAll();
        }
    }

    /** Applies the current assignment. Processors of revoked partitions stop before any other processor starts. */
    private void applyAssignment(ConsumerGroupMembership currentMembership) {
        MemberAssignment memberAssignment = currentMembership.memberAssignment();
        if (memberAssignment.generation() != appliedGeneration) {
            // Commits of earlier generations are refused, so hold them back.
            committer.suspend();
            awaitCommits(currentMembership);
            Map<Integer, Long> committed = offsetsByPartition(fetchCommittedOffsets());
            // A partition is stale if its offset was reset on the server. Its local progress is then discarded instead
            // of committed. The set is computed once, because a late commit response could change the result.
            Set<Integer> stale = new HashSet<>(memberAssignment.revoked());
            stale.addAll(committer.partitionsWithUncommittedStart());
            allProcessors().forEach(processor -> stale.add(processor.partition()));
            stale.removeIf(partition -> !committer.isReset(partition, committed.get(partition)));
            stopProcessors(processor -> stale.contains(processor.partition()), /* discards= */ true);
            allProcessors().stream()
                    .filter(processor -> stale.contains(processor.partition()))
                    .forEach(PartitionProcessor::abandon);
            stopProcessors(processor -> !memberAssignment.has(processor.partition()), /* discards= */ false);
            Set<Integer> retained = retainedPartitions(memberAssignment);
            retained.removeAll(stale);
            committer.beginGeneration(memberAssignment.assignment(), retained);
            appliedGeneration = memberAssignment.generation();
        }
        stopProcessors(processor -> !isRunning() || processor.isTerminated(), /* discards= */ false);
        // Revoked partitions are released only after their handlers have ended and their offsets were sent.
        if (!memberAssignment.revoked().isEmpty() && !reapAndCheckStopping()) {
            awaitCommits(currentMembership);
            currentMembership.releaseRevokedPartitions();
            wakeUp();
        } else {
            startProcessors(currentMembership, memberAssignment);
        }
    }

    /**
     * Stops the matching processors.
     *
     * @param discards whether the events in progress are left uncommitted
     */
    private void stopProcessors(Predicate<PartitionProcessor<T>> filter, boolean discards) {
        List<PartitionProcessor<T>> running;
        synchronized (this) {
            running = List.copyOf(processors.values());
        }
        for (PartitionProcessor<T> processor : running) {
            if (filter.test(processor)) {
                if (processor.hasFailed()) {
                    restartNanos = System.nanoTime() + backoff.next().toNanos();
                }
                // This sends a request, which must not wait under a monitor.
                processor.stop(options.grace, discards);
                synchronized (this) {
                    processors.remove(processor.partition());
                    stopping.put(processor.partition(), processor);
                }
            }
        }
    }

    /**
     * Returns the partitions whose pending commits carry over into this generation. These are the partitions that have
     * a running processor, that are revoked but not yet released, or that stay assigned while their start offset is
     * uncommitted or their handler is finishing.
     */
    private synchronized Set<Integer> retainedPartitions(MemberAssignment memberAssignment) {
        Set<Integer> retained = new HashSet<>(processors.keySet());
        retained.addAll(memberAssignment.revoked());
        if (appliedGeneration != 0) {
            committer.partitionsWithUncommittedStart().stream()
                    .filter(memberAssignment::has)
                    .forEach(retained::add);
        }
        stopping.values().stream()
                .filter(processor -> memberAssignment.has(processor.partition()) && !processor.isAbandoned())
                .forEach(processor -> retained.add(processor.partition()));
        return retained;
    }

    /**
     * Forgets the stopped processors that have ended, and interrupts handlers whose grace period is over. Returns
     * whether the worker must still wait for any stopped processor.
     */
    private synchronized boolean reapAndCheckStopping() {
        stopping.values().removeIf(processor -> processor.enforceGraceAndCheckEnded(forceStop));
        return !stopping.isEmpty();
    }

    private synchronized boolean hasProcessors() {
        return !processors.isEmpty() || reapAndCheckStopping();
    }

    /** Starts a processor at the committed offset for each assigned partition that has none. */
    private void startProcessors(ConsumerGroupMembership currentMembership, MemberAssignment memberAssignment) {
        Set<Integer> unstarted = new HashSet<>(memberAssignment.assignment().partitions());
        synchronized (this) {
            // Called only to remove the processors that have ended.
            reapAndCheckStopping();
            unstarted.removeAll(processors.keySet());
            unstarted.removeAll(stopping.keySet());
            if (closing || unstarted.isEmpty() || restartNanos - System.nanoTime() > 0) {
                return;
            }
        }
        awaitCommits(currentMembership);
        // A partition whose start offset is not committed yet waits until that commit is retried. Resolving its start
        // position again could give a later offset and skip events.
        unstarted.removeAll(committer.partitionsWithUncommittedStart());
        if (unstarted.isEmpty()) {
            return;
        }
        Map<Integer, From> starts = startPositions(memberAssignment.assignment(), unstarted);
        awaitCommits(currentMembership);
        if (unstarted.removeAll(committer.partitionsWithUncommittedStart())) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "partitions of the group " + options.group + " wait until their start offsets are committed");
        }
        Handler<RoomEvent<T>> observed = ObservedHandler.of(
                options.groups.caller(),
                memberAssignment.assignment().source(),
                RoomEvent::headers,
                Handler.ofOne(handler));
        for (int partition : unstarted) {
            PartitionProcessor<T> processor = new PartitionProcessor<>(this, partition, observed, options);
            synchronized (this) {
                processors.put(partition, processor);
            }
            From from = starts.getOrDefault(partition, options.start);
            options.rooms
                    .follow(
                            memberAssignment.assignment().room(partition),
                            FollowOptions.from(from).buffer(options.buffer))
                    .subscribe(processor);
        }
    }

    /**
     * Returns the start offsets by partition, and registers them with the committer. A partition without an entry
     * starts at the configured position.
     */
    private Map<Integer, From> startPositions(Assignment assignment, Set<Integer> partitions) {
        Map<Integer, From> starts = new HashMap<>();
        List<CommittedOffset> offsets = fetchCommittedOffsets();
        Map<Integer, Long> committed = offsetsByPartition(offsets);
        for (CommittedOffset each : offsets) {
            int partition = each.partition();
            if (!partitions.contains(partition)) {
                continue;
            }
            OptionalLong offset = each.committedOffset();
            committer.recordCommittedOffset(partition, committed.get(partition));
            if (offset.isEmpty()) {
                offset = resolveRelativeStart(assignment.room(partition), each.nextOffset());
                offset.ifPresent(start -> committer.addStartOffset(partition, start));
            }
            offset.ifPresent(start -> starts.put(partition, From.offset(start)));
        }
        return starts;
    }

    /**
     * Resolves the start position {@code last} or {@code next} to an offset; empty for other positions and for a
     * deleted room. The offset must be committed, or a later processor would resolve it again and skip events.
     */
    private OptionalLong resolveRelativeStart(String room, OptionalLong endOffset) {
        if (endOffset.isPresent() && options.start.equals(From.last())) {
            EventPage<byte[]> page = Caller.await(
                    options.rooms.read(room, ReadOptions.from(From.last()).limit(1)));
            return page.events().isEmpty()
                    ? endOffset
                    : OptionalLong.of(page.events().get(0).offset());
        }
        return options.start.equals(From.next()) ? endOffset : OptionalLong.empty();
    }

    private List<CommittedOffset> fetchCommittedOffsets() {
        return Caller.await(options.groups.offsets(options.group));
    }

    private static Map<Integer, Long> offsetsByPartition(List<CommittedOffset> offsets) {
        Map<Integer, Long> committed = new HashMap<>();
        for (CommittedOffset each : offsets) {
            each.committedOffset().ifPresent(offset -> committed.put(each.partition(), offset));
        }
        return committed;
    }

    /**
     * Sends the offsets of processed events and waits for the response. It waits at most as long as the session
     * timeout, and renews the session meanwhile.
     */
    private void awaitCommits(ConsumerGroupMembership currentMembership) {
        CompletionStage<Boolean> commitResponse = committer.commitCompletion().thenApply(done -> true);
        long end = System.nanoTime() + currentMembership.sessionNanos();
        boolean isCompleted = false;
        while (!isCompleted && end - System.nanoTime() > 0) {
            // Sends on every iteration, because failed commits are not retried automatically.
            committer.send();
            currentMembership.heartbeatIfDue();
            isCompleted = Caller.await(commitResponse
                    .toCompletableFuture()
                    .completeOnTimeout(false, currentMembership.pollInterval().toNanos(), TimeUnit.NANOSECONDS));
        }
    }

    /** Stops all processors after the membership has ended. Running handlers get the grace period to finish. */
    private void stopAll() {
        stopProcessors(processor -> true, /* discards= */ true);
        while (reapAndCheckStopping()) {
            awaitWakeUp(BACKOFF_MIN);
        }
    }

    /** Commits and leaves the group, unless there is a fatal error (null for none), and completes {@link #ended}. */
    private void shutDown(@Nullable Throwable fatalError) {
        synchronized (this) {
            closing = true;
        }
        ConsumerGroupMembership currentMembership = membership;
        if (fatalError != null) {
            ended.completeExceptionally(fatalError);
            return;
        }
        try {
            if (currentMembership != null) {
                awaitCommits(currentMembership);
                currentMembership.leave();
            }
        } catch (SynapClientException e) {
            // The session expires, and other members continue from the committed offset.
            listener.sourceLost(e);
        }
        ended.complete(null);
    }

    private void awaitWakeUp(Duration length) {
        boolean isInterrupted = false;
        try {
            stateChanged.await(() -> woken, length.toNanos());
        } catch (InterruptedException e) {
            isInterrupted = true;
        }
        synchronized (this) {
            // An interruption is a request to close.
            closing |= isInterrupted;
            woken = false;
        }
    }

    /** Makes the worker's thread check the state at once. */
    synchronized void wakeUp() {
        woken = true;
        stateChanged.signalAll();
    }

    void acquireHandlerPermit() throws InterruptedException {
        handlerPermits.acquire();
    }

    void releaseHandlerPermit() {
        handlerPermits.release();
    }

    /** Whether an event of the partition may be processed; false once the worker closes. */
    boolean owns(int partition) {
        ConsumerGroupMembership current = membership;
        return current != null && current.owns(partition) && isRunning();
    }

    void onEventHandled(int partition, long nextOffset) {
        handledCount.increment();
        committer.markProcessed(partition, nextOffset);
    }

    @Override
    public Optional<OffsetCommit> offsetCommit(Object event, TransactionOutcome outcome) {
        return allProcessors().stream()
                .flatMap(processor -> processor.offsetCommit(event, outcome, committer).stream())
                .findFirst();
    }

    void onHandlerFailed(RoomEvent<?> event, Throwable failure) {
        failedCount.increment();
        listener.handlerFailed(List.of(event), failure);
    }

    /** Called when a partition's subscription has ended. */
    void onSubscriptionEnded(Throwable failure) {
        if (isRunning()) {
            listener.sourceLost(failure);
        }
        wakeUp();
    }

    /** Called when the server rejects a commit. Wakes the worker's thread to refresh the assignment. */
    @Override
    public void refused(Throwable reason) {
        wakeUp();
    }

    @Override
    public synchronized boolean isRunning() {
        return !closing;
    }

    private synchronized List<PartitionProcessor<T>> allProcessors() {
        List<PartitionProcessor<T>> all = new ArrayList<>(processors.values());
        all.addAll(stopping.values());
        return all;
    }

    @Override
    public WorkerFigures figures() {
        int busy = (int)
                allProcessors().stream().filter(PartitionProcessor::isBusy).count();
        return new WorkerFigures(handledCount.sum(), failedCount.sum(), 0, busy, 0);
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended.minimalCompletionStage();
    }

    @Override
    public void close() {
        synchronized (this) {
            closing = true;
        }
        wakeUp();
        // A handler that closes its own worker must not wait for itself.
        if (allProcessors().stream().anyMatch(PartitionProcessor::isHandlerThread)) {
            return;
        }
        try {
            // Waits twice the handlers' grace period, which leaves time to commit and leave the group.
            ended.get(2 * options.grace.toNanos() + 1, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            stop();
        } catch (InterruptedException e) {
            stop();
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            // The worker had failed before, which the listener already knows. It is closed now.
        }
    }

    @Override
    public void stop() {
        synchronized (this) {
            closing = true;
            forceStop = true;
        }
        for (PartitionProcessor<T> processor : allProcessors()) {
            // Stops before interrupting, because an interrupted handler can return as if it had succeeded.
            processor.stop(Duration.ZERO, /* discards= */ true);
            processor.interrupt();
        }
        wakeUp();
    }
}
