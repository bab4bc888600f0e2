package io.synap.server.transport.http;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.RequestParameters;
import java.io.InputStream;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** A command that arrived at a REST route. */
public final class RestCommandCall extends HttpCommandCall {
    /** @param firstVariable the index of the path variable that holds the command's first resource name */
    public RestCommandCall(HttpServerExchange exchange, int firstVariable) {
        super(exchange, firstVariable);
    }

    @Override
    public ApiDialect dialect() {
        return exchange.dialect();
    }

    @Override
    public JsonObjectReader payload() {
        return exchange.fields();
    }

    @Override
    public RequestParameters arguments() {
        return exchange.route().body() == CommandRoute.Body.NONE ? exchange.query() : payload();
    }

    @Override
    public void stream(LargeValueBody body) {
        exchange.stream(body);
    }

    @Override
    public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        exchange.await(stage, reply);
    }

    @Override
    public OperationRequester requester() {
        return exchange.requester();
    }

    @Override
    public void created(boolean created) {
        exchange.setStatus(created ? 201 : 200);
    }

    @Override
    public void version(long version) {
        if (dialect() == ApiDialect.REST) {
            exchange.setVersion(version);
        }
    }

    @Override
    public void respondAbsent(String message) {
        exchange.markMiss();
        out().beginObject().name("error").text(message).endObject();
    }

    /** The body of a route that reads it while it arrives. */
    public InputStream bodyStream() {
        return exchange.body.stream();
    }
}
