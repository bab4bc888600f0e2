package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of one connection, by name. Confined to its event loop.
 *
 * <p>Each subscription has a handle, which produces events, and a sink, which sends them within the flow-control credit
 * that the client grants. A subscription that another shard group serves is represented by a placeholder handle.
 */
public final class SubscriptionRegistry implements SubscriberSession {
    private static final int NAME_CHARS_MAX = 128;
    private static final int LIST_SLICE_SIZE = 256;

    private final SubscriberConnection connection;
    private final Map<String, ConnectionSubscriptionSink> sinks = new LinkedHashMap<>();
    private int lastGeneratedNumber;

    public SubscriptionRegistry(SubscriberConnection connection) {
        this.connection = connection;
    }

    public int size() {
        return sinks.size();
    }

    @Override
    public ConnectionAuthState authState() {
        return connection.authState();
    }

    @Override
    public void authenticate(ClientIdentity identity) {
        if (authState().renew(identity, connection.hasSubscriptionsOrWaits())) {
            // Waits end first, so that they do not receive the messages that a closed consumer returns.
            connection.reauthorizeWaitsAndPathSubscription();
            new ArrayList<>(sinks.values()).forEach(ConnectionSubscriptionSink::reauthorize);
        }
    }

    @Override
    public void subscribe(CommandCall call, SubscriptionSource source) {
        if (!(call instanceof ConnectionCommandCall request)) {
            throw new IllegalArgumentException("not a call of this connection");
        }
        String name = chooseName(call.arguments(), request.subscriptionName());
        RetainedHeapLimit.check();
        request.subscriptionName(name);
        ConnectionSubscriptionSink sink = new ConnectionSubscriptionSink(
                connection, name, ConnectionCommandCall.kindOf(request.commandName()), credit(call.arguments()));
        SubscriptionHandle subscription = request.openSubscription(source, sink);
        sinks.put(name, sink);
        request.onSubscribed(sink);
        request.whenReady(subscription, () -> writeSubscribeResponse(call, name, subscription));
    }

    private static void writeSubscribeResponse(CommandCall call, String name, SubscriptionHandle subscription) {
        ResultEncoder out = call.out();
        out.beginObject().name("subscription").text(name);
        subscription.describe(out);
        out.endObject();
    }

    /** Reserves a name for a subscription that a command opens in another shard group, until {@link #release}. */
    public void reserve(String name, String command, SubscriptionHandle placeholder) {
        ConnectionSubscriptionSink sink = new ConnectionSubscriptionSink(
                connection, name, ConnectionCommandCall.kindOf(command), ConnectionSubscriptionSink.UNBOUNDED);
        authState().noteSubscriptionOrWait();
        sink.opened(placeholder);
        sinks.put(name, sink);
    }

    /** Ends a local subscription or a placeholder; returns false if it does not exist. */
    public boolean release(String name) {
        ConnectionSubscriptionSink sink = sinks.get(name);
        if (sink != null) {
            sink.withdraw();
        }
        return sink != null;
    }

    /**
     * Validates or generates the name of a subscription, and enforces the per-connection limit.
     *
     * @param previousName the name chosen by an earlier attempt; null if there was none
     */
    public String chooseName(RequestParameters arguments, @Nullable String previousName) {
        int max = connection.subscriptionsMax();
        if (sinks.size() >= max) {
            throw LimitHitCounter.WEBSOCKET_SUBSCRIPTIONS.recordRefusal(new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "the connection has " + max + " subscriptions (websocket.subscriptions_max)"));
        }
        String requested = arguments.textOrNull(CommonCommandFields.SUBSCRIPTION);
        if (requested == null && previousName != null) {
            return previousName;
        }
        if (requested == null) {
            String next;
            do {
                lastGeneratedNumber++;
                next = "s" + lastGeneratedNumber;
            } while (sinks.containsKey(next));
            return next;
        }
        if (requested.isEmpty() || requested.length() > NAME_CHARS_MAX) {
            throw JsonObjectReader.invalid("'subscription' must have from 1 to " + NAME_CHARS_MAX + " characters");
        }
        if (sinks.containsKey(requested)) {
            throw new SynapException(ErrorCode.ALREADY_SUBSCRIBED);
        }
        return requested;
    }

    /** Parses the initial credit, in events; negative for no limit. */
    public static long credit(RequestParameters arguments) {
        if (!arguments.has(CommonCommandFields.CREDIT)) {
            return ConnectionSubscriptionSink.UNBOUNDED;
        }
        return IntegerArguments.inRange(arguments, CommonCommandFields.CREDIT);
    }

    @Override
    public @Nullable SubscriptionHandle find(String name) {
        SubscriptionHandle handle = peek(name);
        if (handle != null) {
            // This throws for a placeholder, whose subscription another shard group serves.
            handle.ensureLocal();
        }
        return handle;
    }

    /** Like {@link #find}, but also returns the placeholder of a subscription in another shard group. */
    public @Nullable SubscriptionHandle peek(String name) {
        ConnectionSubscriptionSink sink = sinks.get(name);
        return sink == null ? null : sink.subscription();
    }

    @Override
    public boolean unsubscribe(String name) {
        SubscriptionHandle handle = find(name);
        if (handle != null) {
            handle.sendPendingBroadcasts();
            release(name);
        }
        return handle != null;
    }

    /** Whether any subscription is to the room or channel with this name. */
    public boolean isSubscribedTo(PermissionDomain domain, byte[] name) {
        return sinks.values().stream()
                .map(ConnectionSubscriptionSink::subscription)
                .anyMatch(handle -> handle != null && handle.isSubscribedTo(domain, name));
    }

    /** Returns the sink of the named subscription, or null. */
    public @Nullable ConnectionSubscriptionSink sink(String name) {
        return sinks.get(name);
    }

    /** Removes a subscription that has ended. */
    void remove(String name) {
        sinks.remove(name);
        connection.onNameReleased(name);
    }

    /** Adds credit, or replaces the remaining credit; returns the total, or -1 if there is no limit. */
    public long addCredit(String name, long amount, boolean replace) {
        ConnectionSubscriptionSink sink = sinks.get(name);
        if (sink == null || find(name) == null) {
            throw new SynapException(ErrorCode.SUBSCRIPTION_NOT_FOUND);
        }
        if (replace) {
            sink.setRemainingCredit(0);
        }
        long total = sink.addCredit(amount);
        connection.onCreditAdded(sink);
        return total;
    }

    /** Lists all subscriptions, a few hundred per event loop iteration. */
    void list(CommandCall call) {
        Iterator<ConnectionSubscriptionSink> snapshot = new ArrayList<>(sinks.values()).iterator();
        call.out().beginObject().name("subscriptions").beginArray();
        call.defer(out -> {
            for (int i = 0; i < LIST_SLICE_SIZE && snapshot.hasNext(); i++) {
                snapshot.next().describe(out);
            }
            if (snapshot.hasNext()) {
                return false;
            }
            out.endArray().endObject();
            return true;
        });
    }

    /** Calls {@link SubscriptionHandle#sendPendingBroadcasts} for all subscriptions. */
    public void sendPendingBroadcasts() {
        new ArrayList<>(sinks.values()).forEach(ConnectionSubscriptionSink::sendPendingBroadcasts);
    }

    /** Closes all subscriptions when the connection closes. */
    public void close() {
        List<ConnectionSubscriptionSink> snapshot = new ArrayList<>(sinks.values());
        sinks.clear();
        snapshot.forEach(ConnectionSubscriptionSink::close);
    }
}
