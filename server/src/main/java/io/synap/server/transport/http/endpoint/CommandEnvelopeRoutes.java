package io.synap.server.transport.http.endpoint;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.transport.http.HttpCommandCall;
import io.synap.server.transport.http.HttpRouteBinder;
import io.synap.server.transport.http.HttpServerExchange;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * {@code POST /api/v1/command}: {@code {command, request_id, payload}} is answered by
 * {@code {success, request_id, payload, error, code}}, with status 200 even if the command fails. Confined to one event
 * loop.
 */
public final class CommandEnvelopeRoutes {
    private final CommandExecutor commands;

    public CommandEnvelopeRoutes(CommandExecutor commands) {
        this.commands = commands;
    }

    public void register(HttpRouteBinder routes) {
        routes.add(ServerCommandDescriptors.COMMAND_ROUTE, this::execute);
    }

    private void execute(HttpServerExchange exchange) {
        JsonNode envelope = exchange.json();
        if (!envelope.isObject()) {
            throw new SynapException(ErrorCode.MALFORMED, "a JSON object is expected");
        }
        String clientRequestId = CommandEnvelope.requestId(envelope.get("request_id"));
        String requestId = clientRequestId == null ? exchange.requestId() : clientRequestId;
        boolean isGenerated = CommandEnvelope.hasGeneratedId(JsonObjectReader.of(envelope));
        exchange.setEnvelopeId(requestId, isGenerated);
        JsonObjectReader payload = CommandEnvelope.payload(JsonObjectReader.of(envelope));
        String name = JsonObjectReader.of(envelope).text("command");
        IdempotencySequencer session = CommandEnvelope.session(JsonObjectReader.of(envelope));
        RequestAttempt attempt = CommandEnvelope.attempt(JsonObjectReader.of(envelope));
        exchange.setAttempt(exchange.isRetriedByMember() ? attempt.asRetry() : attempt);
        DurabilityRequirement durability = DurabilityRequirement.of(JsonObjectReader.of(envelope));
        if (!durability.equals(DurabilityRequirement.DEFAULT)) {
            exchange.durability = durability;
        }
        CommandEnvelope.begin(exchange.out(), requestId);
        boolean isChosen = clientRequestId != null && !isGenerated;
        EnvelopeCall call = new EnvelopeCall(exchange, requestId, isChosen, payload);
        RequestRoute route = exchange.route(commands.registry().require(name).spec());
        commands.execute(exchange, name, route, session, call);
        if (!call.deferred) {
            call.end();
        }
    }

    /** A command in an envelope over HTTP. */
    private static final class EnvelopeCall extends HttpCommandCall {
        private final String requestId;
        /** Whether the user has put the id into the envelope. Otherwise it is generated, or that of the HTTP request. */
        private final boolean isChosen;

        private final JsonObjectReader payload;
        private boolean deferred;

        EnvelopeCall(HttpServerExchange exchange, String requestId, boolean isChosen, JsonObjectReader payload) {
            super(exchange, 0);
            this.requestId = requestId;
            this.isChosen = isChosen;
            this.payload = payload;
        }

        @Override
        public boolean treatsMissingAsEmpty() {
            return true;
        }

        @Override
        public JsonObjectReader payload() {
            return payload;
        }

        @Override
        public void stream(LargeValueBody body) {
            deferred = true;
            exchange.stream(CommandEnvelope.wrap(body, requestId));
        }

        @Override
        public void defer(SlicedReplyWriter slice) {
            deferred = true;
            exchange.defer(slice.then(this::end));
        }

        @Override
        public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
            deferred = true;
            exchange.poll(kind, names, waitMillis, poll.then(this::end));
        }

        @Override
        public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
            deferred = true;
            exchange.await(stage, value -> {
                CommandEnvelope.begin(exchange.out(), requestId);
                reply.accept(value);
                end();
            });
        }

        private void end() {
            CommandEnvelope.end(exchange.out());
        }

        @Override
        public OperationRequester requester() {
            OperationRequester headers = exchange.requester();
            if (isChosen) {
                return CommandEnvelope.requester(requestId, payload, headers);
            }
            return headers.requestId().isEmpty()
                    ? CommandEnvelope.requesterFromArguments(payload, headers)
                    : CommandEnvelope.requester(null, payload, headers);
        }
    }
}
