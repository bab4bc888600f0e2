package io.synap.server.core.dispatch;

import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.value.ResultEncoder;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The handle through which a connection controls one subscription. Confined to its event loop. */
public interface SubscriptionHandle {
    /** Writes the subscription's fields of the response, such as the first offset. */
    void describe(ResultEncoder out);

    /**
     * The cursor of the starting position, so that a client that loses the connection before the first event misses
     * nothing.
     */
    default @Nullable String cursor() {
        return null;
    }

    /**
     * A command that is available only on a connection dedicated to this subscription.
     *
     * @param name the equivalent command in the catalogue
     */
    record Command(String name, CommandHandler handler) {}

    /** The command with this short name, such as {@code ack} for a queue; null if it does not exist. */
    default @Nullable Command command(String shortName) {
        return null;
    }

    /** Whether the subscription is to the room or channel with this name. */
    default boolean isSubscribedTo(PermissionDomain domain, byte[] name) {
        return false;
    }

    /**
     * @throws io.synap.server.core.topology.ShardNotServedException if this is a placeholder for a subscription in
     *     another shard group
     */
    default void ensureLocal() {}

    /**
     * Returns the work that must complete before the subscription is confirmed, or null. Its failure closes the
     * subscription.
     */
    default @Nullable CompletionStage<?> ready() {
        return null;
    }

    /** Starts sending events, after the response is written. Called again whenever a full sink regains capacity. */
    void resume();

    /** Sends the events that wait for their turn in a broadcast, before an orderly end. Can end a slow consumer. */
    default void sendPendingBroadcasts() {}

    /** Closes the subscription after an unsubscribe or a disconnect. No event is sent afterwards. Idempotent. */
    void close();
}
