package io.synap.server.core.dispatch;

import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.value.ResultEncoder;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** One subscription, as its client's connection uses it. Confined to its event loop. */
public interface SubscriptionHandle {
    /** Writes members of the answer to the client, such as the first offset. */
    void describe(ResultEncoder out);

    /**
     * The cursor of the starting position, so that a client that loses the connection before the first event misses
     * nothing.
     */
    default @Nullable String cursor() {
        return null;
    }

    /**
     * A command that exists only on a connection for this one subscription.
     *
     * @param name the command in the catalogue that does the same
     */
    record Command(String name, CommandHandler handler) {}

    /** The command with this short name, such as {@code ack} for a queue; null if it does not exist. */
    default @Nullable Command command(String shortName) {
        return null;
    }

    /** Whether it receives the events of the room, or the messages of the channel, by this name. */
    default boolean follows(PermissionDomain domain, byte[] name) {
        return false;
    }

    /** @throws io.synap.server.core.topology.ShardNotServedException if it only stands for a subscription in another group */
    default void ensureHere() {}

    /** What must complete before the client gets its confirmation; null for nothing. A failure closes the subscription. */
    default @Nullable CompletionStage<?> ready() {
        return null;
    }

    /** Starts sending events, after the answer was written. Called again when the sink has space after it was full. */
    void resume();

    /** The client has unsubscribed or is disconnected. No event is sent afterwards; further calls do nothing. */
    void close();
}
