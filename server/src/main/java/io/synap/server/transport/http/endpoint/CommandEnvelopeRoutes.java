package io.synap.server.transport.http.endpoint;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ServerCommandDescriptors;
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
 * loop. Fields that a command does not read are accepted, because SDKs of the hivellm/synap-compatible API send more;
 * the answer lists them.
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
        String given = CommandEnvelope.requestId(envelope.get("request_id"));
        String requestId = given == null ? exchange.requestId() : given;
        exchange.enclosed(requestId);
        String name = JsonObjectReader.of(envelope).text("command");
        IdempotencySequencer session = CommandEnvelope.session(JsonObjectReader.of(envelope));
        RequestAttempt attempt = CommandEnvelope.attempt(JsonObjectReader.of(envelope));
        exchange.attempt(exchange.isRepeatedByMember() ? attempt.repeated() : attempt);
        DurabilityRequirement asked = DurabilityRequirement.of(JsonObjectReader.of(envelope));
        if (!asked.equals(DurabilityRequirement.DEFAULT)) {
            exchange.durability = asked;
        }
        CommandEnvelope.begin(exchange.out(), requestId);
        EnvelopeCall call =
                new EnvelopeCall(exchange, requestId, given != null, JsonObjectReader.tracked(envelope.get("payload")));
        commands.execute(exchange, name, session, call);
        if (!call.continued) {
            call.end();
        }
    }

    /** A command in an envelope over HTTP. */
    private static final class EnvelopeCall extends HttpCommandCall {
        private final String requestId;
        private final boolean named;
        private final JsonObjectReader payload;
        private boolean continued;

        /** @param named whether the client has chosen the request id */
        EnvelopeCall(HttpServerExchange exchange, String requestId, boolean named, JsonObjectReader payload) {
            super(exchange, 0);
            this.requestId = requestId;
            this.named = named;
            this.payload = payload;
        }

        @Override
        public boolean answersAbsence() {
            return true;
        }

        @Override
        public JsonObjectReader payload() {
            return payload;
        }

        @Override
        public void stream(LargeValueBody large) {
            continued = true;
            exchange.stream(CommandEnvelope.enclose(large, requestId, payload));
        }

        @Override
        public void defer(SlicedReplyWriter slice) {
            continued = true;
            exchange.defer(slice.then(this::end));
        }

        @Override
        public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
            continued = true;
            exchange.poll(kind, names, waitMillis, poll.then(this::end));
        }

        @Override
        public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
            continued = true;
            exchange.await(stage, value -> {
                CommandEnvelope.begin(exchange.out(), requestId);
                reply.accept(value);
                end();
            });
        }

        private void end() {
            CommandEnvelope.end(exchange.out(), payload);
        }

        @Override
        public OperationRequester requester() {
            return CommandEnvelope.requester(named ? requestId : "", payload, exchange.requester());
        }
    }
}
