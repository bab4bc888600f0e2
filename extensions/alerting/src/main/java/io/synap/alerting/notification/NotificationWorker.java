package io.synap.alerting.notification;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.QueueStats;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.http.DeliveryException;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.PermissionDomain;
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
 * Delivers the queued notifications of one channel, one at a time. It runs its own virtual thread while the queue is
 * not empty, so a slow receiver does not delay other channels. Thread-safe.
 */
final class NotificationWorker {
    /**
     * The lease on a queue message. It covers one call to the receiver: the DNS timeout, the response timeout and a
     * margin.
     */
    static final Duration LEASE = NotificationSender.TIMEOUT.multipliedBy(2).plusSeconds(5);

    static final Duration BACKOFF_MAX = Duration.ofMinutes(10);

    private static final int ERROR_BYTES_MAX = 1000;

    /** The message id recorded for a resend to Alertmanager, which bypasses the queue. */
    private static final long NO_MESSAGE = -1;

    private static final Logger LOG = LoggerFactory.getLogger(NotificationWorker.class);
    private static final Duration RECEIVE_WAIT = Duration.ofSeconds(5);

    /**
     * The result of a delivery attempt.
     *
     * @param error null if the notification was delivered
     * @param isPostponed whether this server was out of memory or disk space, so that the attempt does not count
     */
    record Attempt(long messageId, long timeMs, @Nullable String error, boolean isPostponed) {}

    private final LogProjectStore store;
    private final NotificationSender sender;
    private final GrantorCheck grantors;
    private final String project;
    private final String channelId;
    private final BlockingQueues<byte[]> queues;
    private final AlertCounters counters;
    private final Supplier<List<AlertTransitionBatch>> firingAlerts;
    private final AtomicBoolean isResendDue = new AtomicBoolean();

    /** The progress of partly delivered notifications. Confined to the delivery thread. */
    private final SequencedMap<Long, DeliveryProgress> progressByMessageId = new LinkedHashMap<>();

    // The delivery thread, or null while idle. This and the following fields are guarded by this.
    private @Nullable Thread thread;
    private boolean isWakeUpPending;
    private boolean closed;
    private @Nullable Attempt lastAttempt;

    /** This worker's current contribution to the server-wide queue depth gauge. */
    private long reportedQueueDepth;

    private long reportedDeadLetters;

    NotificationWorker(
            LogProjectStore store,
            AlertCounters counters,
            NotificationSender sender,
            GrantorCheck grantors,
            String project,
            String channelId,
            Supplier<List<AlertTransitionBatch>> firingAlerts) {
        this.firingAlerts = firingAlerts;
        this.counters = counters;
        this.store = store;
        this.sender = sender;
        this.grantors = grantors;
        this.project = project;
        this.channelId = channelId;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    /** Wakes the worker and requests a resend of the firing alerts, see {@link #resendIfDue}. Called periodically. */
    void requestResendAndWake() {
        isResendDue.set(true);
        wake();
    }

    /** Makes the worker check its queue, and starts its thread if necessary. */
    synchronized void wake() {
        isWakeUpPending = true;
        if (thread == null && !closed) {
            thread = Thread.ofVirtual().name("synap-logs-channel").start(this::run);
        }
    }

    synchronized Optional<Attempt> lastAttempt() {
        return Optional.ofNullable(lastAttempt);
    }

    /** Waits for an attempt to deliver this message. Returns empty after the timeout. */
    synchronized Optional<Attempt> awaitAttempt(long messageId, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while ((lastAttempt == null || lastAttempt.messageId() != messageId) && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return lastAttempt().filter(attempt -> attempt.messageId() == messageId);
    }

    private void run() {
        while (consumeWakeUp()) {
            try {
                deliverUntilQueueEmpty();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (RuntimeException e) {
                if (!isClosed()) {
                    LOG.warn(
                            "the channel {}/{} cannot use its queue, and tries again: {}",
                            project,
                            channelId,
                            e.toString());
                }
            }
        }
    }

    /**
     * Clears the wake-up flag, and returns whether the thread should continue. If not, it marks the worker as idle, so
     * that the next {@link #wake} starts a thread.
     */
    private synchronized boolean consumeWakeUp() {
        boolean shouldContinue = isWakeUpPending && !closed;
        isWakeUpPending = false;
        thread = shouldContinue ? thread : null;
        return shouldContinue;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private void deliverUntilQueueEmpty() throws InterruptedException {
        String queue = NotificationChannel.queueName(project, channelId);
        resendIfDue();
        while (!isClosed() && channel().isPresent() && updateGaugesAndCheckBacklog(queues.stats(queue))) {
            Optional<Delivery<byte[]>> next = queues.receive(queue, RECEIVE_WAIT);
            if (next.isPresent()) {
                deliver(next.get());
            }
            resendIfDue();
        }
    }

    /**
     * Resends the firing alerts to an Alertmanager channel, because Alertmanager does not persist alerts and resolves
     * those that are not repeated. Resends bypass the queue, so that an outage leaves no backlog. They run on the
     * delivery thread, so a stale "firing" cannot arrive after the alert's "resolved" notification.
     */
    private void resendIfDue() throws InterruptedException {
        Optional<NotificationChannel> channel =
                channel().filter(candidate -> candidate.type().equals(NotificationChannel.ALERTMANAGER));
        if (channel.isEmpty() || !isResendDue.getAndSet(false)) {
            return;
        }
        try {
            for (AlertTransitionBatch batch : firingAlerts.get()) {
                for (AlertNotification page : batch.pages()) {
                    sender.send(
                            channel.get(),
                            permittedPart(channel.get(), SnakeCaseJson.write(page)),
                            new DeliveryProgress(),
                            () -> {});
                    recordAttempt(new Attempt(NO_MESSAGE, store.nowMillis(), null, /* isPostponed= */ false));
                }
            }
        } catch (IOException | SynapException e) {
            counters.failedDeliveries.increment();
            recordAttempt(new Attempt(NO_MESSAGE, store.nowMillis(), errorMessage(e), /* isPostponed= */ false));
        }
    }

    /**
     * Returns a notification without its log text if the channel's grantor may no longer read the project. It is still
     * sent, so that the removal of an account does not silence alerts.
     */
    private byte[] permittedPart(NotificationChannel channel, byte[] notification) {
        return grantors.mayRead(channel.grantor(), PermissionDomain.LOGS, channel.project())
                ? notification
                : SnakeCaseJson.write(SnakeCaseJson.read(notification, AlertNotification.class)
                        .withoutLogText());
    }

    private static String errorMessage(Exception failure) {
        return TextTruncation.line(String.valueOf(failure.getMessage()), ERROR_BYTES_MAX);
    }

    /** Returns the channel's current settings, or empty if it or its project is deleted. */
    private Optional<NotificationChannel> channel() {
        return store.metadata().isPresent(project)
                ? store.metadata().find(NotificationChannel.KIND, project, channelId)
                : Optional.empty();
    }

    private void deliver(Delivery<byte[]> delivery) throws InterruptedException {
        Optional<NotificationChannel> channel = channel();
        if (channel.isEmpty()) {
            queues.nack(delivery, Nack.released());
            return;
        }
        String error = null;
        boolean isPermanent = false;
        boolean isServerFull = false;
        Duration pause = Duration.ZERO;
        DeliveryProgress progress =
                Objects.requireNonNullElseGet(progressByMessageId.remove(delivery.messageId()), DeliveryProgress::new);
        try {
            sender.send(
                    channel.get(),
                    permittedPart(channel.get(), delivery.payload()),
                    progress,
                    () -> queues.extend(delivery, LEASE));
        } catch (DeliveryException e) {
            error = errorMessage(e);
            isPermanent = e.isPermanent();
            pause = e.retryAfter();
        } catch (InterruptedException e) {
            queues.nack(delivery, Nack.released());
            throw e;
        } catch (IOException | RuntimeException e) {
            error = errorMessage(e);
            isPermanent = e instanceof SynapException;
            isServerFull = e instanceof SynapClientException refused
                    && (refused.is(ErrorCode.OUT_OF_MEMORY) || refused.is(ErrorCode.DISK_FULL));
        }
        if (error == null) {
            queues.ack(delivery);
        } else if (isServerFull) {
            // This server is out of memory or disk space. Release the message, so that the attempt is not counted.
            queues.nack(delivery, Nack.released());
            pause = Duration.ofMillis(Math.max(1000, channel.get().backoffMs()));
        } else if (isPermanent) {
            queues.reject(delivery, error);
        } else {
            scheduleRetry(channel.get(), delivery, progress, error);
        }
        (error == null ? counters.delivered : counters.failedDeliveries).increment();
        recordAttempt(new Attempt(delivery.messageId(), store.nowMillis(), error, isServerFull));
        sleepUnlessChannelChanges(channel, pause);
    }

    /**
     * Schedules another attempt. An email that reached some of its recipients is republished without its ordering key.
     * Otherwise one full mailbox would delay the rule's later notifications for all recipients.
     */
    private void scheduleRetry(
            NotificationChannel channel, Delivery<byte[]> delivery, DeliveryProgress progress, String error) {
        saveProgress(delivery.messageId(), progress);
        int attemptsLeft = delivery.maxDeliveries() - delivery.deliveryCount();
        // progress.done includes permanently refused recipients, so any surplus has received the email.
        boolean isPartlyMailed =
                channel.type().equals(NotificationChannel.EMAIL) && progress.done.size() > progress.refusals.size();
        if (isPartlyMailed && attemptsLeft > 0 && delivery.orderingKey().isPresent()) {
            PublishOptions unordered =
                    PublishOptions.none().maxDeliveries(attemptsLeft).delay(Duration.ofMillis(channel.backoffMs()));
            saveProgress(
                    queues.publish(channel.queueName(), delivery.payload(), unordered)
                            .messageId(),
                    progress);
            queues.ack(delivery);
            progressByMessageId.remove(delivery.messageId());
        } else {
            queues.nack(delivery, Nack.withBackoff().because(error));
            if (attemptsLeft == 0) {
                progressByMessageId.remove(delivery.messageId());
            }
        }
    }

    private void saveProgress(long messageId, DeliveryProgress progress) {
        progressByMessageId.putLast(messageId, progress);
        if (progressByMessageId.size() > NotificationDispatcher.MESSAGES_MAX + 1) {
            progressByMessageId.pollFirstEntry();
        }
    }

    /**
     * Pauses the whole channel, because a receiver's rate limit applies to the notifications of all rules. Editing the
     * channel ends the pause early.
     */
    private void sleepUnlessChannelChanges(Optional<NotificationChannel> pausedChannel, Duration duration)
            throws InterruptedException {
        long seconds = Math.min(duration.toSeconds(), BACKOFF_MAX.toSeconds());
        for (long elapsedSeconds = 0; elapsedSeconds < seconds && channel().equals(pausedChannel); elapsedSeconds++) {
            TimeUnit.SECONDS.sleep(1);
        }
    }

    private synchronized void recordAttempt(Attempt attempt) {
        lastAttempt = attempt;
        notifyAll();
    }

    /** Updates the gauges, and returns whether the queue has messages. */
    private synchronized boolean updateGaugesAndCheckBacklog(QueueStats stats) {
        if (!closed) {
            updateGauges(stats.depth(), stats.deadLetters());
        }
        return reportedQueueDepth > 0;
    }

    private void updateGauges(long waitingCount, long deadLetterCount) {
        counters.waiting.addAndGet(waitingCount - reportedQueueDepth);
        counters.deadLetters.addAndGet(deadLetterCount - reportedDeadLetters);
        reportedQueueDepth = waitingCount;
        reportedDeadLetters = deadLetterCount;
    }

    /** Like {@link #close}, and waits until the delivery thread has ended. */
    void closeAndAwait() {
        Thread running;
        synchronized (this) {
            close();
            running = thread;
        }
        try {
            if (running != null && !running.join(LEASE)) {
                throw new SynapException(ErrorCode.OVERLOADED, "the channel " + channelId + " is busy; try again");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    /** Stops the worker. A running attempt is interrupted, and its message is redelivered later. */
    synchronized void close() {
        closed = true;
        updateGauges(0, 0);
        if (thread != null) {
            thread.interrupt();
        }
    }
}
