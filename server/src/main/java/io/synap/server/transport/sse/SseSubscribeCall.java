package io.synap.server.transport.sse;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.ApiDialect;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.transport.http.HttpCommandCall;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.header.QueryString;
import java.util.List;

/** The arguments of a request for events, from the path, the query and {@code Last-Event-ID}. */
final class SseSubscribeCall extends HttpCommandCall {
    private static final String LAST_EVENT_ID = "last-event-id";

    private final ApiDialect dialect;
    private final QueryString query;

    /** A client that reconnects sends its position in the header. Its query still has the first cursor. */
    SseSubscribeCall(HttpServerExchange exchange, ApiDialect dialect) {
        super(exchange, 0);
        this.dialect = dialect;
        String last = exchange.header(LAST_EVENT_ID);
        query = last == null || last.isEmpty()
                ? exchange.query()
                : exchange.query().with("cursor", last);
    }

    @Override
    public ApiDialect dialect() {
        return dialect;
    }

    @Override
    public JsonObjectReader payload() {
        return query.fields();
    }

    @Override
    public RequestParameters arguments() {
        return query;
    }

    @Override
    public JsonResultEncoder out() {
        throw notHere();
    }

    @Override
    public void stream(LargeValueBody large) {
        throw notHere();
    }

    @Override
    public void defer(SlicedReplyWriter slice) {
        throw notHere();
    }

    @Override
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        throw notHere();
    }

    @Override
    public void absent(String message) {
        throw notHere();
    }

    private static IllegalStateException notHere() {
        return new IllegalStateException("a stream of events has no other result");
    }
}
