package io.synap.client.websocket;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Feed;
import io.synap.client.wire.WireEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of a client. They are opened again on each new connection, several hundred at a time. Thread-safe.
 *
 * <p>Each attempt to open a subscription uses a new name, so events and answers of earlier attempts are never confused
 * with later ones.
 */
final class ClientSubscriptionRegistry {
    /** The limit of concurrent subscribe requests. */
    private static final int OPENING_MAX = 256;
    /** The maximum number of subscriptions; a server's default limit per connection is lower. */
    private static final int FEEDS_MAX = 100_000;

    /** A command about a subscription that the server has refused for the moment. */
    private record Repeat(long dueNanos, Runnable send) {}

    private final ClientCallSender callSender;
    private final long deadlineNanos;
    private final Set<ResumableSubscription> all = ConcurrentHashMap.newKeySet();
    private final Map<String, ResumableSubscription> named = new ConcurrentHashMap<>();
    private final AtomicLong names = new AtomicLong();

    // Guarded by this.
    private final ArrayDeque<ResumableSubscription> pending = new ArrayDeque<>();
    private final List<ResumableSubscription> later = new ArrayList<>();
    /** At most two for each subscription that the server has: its credit and its close. */
    private final List<Repeat> repeats = new ArrayList<>();

    private @Nullable WebSocketClientConnection connection;
    private int opening;
    private boolean pumping;
    private boolean closed;

    ClientSubscriptionRegistry(ClientCallSender callSender, long deadlineNanos) {
        this.callSender = callSender;
        this.deadlineNanos = deadlineNanos;
    }

    Feed open(Feed.Request request, Feed.Listener listener) {
        ResumableSubscription resumableSubscription = new ResumableSubscription(this, callSender, request, listener, deadlineNanos);
        Optional<SynapClientException> refused;
        WebSocketClientConnection on = null;
        synchronized (this) {
            refused = refusal();
            if (refused.isEmpty()) {
                on = admit(resumableSubscription);
            }
        }
        if (on != null) {
            resumableSubscription.subscribe(on);
        } else if (refused.isPresent()) {
            resumableSubscription.end(refused);
        }
        return resumableSubscription;
    }

    private synchronized Optional<SynapClientException> refusal() {
        if (closed) {
            return Optional.of(SynapClientException.of(ClientFault.CLIENT_CLOSED));
        }
        return all.size() < FEEDS_MAX
                ? Optional.empty()
                : Optional.of(SynapClientException.unsent(
                        ClientFault.TOO_MANY_IN_FLIGHT,
                        "the client has the maximum of " + FEEDS_MAX + " subscriptions"));
    }

    /**
     * The connection, if the subscription can be opened at once on the calling thread. Then commands that this thread
     * sends later are executed after it.
     */
    private synchronized @Nullable WebSocketClientConnection admit(ResumableSubscription resumableSubscription) {
        all.add(resumableSubscription);
        if (connection == null || opening >= OPENING_MAX || !pending.isEmpty()) {
            pending.add(resumableSubscription);
            return null;
        }
        opening++;
        return connection;
    }

    /**
     * Opens waiting subscriptions, as many as the limit allows. If another thread is already doing this, it continues
     * for the caller too.
     */
    private void openPending() {
        synchronized (this) {
            if (pumping) {
                return;
            }
            pumping = true;
        }
        while (true) {
            ResumableSubscription next;
            WebSocketClientConnection on;
            synchronized (this) {
                on = connection;
                next = on == null || opening >= OPENING_MAX ? null : pending.poll();
                if (on == null || next == null) {
                    pumping = false;
                    return;
                }
                opening++;
            }
            next.subscribe(on);
        }
    }

    /** An attempt to open a subscription has ended, so another one may start. */
    void opened(WebSocketClientConnection on) {
        synchronized (this) {
            if (on != connection) {
                return;
            }
            opening--;
        }
        openPending();
    }

    /** Opens the subscription again on this connection after a pause. */
    synchronized void later(ResumableSubscription resumableSubscription) {
        if (connection != null) {
            later.add(resumableSubscription);
        }
    }

    /** Sends a command about a subscription again after a pause, or when the client closes. */
    synchronized void repeat(long pauseNanos, Runnable send) {
        repeats.add(new Repeat(System.nanoTime() + pauseNanos, send));
    }

    private void sendRepeats(Predicate<Repeat> isDue) {
        List<Repeat> due = new ArrayList<>();
        synchronized (this) {
            var _ = repeats.removeIf(each -> isDue.test(each) && due.add(each));
        }
        due.forEach(each -> each.send().run());
    }

    /** The subscription missed its connection: opens it on the current or the next one. */
    void reopen(ResumableSubscription resumableSubscription) {
        synchronized (this) {
            if (all.contains(resumableSubscription)) {
                pending.add(resumableSubscription);
            }
        }
        openPending();
    }

    String name(ResumableSubscription resumableSubscription) {
        String name = "c" + names.incrementAndGet();
        named.put(name, resumableSubscription);
        return name;
    }

    void forget(String name) {
        named.remove(name);
    }

    /** Removes the subscription; events that still arrive for it are ignored. */
    synchronized void remove(ResumableSubscription resumableSubscription) {
        all.remove(resumableSubscription);
        var _ = pending.remove(resumableSubscription);
        var _ = later.remove(resumableSubscription);
    }

    void event(WireEvent event) {
        ResumableSubscription resumableSubscription = named.get(event.subscription());
        if (resumableSubscription != null) {
            resumableSubscription.event(event);
        }
    }

    /** The connection is lost. */
    void interrupted() {
        synchronized (this) {
            connection = null;
            opening = 0;
            later.clear();
            named.clear();
            pending.clear();
            pending.addAll(all);
        }
        all.forEach(ResumableSubscription::interrupted);
    }

    /** There is a new connection. */
    void connected(WebSocketClientConnection next) {
        synchronized (this) {
            if (closed) {
                return;
            }
            connection = next;
            pending.clear();
            pending.addAll(all);
        }
        openPending();
    }

    void failOverdue(long now) {
        List<ResumableSubscription> tooLate = new ArrayList<>();
        synchronized (this) {
            var _ = later.removeIf(resumableSubscription -> resumableSubscription.isDue(now) && pending.add(resumableSubscription));
            for (ResumableSubscription each : pending) {
                if (each.hasWaitedTooLong(now)) {
                    tooLate.add(each);
                }
            }
        }
        tooLate.forEach(each -> each.end(Optional.of(callSender.notConnected())));
        sendRepeats(each -> each.dueNanos() - now <= 0);
        openPending();
    }

    void close() {
        List<ResumableSubscription> rest;
        synchronized (this) {
            closed = true;
            connection = null;
            rest = List.copyOf(all);
        }
        sendRepeats(_ -> true);
        rest.forEach(each -> each.end(Optional.of(SynapClientException.of(ClientFault.CLIENT_CLOSED))));
    }
}
