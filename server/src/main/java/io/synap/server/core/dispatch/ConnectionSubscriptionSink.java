package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.RenewalChecks;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the events of one subscription to its connection, with credit-based flow control: each event consumes
 * credit, and the client grants more. Confined to its event loop. Instances are small, because a connection can have
 * thousands.
 *
 * <p>The life cycle is {@link #opened}, {@link #begin}, and then {@link #end} (by the server), {@link #close} (by the
 * client) or {@link #withdraw} (the subscribe command failed).
 */
public final class ConnectionSubscriptionSink implements SubscriptionSink {
    public static final long UNBOUNDED = -1;

    /** Tells the client that a subscription has ended, and why. */
    private static final class EndEvent extends SubscriptionEvent {
        private final SynapException reason;

        EndEvent(SynapException reason) {
            super("end", null);
            this.reason = reason;
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            out.name("code").text(reason.code().name()).name("error").text(String.valueOf(reason.getMessage()));
        }
    }

    private final SubscriberConnection connection;
    private final @Nullable String name;
    private final String kind;
    private final byte[] eventPrefix;
    /** How many more events may be sent, or {@link #UNBOUNDED}. */
    private long credit;

    private @Nullable String cursor;
    private @Nullable SubscriptionHandle subscription;

    /** Null without authentication, and for a placeholder: the node that serves a subscription checks it. */
    private @Nullable RenewalChecks renewalChecks;

    private boolean started;

    /** Whether the connection was full and will call {@link #resume} once it is writable. */
    private boolean awaitingWritable;

    private boolean ended;

    /**
     * @param name null if the connection exists for this subscription only
     * @param kind the label of its metrics
     */
    public ConnectionSubscriptionSink(
            SubscriberConnection connection, @Nullable String name, String kind, long credit) {
        this.connection = connection;
        this.name = name;
        this.kind = kind;
        this.credit = credit;
        this.eventPrefix = connection.eventHead(name);
    }

    /** Attaches the opened subscription and counts it in the metrics. */
    public void opened(SubscriptionHandle opened) {
        subscription = opened;
        connection.metrics().subscribed(kind);
        if (ended) {
            // The subscription ended while it was being opened.
            connection.metrics().unsubscribed(kind);
        }
    }

    public @Nullable SubscriptionHandle subscription() {
        return subscription;
    }

    /** The subscription name; null if the connection exists for this subscription only. */
    public @Nullable String name() {
        return name;
    }

    /**
     * The bytes before each of its events, see {@link SubscriberConnection#eventHead}. The caller must not change the array.
     */
    public byte[] head() {
        return eventPrefix;
    }

    /** Starts tracking the cursor of the last sent event, if the subscription has cursors. */
    public void trackCursor() {
        cursor = subscription == null ? null : subscription.cursor();
    }

    /** The cursor of the last sent event; null unless it is {@linkplain #trackCursor tracked}. */
    public @Nullable String cursor() {
        return cursor;
    }

    public long remainingCredit() {
        return credit;
    }

    /** Replaces the credit, for example with the credit that remained on another node. */
    public void setRemainingCredit(long remaining) {
        credit = remaining;
    }

    /** Starts delivering events. The subscribe response must already be written. */
    public void begin() {
        started = true;
        resume();
    }

    public void resume() {
        awaitingWritable = false;
        SubscriptionHandle source = subscription;
        if (!ended && started && source != null) {
            source.resume();
        }
    }

    @Override
    public EventExecutor loop() {
        return connection.executor();
    }

    /** Returns how many events may be sent. If the connection is full, also registers this sink to be resumed later. */
    @Override
    public int capacity() {
        if (ended || connection.isClosing()) {
            return 0;
        }
        int capacity = connection.eventCapacity();
        if (capacity == 0 && !awaitingWritable) {
            awaitingWritable = true;
            connection.resumeWhenWritable(this);
        }
        return credit < 0 ? capacity : (int) Math.min(capacity, credit);
    }

    @Override
    public void send(SubscriptionEvent event) {
        if (ended) {
            return;
        }
        if (credit > 0) {
            credit = Math.max(0, credit - event.credit());
        }
        if (cursor != null && event.cursor() != null) {
            cursor = event.cursor();
        }
        connection.sendEvent(this, event);
    }

    @Override
    public void flush(long logPosition) {
        connection.flush(logPosition);
    }

    @Override
    public void end(SynapException reason) {
        // If the connection fails the subscription over to another node, the client gets no end event.
        if (ended || connection.failsOver(this)) {
            return;
        }
        if (reason.code() == ErrorCode.SLOW_CONSUMER) {
            connection.metrics().slowConsumer();
        }
        // Report a migrated shard as "moving" instead of redirecting: the client only has to resubscribe, whichever
        // group owns the shard.
        SynapException clientError = reason instanceof ShardNotServedException notServed
                ? ShardNotServedException.moving(notServed.shard())
                : reason;
        String subscriptionName = name;
        if (subscriptionName != null) {
            connection.subscriptions().remove(subscriptionName);
            send(new EndEvent(clientError));
            // Log position 0 flushes without waiting for an fsync.
            connection.flush(0);
            markEnded();
        } else {
            markEnded();
            connection.onSoleSubscriptionEnded(clientError);
        }
    }

    void setRenewalChecks(@Nullable RenewalChecks checks) {
        renewalChecks = checks;
    }

    /** Ends the subscription if the client's renewed credentials do not allow it. */
    public void reauthorize() {
        SynapException refusal = ended || renewalChecks == null
                ? null
                : renewalChecks.refusal(connection.authState().identity());
        if (refusal != null && subscription != null) {
            subscription.close();
            end(refusal);
        }
    }

    /** See {@link SubscriptionHandle#sendPendingBroadcasts}. */
    public void sendPendingBroadcasts() {
        if (subscription != null) {
            subscription.sendPendingBroadcasts();
        }
    }

    private void markEnded() {
        if (!ended) {
            ended = true;
            if (subscription != null) {
                connection.metrics().unsubscribed(kind);
            }
        }
    }

    /** Ends the subscription, because the command that opened it has failed. */
    public void withdraw() {
        String subscriptionName = name;
        if (subscriptionName != null) {
            connection.subscriptions().remove(subscriptionName);
        }
        close();
    }

    /** Ends the subscription at the client's request. */
    public void close() {
        markEnded();
        SubscriptionHandle source = subscription;
        if (source != null) {
            source.close();
        }
    }

    /** Adds credit, resumes a subscription that had run out, and returns the resulting credit. */
    long addCredit(long amount) {
        if (credit >= 0) {
            boolean wasExhausted = credit == 0;
            credit = Math.min(Integer.MAX_VALUE, credit + amount);
            if (wasExhausted && credit > 0) {
                connection.resumeLater(this);
            }
        }
        return credit;
    }

    void describe(ResultEncoder out) {
        out.beginObject().name("subscription").any(name).name("kind").text(kind);
        if (credit >= 0) {
            out.name("credit").number(credit);
        }
        SubscriptionHandle source = subscription;
        if (source != null) {
            source.describe(out);
        }
        out.endObject();
    }
}
