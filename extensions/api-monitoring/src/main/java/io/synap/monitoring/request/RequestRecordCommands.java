package io.synap.monitoring.request;

import static io.synap.monitoring.descriptor.RequestRecordDescriptors.FROM;
import static io.synap.monitoring.descriptor.RequestRecordDescriptors.TO;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.logs.query.records.LogRecordPager;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.descriptor.RequestRecordDescriptors;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Lists request records. Thread-safe. */
public final class RequestRecordCommands {
    private record RequestRow(String project, int index, HttpRequestRecord record, Predicate<RequestRow> filter)
            implements LogRecordPager.Row {
        @Override
        public boolean matches() {
            return filter.test(this);
        }

        @Override
        public ObjectNode json() {
            return record.json().put("project", project);
        }

        @Override
        public long chars() {
            return record.path().length();
        }
    }

    private static final ListQuerySchema<RequestRow> LIST_SCHEMA = ListQuerySchema.of("project", RequestRow::project)
            .time("time_ms", row -> row.record.timeMillis())
            .text("method", row -> row.record.method())
            .text("endpoint", row -> row.record.endpoint())
            .text("path", row -> row.record.path())
            .integer("status", row -> (long) row.record.status())
            .decimal("duration_ms", row -> row.record.durationMillis())
            .integer("request_bytes", row -> row.record.requestBytes())
            .integer("response_bytes", row -> row.record.responseBytes())
            .text("service", row -> row.record.service())
            .text("id", row -> row.record.id())
            .text("correlation_id", row -> row.record.correlationId())
            .text("causation_id", row -> row.record.causationId())
            .text("trace_id", row -> row.record.traceId())
            .text("span_id", row -> row.record.spanId())
            .text("user", row -> row.record.user())
            .text("version", row -> row.record.version())
            .text("stage", row -> row.record.stage())
            .text("ip", row -> row.record.ip())
            .text("country", row -> row.record.geo().country())
            .text("city", row -> row.record.geo().city())
            .text("geo_source", row -> row.record.geo().source().text())
            .searching("method", "endpoint", "path", "service", "user", "id");

    private final LogProjectStore store;

    public RequestRecordCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(RequestRecordDescriptors.LIST_REQUESTS, this::list);
    }

    private ExtensionReply list(ExtensionRequest request) {
        request.checkTimeRange();
        long from = request.time(FROM, Long.MIN_VALUE);
        long to = request.time(TO, Long.MAX_VALUE);
        Predicate<RequestRow> filter = LIST_SCHEMA
                .filter(request.arguments())
                .and(row -> row.record.timeMillis() >= from && row.record.timeMillis() < to);
        List<String> projects = store.readableProjects(request);
        return new LogRecordPager(store, request, LogProjectRooms.REQUESTS, project -> event -> {
                    List<HttpRequestRecord> records = RequestRecordEncoder.canOverlap(event, from, to)
                            ? RequestRecordDecoder.records(event)
                            : List.of();
                    return IntStream.range(0, records.size())
                            .mapToObj(i -> new RequestRow(project, i, records.get(i), filter))
                            .toList();
                })
                .readPage(projects);
    }
}
