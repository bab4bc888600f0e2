package io.synap.server.http;

import io.synap.engine.family.Family;
import io.synap.server.call.Dialect;
import io.synap.server.call.Poll;
import io.synap.server.call.Slice;
import io.synap.server.completion.Requester;
import io.synap.server.value.Fields;
import io.synap.server.value.JsonOutput;
import io.synap.server.value.LargeBody;
import io.synap.server.value.Parameters;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** A command that arrived at a REST route. */
final class RouteCall extends ExchangeCall {
    /** @param first the position of the command's first name among the variable parts */
    RouteCall(Exchange exchange, int first) {
        super(exchange, first);
    }

    @Override
    public Dialect dialect() {
        return exchange.dialect();
    }

    @Override
    public Fields payload() {
        return exchange.fields();
    }

    @Override
    public Parameters arguments() {
        return exchange.takes(Route.Body.NONE) ? exchange.query() : payload();
    }

    @Override
    public JsonOutput out() {
        return exchange.out();
    }

    @Override
    public void stream(LargeBody large) {
        exchange.stream(large);
    }

    @Override
    public void defer(Slice slice) {
        exchange.defer(slice);
    }

    @Override
    public void poll(Family.Kind kind, List<byte[]> names, long waitMillis, Poll poll) {
        exchange.poll(kind, names, waitMillis, poll);
    }

    @Override
    public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        exchange.await(stage, reply);
    }

    @Override
    public Requester requester() {
        return exchange.requester();
    }

    @Override
    public void created(boolean created) {
        exchange.status(created ? 201 : 200);
    }

    @Override
    public void version(long version) {
        if (dialect() == Dialect.REST) {
            exchange.version(version);
        }
    }

    @Override
    public void absent(String message) {
        exchange.missed();
        out().beginObject().name("error").text(message).endObject();
    }
}
