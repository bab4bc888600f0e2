package io.synap.server.core.dispatch;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;

/**
 * A path at which a client subscribes without sending a command. Its variable parts and its query are the arguments.
 * Immutable.
 *
 * @param command the command in the catalogue that does the same
 * @param template the path with {names} for its variable parts, in the order in which the source reads them
 * @param about one line for the documentation
 * @param dialect the form of events and errors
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

    /** Server-sent events, for clients that accept text/event-stream if the path has another answer too. */
    public static SubscriptionRoute events(
            CommandSpec command, String template, FieldSchema query, String about, SubscriptionSource source) {
        return new SubscriptionRoute(
                Transport.SERVER_SENT_EVENTS, command.name(), template, query, about, ApiDialect.REST, source);
    }

    /** The same source at a path of the hivellm/synap-compatible API. */
    public SubscriptionRoute published(String otherTemplate, FieldSchema otherQuery) {
        return new SubscriptionRoute(transport, command, otherTemplate, otherQuery, about, ApiDialect.SHORT, source);
    }

    public CommandRoute route() {
        return CommandRoute.get(template).about(about).inDialect(dialect).query(query);
    }
}
