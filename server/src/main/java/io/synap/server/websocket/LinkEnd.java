package io.synap.server.websocket;

import io.synap.server.websocket.Ticket.Mark;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The server side of a {@link GroupLink} in the group that executes its requests. Confined to its event loop.
 *
 * <p>It returns a request that it cannot execute, and never forwards it. It then returns all later requests for the
 * same shards too, until a header reopens them. Otherwise one of them could overtake the first when the shard arrives.
 */
final class LinkEnd {

    private final WebSocketConnection connection;

    /** Those whose requests have not started. */
    private final ArrayDeque<Ticket> tickets = new ArrayDeque<>(2);

    /** The numbers of the headers that have opened subscriptions, by their names. */
    private final Map<String, Long> subscriptions = new HashMap<>();

    private long closedShards;
    private boolean loggingIn;

    LinkEnd(WebSocketConnection connection) {
        this.connection = connection;
    }

    void announced(byte[] text) {
        tickets.add(Ticket.parse(text));
    }

    /** Whether the next request must wait, because it belongs to the identity that is being checked. */
    boolean isLoggingIn() {
        return loggingIn;
    }

    /** The header of the next request; null if that request was returned. */
    @Nullable
    Ticket admit() {
        Ticket ticket = tickets.remove();
        closedShards &= ~ticket.reopened();
        if ((closedShards & ticket.shards()) != 0) {
            giveBack(ticket, Long.numberOfTrailingZeros(closedShards & ticket.shards()));
            return null;
        }
        loggingIn = ticket.isLogin();
        return ticket;
    }

    void giveBack(Ticket ticket, int shard) {
        closedShards |= ticket.shards();
        send(Mark.RETURNED.text(ticket.number(), shard));
    }

    /** The next request could not be read. The other group has read it, so only memory can be missing. */
    void unreadable() {
        Ticket ticket = tickets.remove();
        if (ticket.isLogin()) {
            loggedIn(false);
        } else {
            send(Mark.OVERLOADED, ticket.number());
        }
    }

    void loggedIn(boolean succeeded) {
        loggingIn = false;
        if (!succeeded) {
            connection.close(CloseCode.UNAUTHENTICATED, "the client is not authenticated");
        }
    }

    /**
     * Announces the answer, which must be written next.
     *
     * @param opened the name of the subscription that the request has opened; null for none
     */
    void answers(Ticket ticket, @Nullable String opened) {
        if (opened != null) {
            subscriptions.put(opened, ticket.number());
        } else if (!ticket.subscription().isEmpty()) {
            send(Mark.ENDED, ticket.number());
        }
        send(Mark.ANSWER, ticket.number());
    }

    void ended(String subscription) {
        Long number = subscriptions.remove(subscription);
        if (number != null) {
            send(Mark.ENDED, number);
        }
    }

    private void send(Mark mark, long number) {
        send(mark.text(number, 0));
    }

    private void send(byte[] mark) {
        if (!connection.isClosing()) {
            connection.output().echo(false, mark);
            connection.flush(0);
        }
    }
}
