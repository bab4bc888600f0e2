package io.synap.server.core.dispatch;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;

/**
 * A URL path at which a client subscribes without sending a command. The path variables and the query are the
 * arguments. Immutable.
 *
 * @param command the equivalent command in the catalogue
 * @param template the path, with {names} for its variables in the order in which the source reads them
 * @param about a one-line summary for the documentation
 * @param dialect the format of events and errors
 */
public record SubscriptionRoute(
        Transport transport,
        String command,
        String template,
        FieldSchema query,
        String about,
        ApiDialect dialect,
        SubscriptionSource source) {
    /** The transport of the events. */
    public enum Transport {
        WEB_SOCKET,
        SERVER_SENT_EVENTS
    }

    public static SubscriptionRoute webSocket(
            CommandSpec command, String template, FieldSchema query, String about, SubscriptionSource source) {
        return new SubscriptionRoute(
                Transport.WEB_SOCKET, command.name(), template, query, about, ApiDialect.REST, source);
    }

    /**
     * Creates a server-sent events route. If the path also has an ordinary route, this one serves the clients that
     * accept text/event-stream.
     */
    public static SubscriptionRoute events(
            CommandSpec command, String template, FieldSchema query, String about, SubscriptionSource source) {
        return new SubscriptionRoute(
                Transport.SERVER_SENT_EVENTS, command.name(), template, query, about, ApiDialect.REST, source);
    }

    /** The same source at a path of the hivellm/synap-compatible API. */
    public SubscriptionRoute compatibleAlias(String otherTemplate, FieldSchema otherQuery) {
        return new SubscriptionRoute(transport, command, otherTemplate, otherQuery, about, ApiDialect.SHORT, source);
    }

    public CommandRoute route() {
        return CommandRoute.get(template).withSummary(about).inDialect(dialect).query(query);
    }
}
