package io.synap.server.data.presence;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A subscriber that is a member of a room, watches its members, or both. Confined to its event loop. */
public final class PresenceSubscription {
    private final PresenceService presence;
    private final @Nullable PresenceEventSender view;
    private final PresenceService.Hold hold;

    /** Null until the client has its confirmation. */
    private @Nullable Consumer<SynapException> end;

    private @Nullable SynapException refusal;
    private boolean closed;

    private PresenceSubscription(
            PresenceService presence, @Nullable PresenceEventSender view, PresenceService.Hold hold) {
        this.presence = presence;
        this.view = view;
        this.hold = hold;
    }

    /**
     * Joins the room or watches it.
     *
     * @throws io.synap.protocol.error.SynapException as {@link PresenceService#join}; nothing was changed then
     */
    public static PresenceSubscription open(
            PresenceFanOutRegistry feeds,
            Bytes room,
            PresenceJoinRequest membership,
            boolean watching,
            SubscriptionSink sink) {
        PresenceEventSender view = watching ? feeds.view(room, sink) : null;
        PresenceService presence = feeds.presence();
        boolean joined = false;
        try {
            PresenceService.Hold hold = membership.member().isEmpty()
                    ? presence.observe(room)
                    : presence.join(room, membership.member(), membership.info());
            joined = true;
            PresenceSubscription opened = new PresenceSubscription(presence, view, hold);
            Executor loop = sink.loop();
            hold.onRefusal(reason -> loop.execute(() -> opened.refused(reason)));
            return opened;
        } finally {
            if (!joined && view != null) {
                view.close();
            }
        }
    }

    /** Completes when the leader has accepted it; null if there is nothing to wait for. */
    public @Nullable CompletionStage<Void> registered() {
        CompletionStage<Void> registered = presence.registered();
        if (registered != null) {
            return registered.thenRun(hold::confirm);
        }
        try {
            hold.confirm();
            return null;
        } catch (SynapException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    /**
     * Starts to send events, or continues when the sink has capacity again.
     *
     * @param ending ends the client's subscription, if a node has no heap for it
     */
    public void resume(Consumer<SynapException> ending) {
        end = ending;
        if (refusal != null) {
            ending.accept(refusal);
        } else if (view != null) {
            view.resume();
        }
    }

    private void refused(SynapException reason) {
        if (!closed) {
            close();
            refusal = reason;
            if (end != null) {
                end.accept(reason);
            }
        }
    }

    /** Leaves the room and stops watching; a second call does nothing. */
    public void close() {
        closed = true;
        if (view != null) {
            view.close();
        }
        hold.close();
    }
}
