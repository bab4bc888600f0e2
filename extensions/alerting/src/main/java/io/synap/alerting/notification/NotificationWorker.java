package io.synap.alerting.notification;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.QueueStats;
import io.synap.extension.http.DeliveryException;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the queue of one channel, one notification after the other. It has a virtual thread while the queue is not empty, so
 * a slow receiver holds up no other. Thread-safe.
 */
final class NotificationWorker {
    /** It covers one call to the receiver. */
    static final Duration LEASE = NotificationSender.WAIT_MAX.multipliedBy(2).plusSeconds(5);

    static final Duration BACKOFF_MAX = Duration.ofMinutes(10);

    private static final int ERROR_BYTES_MAX = 1000;
    private static final long NO_MESSAGE = -1;
    private static final Logger LOG = LoggerFactory.getLogger(NotificationWorker.class);
    private static final Duration RECEIVE_WAIT = Duration.ofSeconds(5);

    /**
     * The end of an attempt.
     *
     * @param error null if the notification was delivered
     * @param isPostponed whether the server's own limit has refused it, so that the attempt does not count
     */
    record Attempt(long messageId, long timeMs, @Nullable String error, boolean isPostponed) {}

    private final LogProjectStore store;
    private final NotificationSender sender;
    private final String project;
    private final String id;
    private final BlockingQueues<byte[]> queues;
    private final AlertCounters counters;
    private final Supplier<List<AlertTransitionBatch>> firing;
    private final AtomicBoolean isResendDue = new AtomicBoolean();

    /** By the id of the message. Confined to the thread. */
    private final SequencedMap<Long, DeliveryProgress> unfinished = new LinkedHashMap<>();

    // Guarded by this.
    private @Nullable Thread thread;
    private boolean woken;
    private boolean closed;
    private @Nullable Attempt last;
    private long waiting;
    private long deadLetters;

    NotificationWorker(
            LogProjectStore store,
            AlertCounters counters,
            NotificationSender sender,
            String project,
            String id,
            Supplier<List<AlertTransitionBatch>> firing) {
        this.firing = firing;
        this.counters = counters;
        this.store = store;
        this.sender = sender;
        this.project = project;
        this.id = id;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    /** Called regularly. */
    void tick() {
        isResendDue.set(true);
        wake();
    }

    /** Called after the queue has changed. */
    synchronized void wake() {
        woken = true;
        if (thread == null && !closed) {
            thread = Thread.ofVirtual().name("synap-logs-channel").start(this::run);
        }
    }

    synchronized Optional<Attempt> last() {
        return Optional.ofNullable(last);
    }

    /** Empty if no attempt with this message ends in time. */
    synchronized Optional<Attempt> await(long messageId, Duration time) throws InterruptedException {
        long deadline = System.nanoTime() + time.toNanos();
        while ((last == null || last.messageId() != messageId) && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return last().filter(attempt -> attempt.messageId() == messageId);
    }

    private void run() {
        while (goesOn()) {
            try {
                drain();
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
            } catch (RuntimeException failed) {
                if (!isClosed()) {
                    LOG.warn(
                            "the channel {}/{} cannot use its queue, and tries again: {}",
                            project,
                            id,
                            failed.toString());
                }
            }
        }
    }

    private synchronized boolean goesOn() {
        boolean goesOn = woken && !closed;
        woken = false;
        thread = goesOn ? thread : null;
        return goesOn;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private void drain() throws InterruptedException {
        String queue = NotificationChannel.queue(project, id);
        resendIfDue();
        while (!isClosed() && channel().isPresent() && measure(queues.stats(queue))) {
            Optional<Delivery<byte[]>> next = queues.receive(queue, RECEIVE_WAIT);
            if (next.isPresent()) {
                deliver(next.get());
            }
            resendIfDue();
        }
    }

    /**
     * Alertmanager stores no alerts, and ends those that are not repeated. This reads the present state and bypasses the queue, so
     * that an outage leaves no backlog. It runs between deliveries, so it cannot overtake the end of an alert.
     */
    private void resendIfDue() throws InterruptedException {
        Optional<NotificationChannel> channel =
                channel().filter(each -> each.type().equals(NotificationChannel.ALERTMANAGER));
        if (channel.isEmpty() || !isResendDue.getAndSet(false)) {
            return;
        }
        try {
            for (AlertTransitionBatch rule : firing.get()) {
                for (AlertNotification page : rule.pages()) {
                    sender.send(channel.get(), SnakeCaseJson.write(page), new DeliveryProgress(), () -> {});
                    ended(new Attempt(NO_MESSAGE, store.nowMillis(), null, false));
                }
            }
        } catch (IOException | SynapException failed) {
            counters.failedDeliveries.increment();
            ended(new Attempt(NO_MESSAGE, store.nowMillis(), error(failed), false));
        }
    }

    private static String error(Exception failed) {
        return TextTruncation.line(String.valueOf(failed.getMessage()), ERROR_BYTES_MAX);
    }

    /** Empty while its project is deleted. */
    private Optional<NotificationChannel> channel() {
        return store.metadata().isPresent(project)
                ? store.metadata().find(NotificationChannel.KIND, project, id)
                : Optional.empty();
    }

    private void deliver(Delivery<byte[]> delivery) throws InterruptedException {
        Optional<NotificationChannel> channel = channel();
        if (channel.isEmpty()) {
            queues.nack(delivery, Nack.released());
            return;
        }
        String error = null;
        boolean isFinal = false;
        boolean isFull = false;
        Duration pause = Duration.ZERO;
        DeliveryProgress progress =
                Objects.requireNonNullElseGet(unfinished.remove(delivery.messageId()), DeliveryProgress::new);
        try {
            sender.send(channel.get(), delivery.payload(), progress, () -> queues.extend(delivery, LEASE));
        } catch (DeliveryException refused) {
            error = error(refused);
            isFinal = refused.isPermanent();
            pause = refused.retryAfter();
        } catch (InterruptedException stopped) {
            queues.nack(delivery, Nack.released());
            throw stopped;
        } catch (IOException | RuntimeException failed) {
            error = error(failed);
            isFinal = failed instanceof SynapException;
            isFull = failed instanceof SynapClientException refused
                    && (refused.is(ErrorCode.OUT_OF_MEMORY) || refused.is(ErrorCode.DISK_FULL));
        }
        if (error == null) {
            queues.ack(delivery);
        } else if (isFull) {
            // The server's own limit uses no attempt.
            queues.nack(delivery, Nack.released());
            pause = Duration.ofMillis(Math.max(1000, channel.get().backoffMs()));
        } else if (isFinal) {
            queues.reject(delivery, error);
        } else {
            retry(channel.get(), delivery, progress, error);
        }
        (error == null ? counters.delivered : counters.failedDeliveries).increment();
        ended(new Attempt(delivery.messageId(), store.nowMillis(), error, isFull));
        pause(channel, pause);
    }

    /**
     * An e-mail that some recipients have is queued again without its ordering key. Otherwise one full mailbox would delay the later
     * notifications of the rule for all recipients.
     */
    private void retry(
            NotificationChannel channel, Delivery<byte[]> delivery, DeliveryProgress progress, String error) {
        remember(delivery.messageId(), progress);
        int attemptsLeft = delivery.maxDeliveries() - delivery.deliveryCount();
        boolean isPartlyMailed =
                channel.type().equals(NotificationChannel.EMAIL) && progress.done.size() > progress.refusals.size();
        if (isPartlyMailed && attemptsLeft > 0 && delivery.orderingKey().isPresent()) {
            PublishOptions unordered =
                    PublishOptions.none().maxDeliveries(attemptsLeft).delay(Duration.ofMillis(channel.backoffMs()));
            remember(
                    queues.publish(channel.queue(), delivery.payload(), unordered)
                            .messageId(),
                    progress);
            queues.ack(delivery);
            unfinished.remove(delivery.messageId());
        } else {
            queues.nack(delivery, Nack.withBackoff().because(error));
            if (attemptsLeft == 0) {
                unfinished.remove(delivery.messageId());
            }
        }
    }

    private void remember(long messageId, DeliveryProgress progress) {
        unfinished.putLast(messageId, progress);
        if (unfinished.size() > NotificationDispatcher.MESSAGES_MAX + 1) {
            unfinished.pollFirstEntry();
        }
    }

    /** A rate limit applies to the notifications of all rules. A change of the channel ends the pause. */
    private void pause(Optional<NotificationChannel> limited, Duration asked) throws InterruptedException {
        long seconds = Math.min(asked.toSeconds(), BACKOFF_MAX.toSeconds());
        for (long passed = 0; passed < seconds && channel().equals(limited); passed++) {
            TimeUnit.SECONDS.sleep(1);
        }
    }

    private synchronized void ended(Attempt attempt) {
        last = attempt;
        notifyAll();
    }

    /** Returns whether the queue has messages. */
    private synchronized boolean measure(QueueStats stats) {
        if (!closed) {
            count(stats.depth(), stats.deadLetters());
        }
        return waiting > 0;
    }

    private void count(long nowWaiting, long nowDead) {
        counters.waiting.addAndGet(nowWaiting - waiting);
        counters.deadLetters.addAndGet(nowDead - deadLetters);
        waiting = nowWaiting;
        deadLetters = nowDead;
    }

    /** An attempt that runs is broken off, and is repeated later. */
    synchronized void close() {
        closed = true;
        count(0, 0);
        if (thread != null) {
            thread.interrupt();
        }
    }
}
