package io.synap.server.core.dispatch;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A command of a client whose connection stays open, together with its reply: it can open a subscription, and its result
 * may come later. Confined to its event loop.
 */
public abstract class ConnectionCommandCall extends PendingReply implements CommandCall {
    /** Longer than any wait. The age of a request can be added to it. */
    private static final long WAITED_MILLIS_MAX = Long.MAX_VALUE / 2;

    /** The request's wait time elsewhere before this call began. */
    protected long waitedMillis;

    private @Nullable LargeValueBody large;
    private @Nullable ConnectionSubscriptionSink subscription;
    private @Nullable Runnable onDisconnect;
    private @Nullable String subscriptionName;
    private boolean deferred;

    /** The subscription kind for the counters: the first part of the command name. */
    public static String kindOf(String command) {
        int dot = command.indexOf('.');
        return dot < 0 ? command : command.substring(0, dot);
    }

    protected abstract CommandExecutor commandLoop();

    /** The result comes later. Other calls run before. */
    protected abstract void deferring();

    /** The deferred result depends on data that other clients may write. */
    protected void awaitsData() {}

    /** The stage refers to this call until it completes, also after a disconnect. */
    protected void retainedBy(CompletionStage<?> stage) {}

    /** Writes what follows the result. */
    protected void endResult() {}

    @Override
    public abstract BufferedResultEncoder out();

    @Override
    public final void absent(String message) {
        missed();
        out().nullValue();
    }

    @Override
    public final NamespaceAuthorizer authorizer() {
        return commandLoop().authorizer();
    }

    @Override
    public final boolean isLive() {
        return true;
    }

    @Override
    public final void stream(LargeValueBody body) {
        large = body;
    }

    protected final @Nullable LargeValueBody large() {
        return large;
    }

    protected final void closeLarge() {
        LargeValueBody body = large;
        large = null;
        if (body != null) {
            body.close();
        }
    }

    @Override
    public final void defer(SlicedReplyWriter slice) {
        markDeferred();
        commandLoop().runner().defer(this, slice.then(this::endResult));
    }

    @Override
    public final void holdLaterCommands() {
        holdsLaterCommands(true);
    }

    @Override
    public final void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        markDeferred();
        awaitsData();
        commandLoop().runner().poll(this, kind, names, waitMillis - waitedMillis, poll.then(this::endResult));
    }

    @Override
    public final void onCancel(Runnable action) {
        awaitsData();
        stopWait = action;
        onDisconnect(action);
    }

    /** Answers with CANCELLED if it waits here for data. Otherwise it returns false, and a later wait times out at once. */
    public final boolean cancelWait() {
        Runnable stop = stopWait;
        if (stop == null) {
            waitedMillis = WAITED_MILLIS_MAX;
            return false;
        }
        stopWait = null;
        stop.run();
        commandLoop().runner().cancelled(this);
        return true;
    }

    /** Answers in place of a reply that {@link #exceedsBudget}. */
    public final void refuseForMemory() {
        ReplyScheduler.refuseForMemory(this);
        send(0);
    }

    /** Answers a request that was not executed. */
    public final void refuse(ErrorCode code) {
        fail(code, code.message());
        send(0);
    }

    @Override
    public final <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        markDeferred();
        retainedBy(stage);
        commandLoop().runner().await(this, stage, reply.andThen(value -> endResult()));
    }

    /** Ends the span of the command, if it is traced. */
    protected final void endSpan() {
        RequestSpan own = span();
        if (own != null) {
            own.command(commandName());
            own.end();
        }
    }

    @Override
    protected final void detach() {
        if (!deferred) {
            markDeferred();
        }
    }

    private void markDeferred() {
        deferred = true;
        deferring();
    }

    @Override
    protected boolean isDeferred() {
        return deferred;
    }

    /** The name of the subscription that the command opens; null if it opens none, or if the name is not known yet. */
    public final @Nullable String subscriptionName() {
        return subscriptionName;
    }

    /** Sets the name for a subscription that the client has not named. */
    public final void subscriptionName(@Nullable String name) {
        subscriptionName = name;
    }

    /** The command has opened this subscription. Its events follow the reply. */
    final void subscribed(ConnectionSubscriptionSink outlet) {
        subscription = outlet;
    }

    /** Writes the result once the subscription is {@link SubscriptionHandle#ready}. Later commands of the connection wait for that. */
    protected final void whenReady(SubscriptionHandle opened, Runnable result) {
        CompletionStage<?> ready = opened.ready();
        if (ready == null) {
            result.run();
            return;
        }
        awaitsHook(true);
        await(ready.whenCompleteAsync((_, _) -> awaitsHook(false), commandLoop().timers()), _ -> result.run());
    }

    /** Starts the subscription that the command has opened, if any. The reply must be written. */
    protected final void startSubscription() {
        ConnectionSubscriptionSink outlet = subscription;
        subscription = null;
        if (outlet != null) {
            outlet.begin();
        }
    }

    /** Removes the subscription that the command has opened, if any: the command has failed. */
    protected final void withdrawSubscription() {
        ConnectionSubscriptionSink outlet = subscription;
        subscription = null;
        if (outlet != null) {
            outlet.withdraw();
        }
    }

    @Override
    public final void onDisconnect(Runnable action) {
        onDisconnect = action;
    }

    /** The client has left. */
    public final void clientDisconnected() {
        Runnable action = onDisconnect;
        onDisconnect = null;
        if (action != null) {
            action.run();
        }
    }
}
