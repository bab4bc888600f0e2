package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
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

/** The subscriptions of one connection. Confined to its event loop. */
public final class SubscriptionRegistry implements SubscriberSession {
    private static final int NAME_CHARS_MAX = 128;
    private static final int LISTED_PER_TURN = 256;

    private final SubscriberConnection connection;
    private final Map<String, ConnectionSubscriptionSink> sinks = new LinkedHashMap<>();
    private int named;

    public SubscriptionRegistry(SubscriberConnection connection) {
        this.connection = connection;
    }

    public int size() {
        return sinks.size();
    }

    @Override
    public ConnectionAuthState client() {
        return connection.client();
    }

    @Override
    public boolean hasSubscriptionsOrWaits() {
        return connection.hasSubscriptionsOrWaits();
    }

    @Override
    public void subscribe(CommandCall call, SubscriptionSource source) {
        if (!(call instanceof ConnectionCommandCall request)) {
            throw new IllegalArgumentException("not a call of this connection");
        }
        String name = name(call.arguments(), request.subscriptionName());
        RetainedHeapLimit.check();
        request.subscriptionName(name);
        ConnectionSubscriptionSink outlet = new ConnectionSubscriptionSink(
                connection, name, ConnectionCommandCall.kindOf(request.commandName()), credit(call.arguments()));
        SubscriptionHandle subscription = source.open(call, outlet);
        client().noteSubscriptionOrWait();
        outlet.opened(subscription);
        sinks.put(name, outlet);
        request.subscribed(outlet);
        request.whenReady(subscription, () -> confirm(call, name, subscription));
    }

    private static void confirm(CommandCall call, String name, SubscriptionHandle subscription) {
        ResultEncoder out = call.out();
        out.beginObject().name("subscription").text(name);
        subscription.describe(out);
        out.endObject();
    }

    /** Keeps a name for a subscription that a command opens in another group, until {@link #release}. */
    public void reserve(String name, String command, SubscriptionHandle placeholder) {
        ConnectionSubscriptionSink outlet = new ConnectionSubscriptionSink(
                connection, name, ConnectionCommandCall.kindOf(command), ConnectionSubscriptionSink.UNBOUNDED);
        client().noteSubscriptionOrWait();
        outlet.opened(placeholder);
        sinks.put(name, outlet);
    }

    /** Ends a subscription, wherever it is; false if it does not exist. */
    public boolean release(String name) {
        ConnectionSubscriptionSink outlet = sinks.get(name);
        if (outlet != null) {
            outlet.withdraw();
        }
        return outlet != null;
    }

    /** Chooses the name of a subscription.
     *
     * @param given what an earlier attempt has chosen; null if there was none */
    public String name(RequestParameters arguments, @Nullable String given) {
        int max = connection.subscriptionsMax();
        if (sinks.size() >= max) {
            throw LimitHitCounter.WEBSOCKET_SUBSCRIPTIONS.refuses(new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "the connection has " + max + " subscriptions (websocket.subscriptions_max)"));
        }
        String asked = arguments.textOrNull(CommonCommandFields.SUBSCRIPTION);
        if (asked == null && given != null) {
            return given;
        }
        if (asked == null) {
            String next;
            do {
                named++;
                next = "s" + named;
            } while (sinks.containsKey(next));
            return next;
        }
        if (asked.isEmpty() || asked.length() > NAME_CHARS_MAX) {
            throw JsonObjectReader.invalid("'subscription' must have from 1 to " + NAME_CHARS_MAX + " characters");
        }
        if (sinks.containsKey(asked)) {
            throw new SynapException(ErrorCode.ALREADY_SUBSCRIBED);
        }
        return asked;
    }

    /** The credit in events; negative for no limit. */
    public static long credit(RequestParameters arguments) {
        if (!arguments.has(CommonCommandFields.CREDIT)) {
            return ConnectionSubscriptionSink.UNBOUNDED;
        }
        return IntegerArguments.inRange(arguments, CommonCommandFields.CREDIT);
    }

    @Override
    public @Nullable SubscriptionHandle find(String name) {
        SubscriptionHandle found = peek(name);
        if (found != null) {
            found.ensureHere();
        }
        return found;
    }

    /** As {@link #find}, also for the placeholder of a subscription in another group. */
    public @Nullable SubscriptionHandle peek(String name) {
        ConnectionSubscriptionSink outlet = sinks.get(name);
        return outlet == null ? null : outlet.subscription();
    }

    @Override
    public boolean unsubscribe(String name) {
        return find(name) != null && release(name);
    }

    /** See {@link SubscriptionHandle#follows}. */
    public boolean follow(PermissionDomain domain, byte[] name) {
        return sinks.values().stream()
                .map(ConnectionSubscriptionSink::subscription)
                .anyMatch(each -> each != null && each.follows(domain, name));
    }

    /** Null if no subscription has this name. */
    public @Nullable ConnectionSubscriptionSink sink(String name) {
        return sinks.get(name);
    }

    /** A subscription has ended. */
    void ended(String name) {
        sinks.remove(name);
        connection.released(name);
    }

    /** Adds credit, or replaces the remaining credit; returns the total, or -1 if there is no limit. */
    public long credit(String name, long more, boolean replace) {
        ConnectionSubscriptionSink outlet = sinks.get(name);
        if (outlet == null || find(name) == null) {
            throw new SynapException(ErrorCode.SUBSCRIPTION_NOT_FOUND);
        }
        if (replace) {
            outlet.remainingCredit(0);
        }
        long total = outlet.credit(more);
        connection.credited(outlet);
        return total;
    }

    /** Lists all subscriptions, a few hundred in each turn of the event loop. */
    void list(CommandCall call) {
        Iterator<ConnectionSubscriptionSink> all = new ArrayList<>(sinks.values()).iterator();
        call.out().beginObject().name("subscriptions").beginArray();
        call.defer(out -> {
            for (int i = 0; i < LISTED_PER_TURN && all.hasNext(); i++) {
                all.next().describe(out);
            }
            if (all.hasNext()) {
                return false;
            }
            out.endArray().endObject();
            return true;
        });
    }

    /** The connection is closed. */
    public void close() {
        List<ConnectionSubscriptionSink> all = new ArrayList<>(sinks.values());
        sinks.clear();
        all.forEach(ConnectionSubscriptionSink::close);
    }
}
