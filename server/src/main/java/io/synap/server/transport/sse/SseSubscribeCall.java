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

    /**
     * A reconnecting client sends its position in {@code Last-Event-ID}, which overrides the initial cursor in its
     * query.
     */
    SseSubscribeCall(HttpServerExchange exchange, ApiDialect dialect) {
        super(exchange, 0);
        this.dialect = dialect;
        String lastEventId = exchange.header(LAST_EVENT_ID);
        query = lastEventId == null || lastEventId.isEmpty()
                ? exchange.query()
                : exchange.query().with("cursor", lastEventId);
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
        throw unsupported();
    }

    @Override
    public void stream(LargeValueBody body) {
        throw unsupported();
    }

    @Override
    public void defer(SlicedReplyWriter slice) {
        throw unsupported();
    }

    @Override
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        throw unsupported();
    }

    @Override
    public void respondAbsent(String message) {
        throw unsupported();
    }

    private static IllegalStateException unsupported() {
        return new IllegalStateException("a stream of events has no other result");
    }
}
