package io.synap.client.live;

import io.synap.client.callback.Guard;
import io.synap.client.callback.OwnThreads;
import io.synap.client.callback.PatientExecutor;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Feed;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a server subscription (a {@link Feed}) to one Reactive Streams subscriber. Thread-safe. The executor calls the
 * subscriber's methods, one after another.
 *
 * <p>Flow control uses credit: the number of events that the server may still send. That credit plus the items queued
 * here never exceeds the buffer size. Whenever the subscriber has processed half a buffer, the credit for those items
 * is granted again. After a reconnect, the initial credit is the free space in the queue.
 */
final class LiveFlow<T> implements Flow.Subscription, Feed.Listener {
    /** An item with the credit that it used up. */
    private record Waiting<T>(T item, int credit) {}

    /** The next signal to the subscriber. */
    private sealed interface Step<T> {
        record Give<T>(Flow.Subscriber<? super T> to, Waiting<T> waited) implements Step<T> {}

        record Complete<T>(Flow.Subscriber<? super T> to) implements Step<T> {}

        record Fail<T>(Flow.Subscriber<? super T> to, Throwable reason) implements Step<T> {}
    }

    /** The maximum items delivered before yielding to other tasks of the executor. */
    private static final int DRAIN_ITEMS_MAX = 256;

    /** Runs the drain task, which is the only code that calls the subscriber. */
    private final PatientExecutor executor;

    /** Decodes a server event into zero or more items, and tells how much credit the event used. */
    private final ItemReader<T> reader;

    private final int bufferSize;
    private final Runnable drainTask = this::drain;
    private final Consumer<RejectedExecutionException> onExecutorRejected = this::onExecutorRejected;

    // The items that wait for demand. This field and all following ones are guarded by this.
    private final ArrayDeque<Waiting<T>> bufferedItems = new ArrayDeque<>();
    /** The subscriber; null after a terminal signal or cancellation. */
    private Flow.@Nullable Subscriber<? super T> subscriber;

    private @Nullable Feed feed;
    private long demand;
    /** The credit of items that wait or are being processed by the subscriber. */
    private int bufferedCredit;
    /** The credit of the item that the subscriber is processing. */
    private int processingCredit;
    /** The credit of processed items that has not yet been returned to the server. */
    private int returnableCredit;
    /** Whether credit can be granted to the server. */
    private boolean isFeedOpen;
    /** Whether a task of the executor is running or submitted. */
    private boolean isDrainScheduled;

    private boolean isOnSubscribeSignalled;

    /** Whether no more signals may be sent: the subscriber has cancelled, or its terminal signal was issued. */
    private boolean cancelled;

    /** Whether no more items will be buffered. The terminal signal follows once the buffer is empty. */
    private boolean upstreamEnded;
    /** The reason for the end; null if the subscription ended normally. */
    private @Nullable Throwable reason;

    LiveFlow(Flow.Subscriber<? super T> subscriber, Executor executor, ItemReader<T> reader, int bufferSize) {
        this.subscriber = subscriber;
        this.executor = new PatientExecutor(executor);
        this.reader = reader;
        this.bufferSize = bufferSize;
    }

    /**
     * Opens the subscription on the calling thread, so that commands that this thread sends later are executed after
     * it.
     */
    void start(Transport transport, Feed.Request request) {
        try {
            Feed opened = transport.open(request, this);
            synchronized (this) {
                feed = opened;
                isDrainScheduled = true;
            }
        } catch (RuntimeException e) {
            synchronized (this) {
                markUpstreamEnded(e);
                isDrainScheduled = true;
            }
        }
        submitDrainTask();
    }

    @Override
    public void request(long count) {
        Feed feedToClose = null;
        synchronized (this) {
            if (cancelled) {
                return;
            }
            if (count <= 0) {
                bufferedItems.clear();
                upstreamEnded = true;
                reason = new IllegalArgumentException("request " + count + ": must be positive (rule 3.9)");
                feedToClose = feed;
            } else {
                // Saturates on overflow; Long.MAX_VALUE means unbounded demand.
                demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            }
        }
        close(feedToClose);
        scheduleDrain();
    }

    @Override
    public void cancel() {
        Feed feedToClose;
        synchronized (this) {
            cancelled = true;
            bufferedItems.clear();
            feedToClose = feed;
            feed = null;
            if (!isDrainScheduled) {
                subscriber = null;
            }
        }
        close(feedToClose);
    }

    private static void close(@Nullable Feed feedToClose) {
        if (feedToClose != null) {
            var unused = feedToClose.close();
        }
    }

    @Override
    public synchronized int credit(int initialCredit) {
        // The transport calls this on each (re)open. The result covers all free buffer space, including the credit that
        // was not returned yet.
        returnableCredit = 0;
        return Math.max(0, initialCredit - bufferedCredit);
    }

    @Override
    public void opened(Value description) {
        Optional<T> item = reader.opened(description);
        synchronized (this) {
            isFeedOpen = true;
            if (item.isPresent() && !cancelled && !upstreamEnded) {
                bufferedItems.add(new Waiting<>(item.get(), 0));
            }
        }
        // Grants the credit that accumulated while the subscription was opening.
        replenishCredit(0);
        scheduleDrain();
    }

    @Override
    public void event(WireEvent event) {
        synchronized (this) {
            if (cancelled || upstreamEnded) {
                return;
            }
        }
        List<T> items = new ArrayList<>(1);
        int credit;
        try {
            reader.items(event, items::add);
            credit = reader.credit(event);
        } catch (Throwable e) {
            onDecodeFailure(e);
            return;
        }
        if (items.isEmpty()) {
            replenishCredit(credit);
            return;
        }
        synchronized (this) {
            if (cancelled || upstreamEnded) {
                return;
            }
            bufferedCredit += credit;
            // Splits the event's credit evenly among its items; the first item also gets the remainder.
            int creditPerItem = credit / items.size();
            int remainder = credit - creditPerItem * items.size();
            for (T item : items) {
                bufferedItems.add(new Waiting<>(item, creditPerItem + remainder));
                remainder = 0;
            }
        }
        scheduleDrain();
    }

    private void onDecodeFailure(Throwable decodeError) {
        SynapClientException failure = decodeError instanceof SynapClientException clientError
                ? clientError
                : SynapClientException.of(
                        ClientFault.CODEC_FAILED, String.valueOf(decodeError.getMessage()), decodeError);
        Feed feedToClose;
        synchronized (this) {
            markUpstreamEnded(failure);
            feedToClose = feed;
        }
        close(feedToClose);
        scheduleDrain();
    }

    /**
     * Called when the connection is lost. Buffered items are dropped if they are invalid after a reconnect, as leased
     * queue messages are.
     */
    @Override
    public synchronized void interrupted() {
        isFeedOpen = false;
        if (reader.dropsWhenInterrupted()) {
            dropBuffered();
        }
    }

    private synchronized void dropBuffered() {
        bufferedItems.clear();
        bufferedCredit = processingCredit;
    }

    @Override
    public void ended(Optional<SynapClientException> failure) {
        synchronized (this) {
            if (failure.isPresent() && reader.dropsWhenInterrupted()) {
                dropBuffered();
            }
            markUpstreamEnded(failure.orElse(null));
        }
        scheduleDrain();
    }

    private synchronized void markUpstreamEnded(@Nullable Throwable failure) {
        if (!upstreamEnded) {
            upstreamEnded = true;
            reason = failure;
        }
    }

    private void scheduleDrain() {
        synchronized (this) {
            if (isDrainScheduled || !isOnSubscribeSignalled || cancelled) {
                return;
            }
            isDrainScheduled = true;
        }
        submitDrainTask();
    }

    private void submitDrainTask() {
        executor.execute(drainTask, onExecutorRejected);
    }

    private void onExecutorRejected(RejectedExecutionException refused) {
        Feed feedToClose;
        synchronized (this) {
            bufferedItems.clear();
            upstreamEnded = true;
            reason = SynapClientException.of(
                    ClientFault.CLIENT_CLOSED, "the executor takes no more tasks, so the subscription ends", refused);
            feedToClose = feed;
        }
        close(feedToClose);
        // Delivers the terminal signal on an internal thread.
        OwnThreads.BACKGROUND.execute(drainTask);
    }

    private void drain() {
        if (!signalOnSubscribe()) {
            return;
        }
        for (int i = 0; i < DRAIN_ITEMS_MAX; i++) {
            Step<T> signal = nextSignal();
            if (signal == null || !deliver(signal)) {
                return;
            }
        }
        submitDrainTask();
    }

    /** Calls {@code onSubscribe} unless that was done before. Returns false if the subscriber threw an exception. */
    private boolean signalOnSubscribe() {
        Flow.Subscriber<? super T> target;
        synchronized (this) {
            if (isOnSubscribeSignalled) {
                return true;
            }
            target = subscriber;
        }
        try {
            if (target != null) {
                target.onSubscribe(this);
            }
        } catch (Throwable e) {
            onSubscriberFailure("onSubscribe", e);
            return false;
        }
        synchronized (this) {
            isOnSubscribeSignalled = true;
        }
        return true;
    }

    /** Returns the next signal. If there is none, marks the drain task as stopped and returns null. */
    private synchronized @Nullable Step<T> nextSignal() {
        Flow.Subscriber<? super T> target = subscriber;
        if (cancelled || target == null) {
            isDrainScheduled = false;
            subscriber = null;
            return null;
        }
        Waiting<T> first = bufferedItems.peek();
        if (first != null && demand > 0) {
            bufferedItems.remove();
            demand -= demand == Long.MAX_VALUE ? 0 : 1;
            processingCredit = first.credit();
            return new Step.Give<>(target, first);
        }
        if (first == null && upstreamEnded) {
            cancelled = true;
            subscriber = null;
            feed = null;
            Throwable failure = reason;
            return failure == null ? new Step.Complete<>(target) : new Step.Fail<>(target, failure);
        }
        isDrainScheduled = false;
        return null;
    }

    /** Delivers a signal. Returns false if it was terminal or the subscriber threw an exception. */
    private boolean deliver(Step<T> signal) {
        try {
            if (signal instanceof Step.Give<T> give) {
                give.to().onNext(give.waited().item());
                finishItem();
                replenishCredit(give.waited().credit());
                return true;
            }
            if (signal instanceof Step.Fail<T> fail) {
                fail.to().onError(fail.reason());
            } else {
                ((Step.Complete<T>) signal).to().onComplete();
            }
        } catch (Throwable e) {
            onSubscriberFailure("its subscriber", e);
        }
        return false;
    }

    private synchronized void finishItem() {
        bufferedCredit -= processingCredit;
        processingCredit = 0;
    }

    /** A subscriber that throws an exception counts as cancelled (Reactive Streams rule 2.13). */
    private void onSubscriberFailure(String where, Throwable thrown) {
        Guard.log("a subscription ends because " + where + " threw an exception", thrown);
        cancel();
        synchronized (this) {
            isDrainScheduled = false;
            subscriber = null;
        }
    }

    /** Counts processed items, and grants the server new credit once half a buffer is processed. */
    private void replenishCredit(int consumedCredit) {
        int credit;
        Feed to;
        synchronized (this) {
            returnableCredit += consumedCredit;
            if (!isFeedOpen || returnableCredit < Math.max(1, bufferSize / 2)) {
                return;
            }
            credit = returnableCredit;
            returnableCredit = 0;
            to = feed;
        }
        if (to != null) {
            to.credit(credit);
        }
    }
}
