package io.synap.server.core.notify;

import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes keyspace notifications in order on one event loop. A single publisher preserves the order of changes that
 * several event loops make to a key. Confined to that loop, except {@link #wake}.
 */
public final class KeyspaceNotificationPublisher {
    /** Publishes messages to channels. */
    public interface Publisher {
        /** Whether there is a subscriber to any channel. Thread-safe. */
        boolean hasSubscribers();

        /**
         * Publishes a message, on the publisher's event loop, to the subscribers that may read the key or room. The
         * arrays must not be changed.
         *
         * @param domain whether the name is that of a key or a room
         * @param miss whether it is a keymiss event, which followers do not reproduce from the log
         */
        void publish(byte[] channel, byte[] payload, PermissionDomain domain, byte[] name, boolean miss);
    }

    /** The maximum number of events per event loop iteration. */
    private static final int BATCH_SIZE = 256;

    /** The encoded names by database and event type; created lazily. */
    private final @Nullable EventNames[][] encodedNames =
            new EventNames[EncodedOperation.DATABASES][KeyspaceEventType.values().length];

    /** An event's name, its keyevent channel, and the prefix of the keyspace channels. */
    private static final class EventNames {
        final byte[] text;
        final byte[] channel;
        final byte[] keyspacePrefix;

        EventNames(KeyspaceEventType event, int database) {
            text = ascii(event.text());
            channel = ascii("__keyevent@" + database + "__:" + event.text());
            keyspacePrefix = ascii("__keyspace@" + database + "__:");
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
        notifications.setPublisher(publisher::hasSubscribers, this::wake);
    }

    /** Schedules publishing if events are queued. Thread-safe. */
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
        for (int i = 0; i < BATCH_SIZE; i++) {
            KeyspaceNotification notification = notifications.peek();
            // An event that is not synced delays later ones, which keeps their order.
            if (notification == null || notification.position() > synced.getAsLong()) {
                return;
            }
            notifications.remove();
            publish(notification);
        }
        if (!notifications.isEmpty() && scheduled.compareAndSet(false, true)) {
            EventLoopTimeSlices.scheduleNext(loop, run);
        }
    }

    private EventNames eventNames(KeyspaceEventType event, int database) {
        EventNames eventNames = encodedNames[database][event.code()];
        if (eventNames == null) {
            eventNames = new EventNames(event, database);
            encodedNames[database][event.code()] = eventNames;
        }
        return eventNames;
    }

    private void publish(KeyspaceNotification notification) {
        byte[] key = notification.key();
        boolean miss = notification.event() == KeyspaceEventType.KEYMISS;
        EventNames eventNames = eventNames(notification.event(), notification.database());
        if (notification.isEnabledFor(KeyspaceEventFlags.KEYSPACE)) {
            byte[] channel = Arrays.copyOf(eventNames.keyspacePrefix, eventNames.keyspacePrefix.length + key.length);
            System.arraycopy(key, 0, channel, eventNames.keyspacePrefix.length, key.length);
            publisher.publish(channel, eventNames.text, notification.domain(), key, miss);
        }
        if (notification.isEnabledFor(KeyspaceEventFlags.KEYEVENT)) {
            publisher.publish(eventNames.channel, key, notification.domain(), key, miss);
        }
        published.setOpaque(published.getPlain() + 1);
    }
}
