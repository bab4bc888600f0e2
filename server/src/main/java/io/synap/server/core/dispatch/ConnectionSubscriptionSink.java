package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/**
 * The event sink and credit of one subscription. Confined to its event loop. A connection can have thousands, so it is
 * small.
 */
public final class ConnectionSubscriptionSink implements SubscriptionSink {
    public static final long UNBOUNDED = -1;

    /** Tells the client that a subscription has ended, and why. */
    private static final class End extends SubscriptionEvent {
        private final SynapException reason;

        End(SynapException reason) {
            super("end", null);
            this.reason = reason;
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void members(ResultEncoder out) {
            out.name("code").text(reason.code().name()).name("error").text(String.valueOf(reason.getMessage()));
        }
    }

    private final SubscriberConnection connection;
    private final @Nullable String name;
    private final String kind;
    private final byte[] head;
    private long credit;
    private @Nullable String cursor;
    private @Nullable SubscriptionHandle subscription;
    private boolean started;
    private boolean starved;
    private boolean over;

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
        this.head = connection.eventHead(name);
    }

    public void opened(SubscriptionHandle opened) {
        subscription = opened;
        connection.metrics().subscribed(kind);
        if (over) {
            // The subscription ended while it was opened.
            connection.metrics().unsubscribed(kind);
        }
    }

    public @Nullable SubscriptionHandle subscription() {
        return subscription;
    }

    /** Null if the connection exists for this subscription only. */
    public @Nullable String name() {
        return name;
    }

    /**
     * The bytes before each of its events, see {@link SubscriberConnection#eventHead}. The caller must not change the array.
     */
    public byte[] head() {
        return head;
    }

    /** Keeps the cursor of the last event from here on, if the subscription has cursors. */
    public void trackCursor() {
        cursor = subscription == null ? null : subscription.cursor();
    }

    /** See {@link #trackCursor}. */
    public @Nullable String cursor() {
        return cursor;
    }

    public long remainingCredit() {
        return credit;
    }

    /** Replaces the credit, for example by that which was left on another node. */
    public void remainingCredit(long left) {
        credit = left;
    }

    /** The answer is written, so events may follow. */
    public void begin() {
        started = true;
        resume();
    }

    public void resume() {
        starved = false;
        SubscriptionHandle source = subscription;
        if (!over && started && source != null) {
            source.resume();
        }
    }

    @Override
    public EventExecutor loop() {
        return connection.executor();
    }

    @Override
    public int capacity() {
        if (over || connection.isClosing()) {
            return 0;
        }
        int room = connection.eventCapacity();
        if (room == 0 && !starved) {
            starved = true;
            connection.resumeWhenWritable(this);
        }
        return credit < 0 ? room : (int) Math.min(room, credit);
    }

    @Override
    public void send(SubscriptionEvent event) {
        if (over) {
            return;
        }
        if (credit > 0) {
            credit = Math.max(0, credit - event.credit());
        }
        if (cursor != null && event.cursor() != null) {
            cursor = event.cursor();
        }
        connection.event(this, event);
    }

    @Override
    public void flush(long awaited) {
        connection.flush(awaited);
    }

    @Override
    public void end(SynapException reason) {
        if (over || connection.handsOver(this)) {
            return;
        }
        if (reason.code() == ErrorCode.SLOW_CONSUMER) {
            connection.metrics().slowConsumer();
        }
        // Wherever the shard is by now, the client only has to subscribe again.
        SynapException told =
                reason instanceof ShardNotServedException away ? ShardNotServedException.moving(away.shard()) : reason;
        String own = name;
        if (own != null) {
            connection.subscriptions().ended(own);
            send(new End(told));
            connection.flush(0);
            ends();
        } else {
            ends();
            connection.ended(told);
        }
    }

    private void ends() {
        if (!over) {
            over = true;
            if (subscription != null) {
                connection.metrics().unsubscribed(kind);
            }
        }
    }

    /** Ends the subscription, because the command that opened it has failed. */
    public void withdraw() {
        String own = name;
        if (own != null) {
            connection.subscriptions().ended(own);
        }
        close();
    }

    /** Ends the subscription at the client's request. */
    public void close() {
        ends();
        SubscriptionHandle source = subscription;
        if (source != null) {
            source.close();
        }
    }

    long credit(long more) {
        if (credit >= 0) {
            boolean wanting = credit == 0;
            credit = Math.min(Integer.MAX_VALUE, credit + more);
            if (wanting && credit > 0) {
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
