package io.synap.client.live;

import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Decodes the wire events of a subscription into items for the subscriber. Credit is the unit of flow control: the
 * server sends only as many events as the client has granted. Implementations are stateless, or confined to one
 * subscription.
 */
@FunctionalInterface
public interface ItemReader<T> {
    /** Events about the subscription itself, which do not use up credit. */
    Set<String> WITHOUT_CREDIT = Set.of("gap", "presence", "deleted", "end");

    /** Converts an event to an item; empty for an unknown type of event. */
    Optional<T> item(WireEvent event);

    /** Converts an event that contains several items. */
    default void items(WireEvent event, Consumer<? super T> into) {
        item(event).ifPresent(into);
    }

    /** The credit cost of an event. */
    default int credit(WireEvent event) {
        return WITHOUT_CREDIT.contains(event.type()) ? 0 : 1;
    }

    /**
     * The item that reports that the subscription was opened, for the first time or again; empty if there is no such
     * item.
     */
    default Optional<T> opened(Value description) {
        return Optional.empty();
    }

    /**
     * Whether buffered items are dropped when the connection is lost, because the server then delivers them to other
     * clients.
     */
    default boolean dropsWhenInterrupted() {
        return false;
    }
}
