package io.synap.server.core.notify;

import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes events of keys in their order on one event loop. A single publisher keeps the order of changes that several
 * event loops make to a key. Confined to that loop, except {@link #wake}.
 */
public final class KeyspaceNotificationPublisher {
    /** Publishes messages to channels. */
    public interface Publisher {
        /** Whether there is a subscriber to any channel. Thread-safe. */
        boolean hasAudience();

        /**
         * Publishes a message on the publisher's event loop to the subscribers that may read the key or the room. Nobody changes
         * the arrays.
         *
         * @param domain whether the name is that of a key or a room
         * @param miss whether a read has caused it, so that no follower makes the same event
         */
        void publish(byte[] channel, byte[] payload, PermissionDomain domain, byte[] name, boolean miss);
    }

    /** Maximum number of events in a turn of the event loop. */
    private static final int AT_ONCE = 256;

    /** The bytes for each event in each database, from their first use on. */
    private final @Nullable Words[][] known = new Words[EncodedOperation.DATABASES][KeyspaceEventType.values().length];

    /** An event's name, its channel, and the start of the channels of keys. */
    private static final class Words {
        final byte[] text;
        final byte[] channel;
        final byte[] keyspace;

        Words(KeyspaceEventType event, int database) {
            text = ascii(event.text());
            channel = ascii("__keyevent@" + database + "__:" + event.text());
            keyspace = ascii("__keyspace@" + database + "__:");
        }
    }

    private final KeyspaceNotificationQueue notifications;
    private final Executor loop;
    private final LongSupplier synced;
    private final Publisher publisher;
    private final Runnable run = this::run;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    /** Written by the event loop, read by any thread. */
    private final AtomicLong published = new AtomicLong();

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Starts to publish.
     *
     * @param loop the event loop
     * @param synced the log position up to which everything is on disk; after a change {@link #wake} must be called
     */
    public KeyspaceNotificationPublisher(
            KeyspaceNotificationQueue notifications, Executor loop, LongSupplier synced, Publisher publisher) {
        this.notifications = notifications;
        this.loop = loop;
        this.synced = synced;
        this.publisher = publisher;
        notifications.publishedBy(publisher::hasAudience, this::wake);
    }

    /** Starts a turn if there are events. Thread-safe. */
    public void wake() {
        if (!notifications.isEmpty() && scheduled.compareAndSet(false, true)) {
            loop.execute(run);
        }
    }

    /** Events that were published since the start, regardless of the number of channels. Thread-safe. */
    public long published() {
        return published.getOpaque();
    }

    private void run() {
        scheduled.set(false);
        for (int i = 0; i < AT_ONCE; i++) {
            KeyspaceNotification notice = notifications.peek();
            // An event that is not synced delays later ones, which keeps their order.
            if (notice == null || notice.position() > synced.getAsLong()) {
                return;
            }
            notifications.remove();
            publish(notice);
        }
        if (!notifications.isEmpty() && scheduled.compareAndSet(false, true)) {
            EventLoopTimeSlices.next(loop, run);
        }
    }

    private Words words(KeyspaceEventType event, int database) {
        Words words = known[database][event.code()];
        if (words == null) {
            words = new Words(event, database);
            known[database][event.code()] = words;
        }
        return words;
    }

    private void publish(KeyspaceNotification notice) {
        byte[] key = notice.key();
        boolean miss = notice.event() == KeyspaceEventType.KEYMISS;
        Words words = words(notice.event(), notice.database());
        if (notice.isFor(KeyspaceEventFlags.KEYSPACE)) {
            byte[] channel = Arrays.copyOf(words.keyspace, words.keyspace.length + key.length);
            System.arraycopy(key, 0, channel, words.keyspace.length, key.length);
            publisher.publish(channel, words.text, notice.domain(), key, miss);
        }
        if (notice.isFor(KeyspaceEventFlags.KEYEVENT)) {
            publisher.publish(words.channel, key, notice.domain(), key, miss);
        }
        published.setOpaque(published.getPlain() + 1);
    }
}
