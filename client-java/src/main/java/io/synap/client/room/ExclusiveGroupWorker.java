package io.synap.client.room;

import io.synap.client.callback.Guard;
import io.synap.client.error.ClientFault;
import io.synap.client.error.InvalidRequestException;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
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
 * A worker that is a member of an exclusive group. Thread-safe. Its thread joins the group, sends heartbeats, and
 * starts a run for each assigned partition. A run continues when the partition stays assigned in the next generation.
 *
 * <p>Events of a partition are processed in order and at least once, one after another, from the committed offset on.
 * When a partition moves to another member, it is revoked first: its run stops, processed events are committed, and
 * only then is it released. Events that were processed but not committed, for example because the process crashed, are
 * processed again by the next owner.
 */
final class ExclusiveGroupWorker<T> implements Worker, OffsetCommitter.Owner {
    private static final System.Logger LOG = System.getLogger(Worker.class.getName());
    private static final Duration PAUSE_MIN = Duration.ofMillis(100);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(5);

    private final OrderedWorkerBuilder<T> options;
    private final Handler.OfOne<? super RoomEvent<T>> handler;
    private final WorkerListener listener;
    private final OffsetCommitter commits;
    private final Semaphore turns;
    private final Backoff pauses = new Backoff(PAUSE_MIN, PAUSE_MAX, new SplittableRandom(System.nanoTime()));
    private final LongAdder handled = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    // Confined to the worker's thread.
    /** The generation of the current runs; 0 for none. */
    private long followed;
    /** No run starts before this time, because a subscription failed. */
    private long againNanos = System.nanoTime();

    /** Used by handlers; null before the first join. */
    private volatile @Nullable ConsumerGroupMembership membership;

    // Guarded by this.
    private final Map<Integer, PartitionProcessor<T>> runs = new HashMap<>();
    /** Stopped runs whose handler is still running. */
    private final Map<Integer, PartitionProcessor<T>> leaving = new HashMap<>();

    private boolean closing;
    private boolean hurried;
    /** Whether the worker's thread must check the state at once. */
    private boolean woken;

    private ExclusiveGroupWorker(OrderedWorkerBuilder<T> options, Handler.OfOne<? super RoomEvent<T>> handler) {
        this.options = options;
        this.handler = handler;
        this.listener = options.listener;
        this.commits = new OffsetCommitter(options.groups, this);
        this.turns = new Semaphore(options.concurrency);
    }

    static <T> Worker start(OrderedWorkerBuilder<T> options, Handler.OfOne<? super RoomEvent<T>> handler) {
        ExclusiveGroupWorker<T> worker = new ExclusiveGroupWorker<>(options, handler);
        var _ = Thread.ofVirtual().name("synap-ordered-worker").start(worker::run);
        return worker;
    }

    private void run() {
        Throwable refusal = null;
        while (refusal == null && isRunning()) {
            try {
                stayMember();
            } catch (SynapClientException e) {
                listener.sourceLost(e);
                if (e.is(ClientFault.CLIENT_CLOSED)
                        || e.is(ClientFault.MEMBER_REPLACED)
                        || e instanceof InvalidRequestException) {
                    refusal = e;
                } else if (!e.is(ErrorCode.MEMBER_NOT_FOUND)) {
                    await(pauses.next());
                }
            } catch (RuntimeException | Error e) {
                Guard.log("an ordered worker restarts after an error", e);
                await(pauses.next());
            }
        }
        end(refusal);
    }

    /**
     * Joins the group and stays a member until the membership ends, or until the worker is closed and no handler is
     * running.
     */
    private void stayMember() {
        ConsumerGroupMembership joined =
                ConsumerGroupMembership.join(options.groups, options.group, options.member, options.sessionTimeout);
        membership = joined;
        pauses.reset();
        followed = 0;
        try {
            follow(joined);
            while (isRunning() || hasRuns()) {
                await(joined.pause());
                try {
                    joined.keep();
                    commits.send();
                    follow(joined);
                } catch (SynapClientException e) {
                    if (ConsumerGroupMembership.isOver(e) || joined.isOverdue() || !isRunning()) {
                        throw e;
                    }
                    await(pauses.next());
                }
            }
        } finally {
            stopAll();
        }
    }

    /** Adjusts the runs to the assignment: runs of revoked partitions stop before any new run starts. */
    private void follow(ConsumerGroupMembership joined) {
        MemberAssignment place = joined.place();
        if (place.generation() != followed) {
            // Commits of earlier generations are refused, so hold them back.
            commits.hold();
            awaitCommits(joined);
            Map<Integer, Long> committed = committed(offsets());
            boolean others = place.epoch().isEmpty() && followed != 0 && place.generation() != followed + 1;
            // Decided once, because the late answer to a commit changes it.
            Set<Integer> stale = new HashSet<>(place.revoked());
            stale.addAll(commits.starting());
            all().forEach(run -> stale.add(run.partition()));
            stale.removeIf(partition -> !others && !commits.isReset(partition, committed.get(partition)));
            stop(run -> stale.contains(run.partition()), true);
            all().stream().filter(run -> stale.contains(run.partition())).forEach(PartitionProcessor::abandon);
            stop(run -> !place.has(run.partition()), false);
            Set<Integer> continuing = continuing(place);
            continuing.removeAll(stale);
            commits.start(place.assignment(), continuing);
            followed = place.generation();
        }
        stop(run -> !isRunning() || run.isOver(), false);
        if (!place.revoked().isEmpty() && !isLeaving()) {
            awaitCommits(joined);
            joined.release();
            wakeUp();
        } else {
            begin(joined, place);
        }
    }

    /**
     * @param discards whether events in progress are not committed
     */
    private synchronized void stop(Predicate<PartitionProcessor<T>> which, boolean discards) {
        for (PartitionProcessor<T> run : List.copyOf(runs.values())) {
            if (which.test(run)) {
                if (run.hasFailed()) {
                    againNanos = System.nanoTime() + pauses.next().toNanos();
                }
                run.stop(options.grace, discards);
                runs.remove(run.partition());
                leaving.put(run.partition(), run);
            }
        }
    }

    /**
     * The partitions whose commits stay valid unless their offset was reset: those that keep their run or still wait for
     * it in the same membership, and those that are revoked but not released yet.
     */
    private synchronized Set<Integer> continuing(MemberAssignment place) {
        Set<Integer> continuing = new HashSet<>(runs.keySet());
        continuing.addAll(place.revoked());
        if (followed != 0) {
            commits.starting().stream().filter(place::has).forEach(continuing::add);
        }
        leaving.values().stream()
                .filter(run -> place.has(run.partition()) && !run.isAbandoned())
                .forEach(run -> continuing.add(run.partition()));
        return continuing;
    }

    /** Whether a handler of a stopped run is still running. */
    private synchronized boolean isLeaving() {
        leaving.values().removeIf(run -> run.hasEnded(hurried));
        return !leaving.isEmpty();
    }

    private synchronized boolean hasRuns() {
        return !runs.isEmpty() || isLeaving();
    }

    /** Starts a run for each partition without one, at the committed offset. */
    private void begin(ConsumerGroupMembership joined, MemberAssignment place) {
        Set<Integer> fresh = new HashSet<>(place.assignment().partitions());
        synchronized (this) {
            var _ = isLeaving();
            fresh.removeAll(runs.keySet());
            fresh.removeAll(leaving.keySet());
            if (closing || fresh.isEmpty() || againNanos - System.nanoTime() > 0) {
                return;
            }
        }
        awaitCommits(joined);
        // Their commit is retried with the same offset: a later one would skip the events in between.
        fresh.removeAll(commits.starting());
        if (fresh.isEmpty()) {
            return;
        }
        Map<Integer, From> starts = starts(place.assignment(), fresh);
        awaitCommits(joined);
        if (fresh.removeAll(commits.starting())) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "partitions of the group " + options.group + " wait until their start offsets are committed");
        }
        Handler<RoomEvent<T>> observed = ObservedHandler.of(
                options.groups.caller(), place.assignment().source(), RoomEvent::headers, Handler.ofOne(handler));
        for (int partition : fresh) {
            PartitionProcessor<T> run = new PartitionProcessor<>(this, partition, observed, options);
            synchronized (this) {
                runs.put(partition, run);
            }
            From from = starts.getOrDefault(partition, options.start);
            options.rooms
                    .follow(
                            place.assignment().room(partition),
                            FollowOptions.from(from).buffer(options.buffer))
                    .subscribe(run);
        }
    }

    /** The offsets at which runs start; a partition without one starts at the configured position. */
    private Map<Integer, From> starts(Assignment assignment, Set<Integer> partitions) {
        Map<Integer, From> starts = new HashMap<>();
        List<CommittedOffset> offsets = offsets();
        Map<Integer, Long> committed = committed(offsets);
        for (CommittedOffset each : offsets) {
            int partition = each.partition();
            if (!partitions.contains(partition)) {
                continue;
            }
            OptionalLong offset = each.committedOffset();
            commits.started(partition, committed.get(partition));
            if (offset.isEmpty()) {
                offset = resolveRelativeStart(assignment.room(partition), each.nextOffset());
                offset.ifPresent(start -> commits.addStart(partition, start));
            }
            offset.ifPresent(start -> starts.put(partition, From.offset(start)));
        }
        return starts;
    }

    /**
     * The offset of a start that moves with the end of the room; empty for any other start, and for a deleted room. It
     * must be committed, because a later run would resolve it again and skip the events in between.
     */
    private OptionalLong resolveRelativeStart(String room, OptionalLong end) {
        if (end.isPresent() && options.start.equals(From.last())) {
            EventPage<byte[]> page = Caller.await(
                    options.rooms.read(room, ReadOptions.from(From.last()).limit(1)));
            return page.events().isEmpty()
                    ? end
                    : OptionalLong.of(page.events().getFirst().offset());
        }
        return options.start.equals(From.next()) ? end : OptionalLong.empty();
    }

    private List<CommittedOffset> offsets() {
        return Caller.await(options.groups.offsets(options.group));
    }

    private static Map<Integer, Long> committed(List<CommittedOffset> offsets) {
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
    private void awaitCommits(ConsumerGroupMembership joined) {
        CompletionStage<Boolean> answer = commits.answer().thenApply(done -> true);
        long end = System.nanoTime() + joined.sessionNanos();
        boolean answered = false;
        while (!answered && end - System.nanoTime() > 0) {
            // Each time, because nothing is sent again automatically after a failure.
            commits.send();
            joined.heartbeatIfDue();
            answered = Caller.await(answer.toCompletableFuture()
                    .completeOnTimeout(false, joined.pause().toNanos(), TimeUnit.NANOSECONDS));
        }
    }

    /** The membership has ended: no run starts another event, and running handlers have the grace period to finish. */
    private void stopAll() {
        stop(run -> true, true);
        while (isLeaving()) {
            await(PAUSE_MIN);
        }
    }

    private void end(@Nullable Throwable refusal) {
        synchronized (this) {
            closing = true;
        }
        ConsumerGroupMembership joined = membership;
        if (refusal != null) {
            ended.completeExceptionally(refusal);
            return;
        }
        try {
            if (joined != null) {
                awaitCommits(joined);
                joined.leave();
            }
        } catch (SynapClientException e) {
            // The session expires, and other members continue from the committed offset.
            listener.sourceLost(e);
        }
        ended.complete(null);
    }

    private synchronized void await(Duration length) {
        long end = System.nanoTime() + length.toNanos();
        long left = length.toNanos();
        try {
            while (!woken && left > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
                left = end - System.nanoTime();
            }
        } catch (InterruptedException e) {
            // An interruption is a request to close.
            closing = true;
        }
        woken = false;
    }

    /** Makes the worker's thread check the state at once. */
    synchronized void wakeUp() {
        woken = true;
        notifyAll();
    }

    void enter() throws InterruptedException {
        turns.acquire();
    }

    void leave() {
        turns.release();
    }

    /** Whether an event of the partition may be processed; false once the worker closes. */
    boolean owns(int partition) {
        ConsumerGroupMembership present = membership;
        return present != null && present.owns(partition) && isRunning();
    }

    void handled(int partition, long nextOffset) {
        handled.increment();
        commits.handled(partition, nextOffset);
    }

    void failed(RoomEvent<?> event, Throwable failure) {
        failed.increment();
        listener.handlerFailed(List.of(event), failure);
    }

    /** A partition's subscription has ended. */
    void ended(Throwable failure) {
        if (isRunning()) {
            listener.sourceLost(failure);
        }
        wakeUp();
    }

    @Override
    public void refused(Throwable reason) {
        wakeUp();
    }

    @Override
    public synchronized boolean isRunning() {
        return !closing;
    }

    private synchronized List<PartitionProcessor<T>> all() {
        List<PartitionProcessor<T>> all = new ArrayList<>(runs.values());
        all.addAll(leaving.values());
        return all;
    }

    @Override
    public WorkerFigures figures() {
        int busy = (int) all().stream().filter(PartitionProcessor::isBusy).count();
        return new WorkerFigures(handled.sum(), failed.sum(), 0, busy, 0);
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
        if (all().stream().anyMatch(PartitionProcessor::isHandlerThread)) {
            return;
        }
        try {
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
            hurried = true;
        }
        for (PartitionProcessor<T> run : all()) {
            // First, because an interrupted handler can return as if it had succeeded.
            run.stop(Duration.ZERO, true);
            run.interrupt();
        }
        wakeUp();
    }
}
