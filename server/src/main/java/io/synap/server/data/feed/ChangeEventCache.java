package io.synap.server.data.feed;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Creates one event for a change, which all subscribers of an event loop share, so that it is encoded once. Confined to one
 * event loop.
 */
final class ChangeEventCache {
    /** Writes the members of an event. */
    interface Form {
        void write(ResultEncoder out, ChangeFeedEntry change);
    }

    /** Maximum size of the cached events; above it, the cache is cleared. */
    private static final long KEPT_BYTES_MAX = 2 << 20;

    private final String type;
    private final Form form;
    private final IdentityHashMap<ChangeFeedEntry, SubscriptionEvent> cached = new IdentityHashMap<>();
    private long cachedBytes;
    private int subscriptions;

    ChangeEventCache(String type, Form form) {
        this.type = type;
        this.form = form;
    }

    void subscribed() {
        subscriptions++;
    }

    void unsubscribed() {
        subscriptions--;
        if (subscriptions <= 1) {
            forget();
        }
    }

    SubscriptionEvent of(ChangeFeedEntry change) {
        if (subscriptions <= 1) {
            return new ChangeEvent(type, change);
        }
        SubscriptionEvent present = cached.get(change);
        if (present == null) {
            if (cachedBytes >= KEPT_BYTES_MAX) {
                forget();
            }
            present = new ChangeEvent(type, change);
            cached.put(change, present);
            cachedBytes += 2L * change.weight();
        }
        return present;
    }

    private void forget() {
        cached.clear();
        cachedBytes = 0;
    }

    /** An event that reports missing changes. */
    static SubscriptionEvent gap(String cursor) {
        return new Gap(cursor);
    }

    private static @Nullable String cursorOf(ChangeFeedEntry change) {
        return change.cursor().isEmpty() ? null : change.cursor();
    }

    private final class ChangeEvent extends SubscriptionEvent {
        private final ChangeFeedEntry change;

        ChangeEvent(String type, ChangeFeedEntry change) {
            super(type, cursorOf(change));
            this.change = change;
        }

        @Override
        protected void members(ResultEncoder out) {
            form.write(out, change);
        }
    }

    private static final class Gap extends SubscriptionEvent {
        Gap(String cursor) {
            super("gap", cursor);
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void members(ResultEncoder out) {
            // The event has only a cursor.
        }
    }
}
