package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.LeaderForwardingPolicy.Attempt;
import io.synap.server.core.command.LeaderForwardingPolicy.Role;
import io.synap.server.core.command.LeaderForwardingPolicy.Scope;
import io.synap.server.core.command.LeaderForwardingPolicy.Session;
import io.synap.server.core.command.LeaderForwardingPolicy.Transport;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link LeaderForwardingPolicy} to HTTP requests. Confined to one event loop.
 *
 * <p>A follower serves reads and subscriptions after a read fence: as with Raft's ReadIndex, it waits until it has
 * applied every write acknowledged before the request. A command envelope is the JSON body of {@code POST
 * /api/v1/command}, which holds a command's name and payload.
 */
final class HttpMemberRouting {
    /** The command of a request, with its names and their shards. Routing, relaying and the fence share it. */
    record ParsedCommand(CommandSpec command, JsonObjectReader names, CommandShards shards) {
        ParsedCommand(CommandSpec command, JsonObjectReader names) {
            this(command, names, CommandShards.of(command, names));
        }
    }

    private final DataNode node;
    private final NativeByteString pathVariable = new NativeByteString();

    HttpMemberRouting(DataNode node) {
        this.node = node;
    }

    /**
     * Returns whether this follower serves the request itself. Only WebSocket upgrades, event streams and follower
     * reads of directly connected clients qualify.
     */
    boolean servesLocally(HttpServerExchange exchange) {
        if (!LeaderForwardingPolicy.servesOwnClients(node) || exchange.connection.isFromMember()) {
            return false;
        }
        MemberLinks links = Objects.requireNonNull(node.leaderTracker()).links();
        if (!exchange.hasReadFence() && links.isCutOff() && links.toLeader() != null) {
            // This follower is connected to the leader but lags far behind it, so the request is forwarded.
            return false;
        }
        HttpRoute route = exchange.route().select(exchange);
        if (!servesLocally(route.spec(), route.media(), exchange.isWebSocketUpgrade)) {
            return false;
        }
        // A read of another group's shard needs no fence from this group's leader.
        return exchange.hasReadFence()
                || LeaderForwardingPolicy.destination(node, shardOf(exchange)) == ShardGroupTopology.OWN;
    }

    /** Whether this node is a follower that sends every request to its own leader. */
    private boolean isRelay() {
        return node.isNonLeaderMember() && LeaderForwardingPolicy.isRelay(node);
    }

    /** Returns the {@link LeaderForwardingPolicy#routingShard} of a request, from its path and its buffered body. */
    int shardOf(HttpServerExchange exchange) {
        if (isRelay() || exchange.connection.isFromMember() || exchange.isWebSocketUpgrade) {
            return ShardGroupTopology.LEADER;
        }
        ParsedCommand parsed = parse(exchange);
        return parsed == null
                ? ShardGroupTopology.LEADER
                : LeaderForwardingPolicy.routingShard(
                        node, parsed.command, parsed.names, parsed.shards, exchange.identity());
    }

    /** Whether the receiver returns a request that it cannot execute. Otherwise it forwards the request itself. */
    boolean isReturnable(HttpServerExchange exchange) {
        return !exchange.hasUnreadBody() && !exchange.isWebSocketUpgrade && !isRelay();
    }

    /** Whether this group's leader may forward a write of the request to another group. */
    boolean isRelayed(HttpServerExchange exchange) {
        return isRelay()
                || (!isReturnable(exchange)
                        && (writtenThroughLeader(exchange) & ~node.groups().servedShards()) != 0);
    }

    /** Whether this group's leader would forward a write to an owner that can still start a lost one. */
    boolean mustAwaitFence(HttpServerExchange exchange) {
        long unfenced = LeaderForwardingPolicy.unfencedShards(node);
        return unfenced != 0 && (writtenThroughLeader(exchange) & unfenced) != 0;
    }

    private long writtenThroughLeader(HttpServerExchange exchange) {
        if (exchange.isWebSocketUpgrade || (isEnvelope(exchange) && exchange.hasUnreadBody())) {
            // A tunnel or an unread envelope can carry any command.
            return CommandShards.UNKNOWN.possibleShards();
        }
        ParsedCommand parsed = parse(exchange);
        return parsed == null
                ? 0
                : parsed.shards.writtenThroughLeader(parsed.command, !isReturnable(exchange), node.groups());
    }

    /** Parses a request on the first call. Returns null if it is malformed or unknown, so that the leader refuses it. */
    private @Nullable ParsedCommand parse(HttpServerExchange exchange) {
        try {
            if (exchange.parsedCommand == null) {
                exchange.parsedCommand = isEnvelope(exchange) ? parseEnvelope(exchange) : parseRest(exchange);
            }
            return exchange.parsedCommand;
        } catch (SynapException _) {
            return null;
        }
    }

    private static @Nullable ParsedCommand parseEnvelope(HttpServerExchange exchange) {
        JsonObjectReader envelope = JsonObjectReader.of(exchange.json());
        CommandSpec command = commandOf(exchange, envelope);
        return command == null ? null : new ParsedCommand(command, CommandEnvelope.payload(envelope));
    }

    /** The names of a REST request are its path variables. The body is parsed only if it has further names. */
    private ParsedCommand parseRest(HttpServerExchange exchange) {
        CommandSpec command = exchange.route().select(exchange).spec();
        ObjectNode names = JsonNodeFactory.instance.objectNode();
        List<String> variables = exchange.pathVariableNames();
        for (int index = 0; index < variables.size(); index++) {
            exchange.decodePathVariable(index, pathVariable);
            names.put(variables.get(index), pathVariable.toArray());
        }
        ParsedCommand fromPath = new ParsedCommand(command, JsonObjectReader.of(names));
        boolean hasNamesInBody = !fromPath.shards.isExact()
                && exchange.route().body() == CommandRoute.Body.JSON
                && exchange.body().length > 0
                && CommandShards.dependsOnPayload(command);
        if (!hasNamesInBody) {
            return fromPath;
        }
        exchange.json().forEachEntry(names::putIfAbsent);
        return new ParsedCommand(command, JsonObjectReader.of(names));
    }

    /**
     * Returns whether a follower reads a client's body before it forwards the request, so that it can send it again.
     * Any request can be returned, unless this node is a relay. A command envelope can also be repeated after a failover.
     */
    boolean readsBodyFirst(HttpServerExchange exchange) {
        return exchange.hasUnreadBody()
                && exchange.route().body() != CommandRoute.Body.STREAM
                && !exchange.connection.isFromMember()
                && (!isRelay() || (isEnvelope(exchange) && LeaderForwardingPolicy.servesOwnClients(node)));
    }

    /** Returns whether a follower serves a route with this command and these response types after a read fence. */
    boolean servesLocally(CommandSpec command, List<String> mediaTypes, boolean isWebSocketUpgrade) {
        boolean subscribes =
                command.has(CommandTrait.ON_MEMBER) && mediaTypes.contains(HeaderNames.EVENT_STREAM.toString());
        Scope scope = isWebSocketUpgrade || subscribes ? Scope.SUBSCRIPTION : Scope.LEADER;
        return LeaderForwardingPolicy.route(Role.asFollower(node), command, scope, Session.DEFAULT)
                == RequestRoute.FENCED;
    }

    private static boolean isEnvelope(HttpServerExchange exchange) {
        return exchange.route().template().equals(ServerCommandDescriptors.COMMAND_ROUTE.template());
    }

    /**
     * Returns whether a request whose response was lost is safe to retry, and marks a deduplicated write as a retry.
     * Concurrent HTTP requests have no order to preserve.
     */
    boolean prepareRetry(HttpServerExchange exchange) {
        if (!HttpLeaderForwarder.shouldForwardBody(exchange.request())) {
            return mayRetry(exchange.route().spec(), /* isNumbered= */ false);
        }
        // Only a command envelope can carry an idempotency sequence number.
        if (!isEnvelope(exchange) || exchange.body().length == 0 || !LeaderForwardingPolicy.servesOwnClients(node)) {
            return false;
        }
        try {
            JsonObjectReader envelope = JsonObjectReader.of(exchange.json());
            // The leader deduplicates a request that has an idempotency session, so resending it is safe.
            exchange.isRetry = CommandEnvelope.session(envelope) != null;
            return mayRetry(commandOf(exchange, envelope), exchange.isRetry);
        } catch (SynapException e) {
            // Safe to retry: no leader executes a malformed request, and the next leader reports the error.
            return true;
        }
    }

    /** Returns whether a request may wait for data. A small envelope is parsed only if it contains {@code wait_ms}. */
    boolean mayLongPoll(HttpServerExchange exchange) {
        if (exchange.mayWait() || !isEnvelope(exchange)) {
            return exchange.mayWait();
        }
        if (exchange.connection.isFromMember()) {
            // The body is forwarded unread, so assume a long poll. A member never half-closes, so the end of its input
            // is a disconnect.
            return true;
        }
        byte[] body = exchange.body();
        // A large body has already been parsed by a worker thread, so reading its JSON costs nothing.
        boolean isParsed = body.length > HttpRequestDispatcher.PARSED_INLINE_BYTES_MAX;
        if (!isParsed && !new String(body, StandardCharsets.ISO_8859_1).contains(CommonCommandFields.WAIT_MS.name())) {
            return false;
        }
        ParsedCommand parsed = parse(exchange);
        return parsed != null && (parsed.command.mayBlock() || parsed.command.has(CommandTrait.WAITS_ON_REQUEST));
    }

    /**
     * Marks a request as a long poll, so that a half-close counts as a disconnect. A member that forwarded the body
     * unread learns this from a 103 Early Hints response.
     */
    static void markLongPoll(HttpServerExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        if (exchange.connection.isFromMember()
                && exchange.route().body() != CommandRoute.Body.NONE
                && !response.headWritten()
                && !response.closed()) {
            var _ = response.writeEarlyHints(HttpHeaders.headers());
        }
        exchange.connection.markLongPoll();
    }

    private static @Nullable CommandSpec commandOf(HttpServerExchange exchange, JsonObjectReader envelope) {
        CommandRegistry.Entry entry = exchange.dispatcher.commands().registry().find(envelope.text("command"));
        return entry == null ? null : entry.spec();
    }

    static boolean mayRetry(@Nullable CommandSpec command, boolean isNumbered) {
        return LeaderForwardingPolicy.mayRetry(
                Transport.HTTP, command, isNumbered ? Attempt.NUMBERED : Attempt.PLAIN, /* retries= */ 0);
    }

    /**
     * Routes a command at execution time, because the node's role may have changed since the request was admitted.
     *
     * @return FENCED to execute it here after a read fence, FORWARDED to send it to the leader, or UNROUTED if
     *     follower routing does not apply
     */
    RequestRoute route(HttpServerExchange exchange, CommandSpec command) {
        if (!LeaderForwardingPolicy.mustForward(node, command, exchange)
                || !LeaderForwardingPolicy.servesOwnClients(node)) {
            return RequestRoute.UNROUTED;
        }
        return servesLocally(exchange) ? RequestRoute.FENCED : RequestRoute.FORWARDED;
    }
}
