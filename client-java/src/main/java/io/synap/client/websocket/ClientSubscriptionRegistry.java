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
    private static final int SUBSCRIPTIONS_MAX = 100_000;

    /** A scheduled retry of a flow-control credit grant or an unsubscribe that the server has temporarily refused. */
    private record Repeat(long dueNanos, Runnable send) {}

    private final ClientCallSender callSender;
    private final long timeoutNanos;
    private final Set<ResumableSubscription> subscriptions = ConcurrentHashMap.newKeySet();
    private final Map<String, ResumableSubscription> byName = new ConcurrentHashMap<>();
    private final AtomicLong nameCounter = new AtomicLong();

    // The subscriptions whose subscribe request is not sent yet. This and the following fields are guarded by this.
    private final ArrayDeque<ResumableSubscription> pending = new ArrayDeque<>();
    private final List<ResumableSubscription> backingOff = new ArrayList<>();
    /** The scheduled retries: at most one credit and one close command per server-side subscription. */
    private final List<Repeat> retries = new ArrayList<>();

    private @Nullable WebSocketClientConnection connection;
    private int subscribesInFlight;
    private boolean isOpenLoopRunning;
    private boolean closed;

    ClientSubscriptionRegistry(ClientCallSender callSender, long timeoutNanos) {
        this.callSender = callSender;
        this.timeoutNanos = timeoutNanos;
    }

    Feed open(Feed.Request request, Feed.Listener listener) {
        ResumableSubscription resumableSubscription =
                new ResumableSubscription(this, callSender, request, listener, timeoutNanos);
        Optional<SynapClientException> refused;
        WebSocketClientConnection target = null;
        synchronized (this) {
            refused = admissionError();
            if (refused.isEmpty()) {
                target = admit(resumableSubscription);
            }
        }
        if (target != null) {
            resumableSubscription.subscribe(target);
        } else if (refused.isPresent()) {
            resumableSubscription.end(refused);
        }
        return resumableSubscription;
    }

    private synchronized Optional<SynapClientException> admissionError() {
        if (closed) {
            return Optional.of(SynapClientException.of(ClientFault.CLIENT_CLOSED));
        }
        return subscriptions.size() < SUBSCRIPTIONS_MAX
                ? Optional.empty()
                : Optional.of(SynapClientException.unsent(
                        ClientFault.TOO_MANY_IN_FLIGHT,
                        "the client has the maximum of " + SUBSCRIPTIONS_MAX + " subscriptions"));
    }

    /**
     * Registers a subscription. Returns the connection if the calling thread can open it immediately, which orders it
     * before that thread's later commands; otherwise queues it and returns null.
     */
    private synchronized @Nullable WebSocketClientConnection admit(ResumableSubscription resumableSubscription) {
        subscriptions.add(resumableSubscription);
        if (connection == null || subscribesInFlight >= OPENING_MAX || !pending.isEmpty()) {
            pending.add(resumableSubscription);
            return null;
        }
        subscribesInFlight++;
        return connection;
    }

    /**
     * Opens waiting subscriptions, as many as the limit allows. If another thread is already doing this, it continues
     * for the caller too.
     */
    private void openPending() {
        synchronized (this) {
            if (isOpenLoopRunning) {
                return;
            }
            isOpenLoopRunning = true;
        }
        while (true) {
            ResumableSubscription next;
            WebSocketClientConnection target;
            synchronized (this) {
                target = connection;
                next = target == null || subscribesInFlight >= OPENING_MAX ? null : pending.poll();
                if (target == null || next == null) {
                    isOpenLoopRunning = false;
                    return;
                }
                subscribesInFlight++;
            }
            next.subscribe(target);
        }
    }

    /** An attempt to open a subscription has ended, so another one may start. */
    void onOpenAttemptEnded(WebSocketClientConnection target) {
        synchronized (this) {
            if (target != connection) {
                return;
            }
            subscribesInFlight--;
        }
        openPending();
    }

    /** Opens the subscription again on this connection after a pause. */
    synchronized void reopenAfterBackoff(ResumableSubscription resumableSubscription) {
        if (connection != null) {
            backingOff.add(resumableSubscription);
        }
    }

    /** Sends a command about a subscription again after a pause, or when the client closes. */
    synchronized void scheduleRetry(long pauseNanos, Runnable send) {
        retries.add(new Repeat(System.nanoTime() + pauseNanos, send));
    }

    private void sendRetries(Predicate<Repeat> isDue) {
        List<Repeat> due = new ArrayList<>();
        synchronized (this) {
            retries.removeIf(each -> isDue.test(each) && due.add(each));
        }
        due.forEach(each -> each.send().run());
    }

    /** Queues a subscription whose connection was lost while it was opening, for the current or next connection. */
    void reopen(ResumableSubscription resumableSubscription) {
        synchronized (this) {
            if (subscriptions.contains(resumableSubscription)) {
                pending.add(resumableSubscription);
            }
        }
        openPending();
    }

    /** Generates a unique name for a subscribe attempt, and routes events with that name to the subscription. */
    String registerName(ResumableSubscription resumableSubscription) {
        String name = "c" + nameCounter.incrementAndGet();
        byName.put(name, resumableSubscription);
        return name;
    }

    void unregisterName(String name) {
        byName.remove(name);
    }

    /** Removes the subscription; events that still arrive for it are ignored. */
    synchronized void remove(ResumableSubscription resumableSubscription) {
        subscriptions.remove(resumableSubscription);
        pending.remove(resumableSubscription);
        backingOff.remove(resumableSubscription);
    }

    /** The failure of any subscription that is being retried. */
    Optional<SynapClientException> outage() {
        return subscriptions.stream().flatMap(each -> each.outage().stream()).findAny();
    }

    void event(WireEvent event) {
        ResumableSubscription resumableSubscription = byName.get(event.subscription());
        if (resumableSubscription != null) {
            resumableSubscription.event(event);
        }
    }

    /** Marks all subscriptions for reopening after the connection is lost. */
    void interrupted() {
        synchronized (this) {
            connection = null;
            subscribesInFlight = 0;
            backingOff.clear();
            byName.clear();
            pending.clear();
            pending.addAll(subscriptions);
        }
        subscriptions.forEach(ResumableSubscription::interrupted);
    }

    /** Reopens all subscriptions on this connection. */
    void connected(WebSocketClientConnection next) {
        synchronized (this) {
            if (closed) {
                return;
            }
            connection = next;
            pending.clear();
            pending.addAll(subscriptions);
        }
        openPending();
    }

    /**
     * Reopens subscriptions whose backoff has elapsed, fails those that timed out before they first opened, and sends
     * due retries.
     */
    void onTimerTick(long now) {
        List<ResumableSubscription> timedOut = new ArrayList<>();
        synchronized (this) {
            backingOff.removeIf(resumableSubscription ->
                    resumableSubscription.isBackoffElapsed(now) && pending.add(resumableSubscription));
            for (ResumableSubscription each : pending) {
                if (each.hasWaitedTooLong(now)) {
                    timedOut.add(each);
                }
            }
        }
        timedOut.forEach(each -> each.end(each.outage().or(() -> Optional.of(callSender.notConnected()))));
        sendRetries(each -> each.dueNanos() - now <= 0);
        openPending();
    }

    void close() {
        List<ResumableSubscription> remaining;
        synchronized (this) {
            closed = true;
            connection = null;
            remaining = List.copyOf(subscriptions);
        }
        sendRetries(ignored -> true);
        remaining.forEach(each -> each.end(Optional.of(SynapClientException.of(ClientFault.CLIENT_CLOSED))));
    }
}
