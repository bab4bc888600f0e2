package io.synap.server.transport.http;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.RequestRoute;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Decides which HTTP requests a follower serves itself, after a fence, and which it repeats. Thread-safe. */
record HttpMemberRouting(DataNode node) {
    boolean servesHere(HttpServerExchange exchange) {
        if (!LeaderForwardingPolicy.servesOwnClients(node) || exchange.connection.isFromMember()) {
            return false;
        }
        MemberLinks links = Objects.requireNonNull(node.leadership()).links();
        if (!exchange.hasFence() && links.isCutOff() && links.toLeader() != null) {
            // This node is far behind, and its leader can serve the client.
            return false;
        }
        HttpRoute route = exchange.route().chosenBy(exchange);
        boolean subscribes =
                route.spec().has(CommandTrait.ON_MEMBER) && route.media().contains(HeaderNames.EVENTS.toString());
        return exchange.opensSocket || subscribes || LeaderForwardingPolicy.isMemberRead(node, route.spec());
    }

    /** Whether the body is read before it is forwarded, so that it can be sent again. Only a command envelope can have a number. */
    boolean buffersBody(HttpServerExchange exchange) {
        return LeaderForwardingPolicy.servesOwnClients(node) && isEnvelope(exchange);
    }

    private static boolean isEnvelope(HttpServerExchange exchange) {
        return exchange.route().template().equals(ServerCommandDescriptors.COMMAND_ROUTE.template());
    }

    /** Returns whether a request whose reply was lost is safe to repeat. Concurrent HTTP requests have no order to keep. */
    boolean prepareRepeat(HttpServerExchange exchange) {
        if (!HttpLeaderForwarder.hasBody(exchange.request())) {
            return isRead(exchange.route().spec());
        }
        if (!buffersBody(exchange) || exchange.body().length == 0) {
            return false;
        }
        try {
            JsonObjectReader envelope = JsonObjectReader.of(exchange.json());
            exchange.repeated = CommandEnvelope.session(envelope) != null;
            CommandRegistry.Entry command = commandOf(exchange, envelope);
            return exchange.repeated || (command != null && isRead(command.spec()));
        } catch (SynapException malformed) {
            // No leader executes it, and the next one says why.
            return true;
        }
    }

    /** Whether a request can wait for data. An envelope is parsed only if it may have the argument for that. */
    boolean waits(HttpServerExchange exchange) {
        if (exchange.waits() || !isEnvelope(exchange)) {
            return exchange.waits();
        }
        if (exchange.connection.isFromMember()) {
            // Its body is forwarded unread. A member never half-closes, so the end of its input is a disconnect.
            return true;
        }
        byte[] body = exchange.body();
        boolean isParsed = body.length > HttpRequestDispatcher.PARSED_INLINE_BYTES_MAX;
        if (!isParsed && !new String(body, StandardCharsets.ISO_8859_1).contains(CommonCommandFields.WAIT_MS.name())) {
            return false;
        }
        try {
            CommandRegistry.Entry command = commandOf(exchange, JsonObjectReader.of(exchange.json()));
            return command != null && command.spec().waits();
        } catch (SynapException malformed) {
            // The leader says why it refuses the request.
            return false;
        }
    }

    /**
     * The request waits, so the end of its client's input counts as a disconnect. A member that has forwarded it unread cannot know that,
     * and learns it from an interim response.
     */
    static void awaitsOthers(HttpServerExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        if (exchange.connection.isFromMember()
                && exchange.route().body() != CommandRoute.Body.NONE
                && !response.headWritten()
                && !response.closed()) {
            var _ = response.writeEarlyHints(HttpHeaders.headers());
        }
        exchange.connection.awaitsOthers();
    }

    private static CommandRegistry.@Nullable Entry commandOf(HttpServerExchange exchange, JsonObjectReader envelope) {
        return exchange.dispatcher.commands().commands().find(envelope.text("command"));
    }

    private static boolean isRead(CommandSpec command) {
        return command.has(RedisCommandFlag.READONLY) && !command.mayWrite();
    }

    /** Whether an error would deny that the first attempt of a repeated write may have been executed. */
    static boolean hidesFirstAttempt(HttpServerExchange exchange, ErrorCode code) {
        return PendingReply.precedesDeduplication(code) && exchange.isRepeatedByMember();
    }

    /** The role can have changed since the request was admitted. */
    RequestRoute route(HttpServerExchange exchange, CommandSpec command) {
        if (!LeaderForwardingPolicy.isForLeader(node, command, exchange)
                || !LeaderForwardingPolicy.servesOwnClients(node)) {
            return RequestRoute.UNROUTED;
        }
        return servesHere(exchange) ? RequestRoute.FENCED : RequestRoute.FORWARDED;
    }
}
