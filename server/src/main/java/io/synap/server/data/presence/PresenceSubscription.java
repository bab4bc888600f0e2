package io.synap.server.data.presence;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A subscriber that is a member of a room, watches its members, or both. Confined to its event loop. */
public final class PresenceSubscription {
    private final PresenceService presence;
    private final @Nullable PresenceEventSender view;
    private final PresenceService.@Nullable Hold hold;

    private PresenceSubscription(
            PresenceService presence, @Nullable PresenceEventSender view, PresenceService.@Nullable Hold hold) {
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
        if (membership.member().isEmpty()) {
            return new PresenceSubscription(feeds.presence(), view, null);
        }
        boolean joined = false;
        try {
            PresenceService.Hold hold = feeds.presence().join(room, membership.member(), membership.info());
            joined = true;
            return new PresenceSubscription(feeds.presence(), view, hold);
        } finally {
            if (!joined && view != null) {
                view.close();
            }
        }
    }

    /** Completes when the leader has accepted it; null if there is nothing to wait for. */
    public @Nullable CompletionStage<Void> registered() {
        CompletionStage<Void> registered = presence.registered();
        if (hold == null) {
            return registered;
        }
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

    /** Starts to send events, or continues when the sink has capacity again. */
    public void resume() {
        if (view != null) {
            view.resume();
        }
    }

    /** Leaves the room and stops watching; a second call does nothing. */
    public void close() {
        if (view != null) {
            view.close();
        }
        if (hold != null) {
            hold.close();
        }
    }
}
