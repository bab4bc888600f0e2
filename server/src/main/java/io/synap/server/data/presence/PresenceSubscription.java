package io.synap.server.data.presence;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A subscriber that is a member of a room, watches its members, or both. Confined to its event loop. */
public final class PresenceSubscription {
    private final PresenceService presence;
    private final @Nullable PresenceEventSender sender;
    private final PresenceService.Registration registration;

    /** Ends the client's subscription; null until the subscription is confirmed to the client. */
    private @Nullable Consumer<SynapException> endCallback;

    private @Nullable SynapException refusal;
    private boolean closed;

    private PresenceSubscription(
            PresenceService presence, @Nullable PresenceEventSender sender, PresenceService.Registration registration) {
        this.presence = presence;
        this.sender = sender;
        this.registration = registration;
    }

    /**
     * Joins the room or watches it.
     *
     * @throws io.synap.protocol.error.SynapException see {@link PresenceService#join}; nothing has changed in that case
     */
    public static PresenceSubscription open(
            PresenceFanOutRegistry fanOuts,
            Bytes room,
            PresenceJoinRequest joinRequest,
            boolean watching,
            SubscriptionSink sink) {
        PresenceEventSender sender = watching ? fanOuts.subscribe(room, sink) : null;
        PresenceService presence = fanOuts.presence();
        boolean joined = false;
        try {
            PresenceService.Registration registration = joinRequest.member().isEmpty()
                    ? presence.registerObserver(room)
                    : presence.join(room, joinRequest.member(), joinRequest.info());
            joined = true;
            PresenceSubscription opened = new PresenceSubscription(presence, sender, registration);
            Executor loop = sink.loop();
            registration.onRefusal(reason -> loop.execute(() -> opened.onRefused(reason)));
            return opened;
        } finally {
            if (!joined && sender != null) {
                sender.close();
            }
        }
    }

    /** Completes when the leader has accepted the subscription; null if there is nothing to wait for. */
    public @Nullable CompletionStage<Void> registered() {
        CompletionStage<Void> registered = presence.whenLeaderAcknowledged();
        if (registered != null) {
            return registered.thenRun(registration::confirm);
        }
        try {
            registration.confirm();
            return null;
        } catch (SynapException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Starts to send events, or continues when the sink has capacity again.
     *
     * @param onEnd ends the client's subscription if a node lacks the heap for it
     */
    public void resume(Consumer<SynapException> onEnd) {
        endCallback = onEnd;
        if (refusal != null) {
            onEnd.accept(refusal);
        } else if (sender != null) {
            sender.resume();
        }
    }

    private void onRefused(SynapException reason) {
        if (!closed) {
            close();
            refusal = reason;
            if (endCallback != null) {
                endCallback.accept(reason);
            }
        }
    }

    /** Leaves the room and stops watching; a second call does nothing. */
    public void close() {
        closed = true;
        if (sender != null) {
            sender.close();
        }
        registration.close();
    }
}
