package io.synap.server.call;

/**
 * A path at which a client subscribes without sending a command. Its variable parts and its query are the arguments.
 * Immutable.
 *
 * @param command the command in the catalogue that does the same
 * @param template the path with {names} for its variable parts, in the order in which the source reads them
 * @param query the fields of the query, as {@link io.synap.server.command.Shape#of} reads them
 * @param about one line for the documentation
 * @param dialect the form of events and errors
 */
public record LivePath(
        Transport transport,
        String command,
        String template,
        String query,
        String about,
        Dialect dialect,
        LiveSource source) {
    /** The transport of the events. */
    public enum Transport {
        WEB_SOCKET,
        SERVER_SENT_EVENTS
    }

    public static LivePath webSocket(String command, String template, String query, String about, LiveSource source) {
        return new LivePath(Transport.WEB_SOCKET, command, template, query, about, Dialect.REST, source);
    }

    /** Server-sent events, for clients that accept text/event-stream if the path has another answer too. */
    public static LivePath events(String command, String template, String query, String about, LiveSource source) {
        return new LivePath(Transport.SERVER_SENT_EVENTS, command, template, query, about, Dialect.REST, source);
    }

    /** The same source at a path of the hivellm/synap-compatible API. */
    public LivePath published(String otherTemplate, String otherQuery) {
        return new LivePath(transport, command, otherTemplate, otherQuery, about, Dialect.SHORT, source);
    }
}
