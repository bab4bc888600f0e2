package io.synap.server.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.Family;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.CommandLoop;
import io.synap.server.call.Durability;
import io.synap.server.call.Envelope;
import io.synap.server.call.Poll;
import io.synap.server.call.Slice;
import io.synap.server.completion.Requester;
import io.synap.server.node.SessionRequest;
import io.synap.server.value.Fields;
import io.synap.server.value.JsonOutput;
import io.synap.server.value.LargeBody;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * {@code POST /api/v1/command}: {@code {command, request_id, payload}} is answered by
 * {@code {success, request_id, payload, error, code}}, with status 200 even if the command fails. Confined to one event
 * loop. Fields that a command does not read are accepted, because SDKs of the hivellm/synap-compatible API send more;
 * the answer lists them.
 */
public final class EnvelopeRoutes {
    private final CommandLoop commands;

    public EnvelopeRoutes(CommandLoop commands) {
        this.commands = commands;
    }

    public List<Route> routes() {
        Route route = Route.post("/api/v1/command", this::execute)
                .command("server.call", "Execute any command by name.")
                .answers("success:boolean request_id:string payload:any error:any code:any ignored?:array"
                        + " replicas?:integer");
        return List.of(route);
    }

    private void execute(Exchange exchange) {
        JsonNode envelope = exchange.json();
        if (!envelope.isObject()) {
            throw new SynapException(ErrorCode.MALFORMED, "a JSON object is expected");
        }
        String given = Envelope.requestId(envelope.get("request_id"));
        String requestId = given == null ? exchange.requestId() : given;
        exchange.enclosed(requestId);
        String name = Fields.of(envelope).text("command");
        SessionRequest session = Envelope.session(Fields.of(envelope));
        Durability asked = Durability.of(Fields.of(envelope));
        if (!asked.equals(Durability.DEFAULT)) {
            exchange.durability = asked;
        }
        Envelope.begin(exchange.out(), requestId);
        HttpCall call = new HttpCall(exchange, requestId, given != null, Fields.tracked(envelope.get("payload")));
        commands.execute(exchange, name, session, call);
        if (!call.continued) {
            call.end();
        }
    }

    /** A command in an envelope over HTTP. */
    private static final class HttpCall extends ExchangeCall {
        private final String requestId;
        private final boolean named;
        private final Fields payload;
        private boolean continued;

        /** @param named whether the client has chosen the request id */
        HttpCall(Exchange exchange, String requestId, boolean named, Fields payload) {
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
        public Fields payload() {
            return payload;
        }

        @Override
        public JsonOutput out() {
            return exchange.out();
        }

        @Override
        public void stream(LargeBody large) {
            continued = true;
            exchange.stream(Envelope.enclose(large, requestId, payload));
        }

        @Override
        public void defer(Slice slice) {
            continued = true;
            exchange.defer(slice.then(this::end));
        }

        @Override
        public void poll(Family.Kind kind, List<byte[]> names, long waitMillis, Poll poll) {
            continued = true;
            exchange.poll(kind, names, waitMillis, poll.then(this::end));
        }

        @Override
        public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
            continued = true;
            exchange.await(stage, value -> {
                Envelope.begin(exchange.out(), requestId);
                reply.accept(value);
                end();
            });
        }

        private void end() {
            Envelope.end(exchange.out(), payload);
        }

        @Override
        public Requester requester() {
            return Envelope.requester(named ? requestId : "", payload, exchange.requester());
        }

        @Override
        public void absent(String message) {
            exchange.missed();
            out().nothing();
        }
    }
}
