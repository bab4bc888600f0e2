package io.synap.server.transport.embedded;

import io.netty.util.concurrent.FastThreadLocalThread;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.transport.Feed;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ProtoFrameCodec;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The transport of a client in the server's process. Thread-safe. A call executes on the thread that makes it, and
 * usually completes before it returns. A call that has to wait completes on another thread.
 */
final class EmbeddedTransport implements Transport {
    /** The in-flight call limit. Further callers wait. */
    private static final int PENDING_MAX = 4096;

    private static final long SUBSCRIBE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    final ClientIdentity identity;

    /** The shards for which calls are forwarded to other shard groups; bit i is shard i. */
    final long forwardedShards;

    private final EmbeddedEndpoint endpoint;
    private final EmbeddedEventLoop home;
    private final EmbeddedConnection connection;
    private final Map<String, EmbeddedSubscription> subscriptions = new ConcurrentHashMap<>();
    private final AtomicLong subscriptionCounter = new AtomicLong();
    private final AtomicInteger pendingCallCount = new AtomicInteger();
    private final Object capacityMonitor = new Object();

    /** The reason why the transport was closed; null while it is open. */
    private final AtomicReference<@Nullable SynapClientException> closed = new AtomicReference<>();

    /** @param home the loop that owns this client's subscriptions */
    EmbeddedTransport(
            EmbeddedEndpoint endpoint, EmbeddedEventLoop home, ClientIdentity identity, long forwardedShards) {
        this.forwardedShards = forwardedShards;
        this.identity = identity;
        this.endpoint = endpoint;
        this.home = home;
        this.connection = new EmbeddedConnection(this, home);
    }

    @Override
    public void send(Call<?> call) {
        SynapClientException reason = closed.get();
        if (reason != null) {
            call.failed(reason.again());
            return;
        }
        JsonObjectReader arguments = decodeArgumentsOrFail(call);
        if (arguments != null && (pendingCallCount.get() < PENDING_MAX || awaitCapacity(call))) {
            endpoint.loop().submit(new EmbeddedCall(this, call, arguments));
        }
    }

    @Override
    public void cancel(Call<?> call) {
        endpoint.loops().forEach(loop -> loop.execute(() -> loop.cancelWait(call)));
    }

    /** Decodes a call's arguments. If they are invalid, fails the call and returns null. */
    private @Nullable JsonObjectReader decodeArgumentsOrFail(Call<?> call) {
        try {
            Arguments encoded = call.arguments();
            return ProtoFrameCodec.arguments(encoded.array(), encoded.size());
        } catch (SynapException e) {
            call.failed(SynapClientException.ofServer(e.code().name(), String.valueOf(e.getMessage())));
            return null;
        }
    }

    /**
     * Blocks until fewer than {@link #PENDING_MAX} calls are in flight. Fails the call and returns false at its
     * deadline, on an interrupt, or if this thread must not block.
     */
    private boolean awaitCapacity(Call<?> call) {
        // Netty event loop threads, the helper thread and threads in a result callback must not block.
        boolean refused = Thread.currentThread() instanceof FastThreadLocalThread
                || endpoint.isHelperThread()
                || EmbeddedEventLoop.isDelivering();
        try {
            synchronized (capacityMonitor) {
                while (!refused && pendingCallCount.get() >= PENDING_MAX && !isClosed()) {
                    long remainingNanos = call.deadlineNanos() - System.nanoTime();
                    refused = remainingNanos <= 0;
                    if (!refused) {
                        TimeUnit.NANOSECONDS.timedWait(capacityMonitor, remainingNanos);
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            call.failed(SynapClientException.of(ClientFault.INTERRUPTED));
            return false;
        }
        if (refused) {
            call.failed(SynapClientException.of(ClientFault.TOO_MANY_IN_FLIGHT));
        }
        return !refused;
    }

    void incrementPending() {
        pendingCallCount.incrementAndGet();
    }

    void decrementPending() {
        if (pendingCallCount.getAndDecrement() >= PENDING_MAX) {
            synchronized (capacityMonitor) {
                capacityMonitor.notifyAll();
            }
        }
    }

    @Override
    public Feed open(Feed.Request request, Feed.Listener listener) {
        EmbeddedSubscription subscription =
                new EmbeddedSubscription(this, "c" + subscriptionCounter.incrementAndGet(), listener);
        Arguments arguments = request.arguments()
                .copy()
                .text("subscription", subscription.name())
                .integer("credit", listener.credit(request.credit()));
        request.cursor().ifPresent(cursor -> arguments.text("cursor", cursor));
        Call<Value> call = new Call<>(
                Command.once(request.command().name()),
                arguments,
                WireValue::tree,
                System.nanoTime() + SUBSCRIBE_NANOS_MAX);
        subscriptions.put(subscription.name(), subscription);
        if (isClosed()) {
            end(subscription);
            return subscription;
        }
        JsonObjectReader payload = decodeArgumentsOrFail(call);
        if (payload == null) {
            subscription.ended(Optional.of((SynapClientException) call.exceptionNow()));
            subscription.deliver();
        } else {
            home.submit(new EmbeddedSubscribeCall(this, call, payload, subscription));
        }
        return subscription;
    }

    private void end(EmbeddedSubscription subscription) {
        subscription.ended(Optional.of(closedReason()));
        subscription.deliver();
    }

    /**
     * Grants a subscription flow control credit.
     *
     * @param replace whether the amount replaces the remaining credit instead of adding to it
     */
    void credit(EmbeddedSubscription subscription, long amount, boolean replace) {
        home.execute(() -> connection.credit(subscription.name(), amount, replace));
    }

    void unsubscribe(EmbeddedSubscription subscription) {
        home.execute(() -> {
            var _ = connection.subscriptions().unsubscribe(subscription.name());
            subscription.ended(Optional.empty());
            home.markForDelivery(subscription);
        });
    }

    void unregister(EmbeddedSubscription subscription) {
        subscriptions.remove(subscription.name());
    }

    @Nullable
    EmbeddedSubscription subscription(String name) {
        return subscriptions.get(name);
    }

    EmbeddedEventLoop home() {
        return home;
    }

    EmbeddedConnection connection() {
        return connection;
    }

    boolean isClosed() {
        return closed.get() != null;
    }

    /** The error for calls that are still pending. */
    SynapClientException closedReason() {
        SynapClientException reason = closed.get();
        return reason == null ? SynapClientException.of(ClientFault.CLIENT_CLOSED) : reason;
    }

    @Override
    public boolean isConnected() {
        return !isClosed();
    }

    @Override
    public void close() {
        close(SynapClientException.of(ClientFault.CLIENT_CLOSED));
    }

    void close(SynapClientException reason) {
        if (!closed.compareAndSet(null, reason)) {
            return;
        }
        synchronized (capacityMonitor) {
            capacityMonitor.notifyAll();
        }
        home.execute(connection.subscriptions()::close);
        endpoint.loops().forEach(loop -> loop.execute(() -> loop.failPendingCallsOf(this)));
        new ArrayList<>(subscriptions.values()).forEach(this::end);
        endpoint.unregister(this);
    }
}
