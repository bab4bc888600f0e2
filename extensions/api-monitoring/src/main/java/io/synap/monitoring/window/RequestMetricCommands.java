package io.synap.monitoring.window;

import static io.synap.monitoring.descriptor.RequestMetricDescriptors.ENDPOINT;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.descriptor.RequestMetricDescriptors;
import io.synap.protocol.command.Permission;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Lists and adds up the windows of one project, or of all that the caller may read. Thread-safe. */
public final class RequestMetricCommands {
    public static final String METRICS = "/api/v1/monitor/metrics";

    /** A list has its rows on the heap. */
    private static final int ROWS_MAX = 20_000;

    private static final int POINTS_MAX = 1500;

    /** Without {@code windowSize}, a series has the least of these sizes that gives at most so many points. */
    private static final int POINTS_DEFAULT = 300;

    private static final List<Long> MINUTES_DEFAULT = List.of(1L, 5L, 15L, 60L, 360L, 1440L, 10_080L, 527_040L);

    private record Status(String project, long folded, long late, long future, long lostBatches, long lagMs) {}

    private static final ListQuerySchema<Map.Entry<String, Long>> COUNTRY_FIELDS =
            ListQuerySchema.<Map.Entry<String, Long>>of("country", Map.Entry::getKey)
                    .integer("trafficCount", Map.Entry::getValue)
                    .orderedBy("trafficCount", true);

    private static final ListQuerySchema<Status> STATUS_FIELDS = ListQuerySchema.of("project", Status::project)
            .integer("folded", Status::folded)
            .integer("late", Status::late)
            .integer("future", Status::future)
            .integer("lost_batches", Status::lostBatches)
            .integer("lag_ms", Status::lagMs)
            .searching("project");

    private final LogProjectStore store;

    public RequestMetricCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(RequestMetricDescriptors.LIST_METRICS, this::list);
        handlers.add(RequestMetricDescriptors.GET_AGGREGATE, this::aggregate);
        handlers.add(RequestMetricDescriptors.LIST_ENDPOINTS, this::endpoints);
        handlers.add(RequestMetricDescriptors.LIST_COUNTRIES, this::countries);
        handlers.add(RequestMetricDescriptors.LIST_STATUS, this::status);
    }

    private List<String> projects(ExtensionRequest request) {
        return RollupQuery.projects(
                store, request.arguments(), id -> request.caller().may(Permission.READ, id));
    }

    private RollupQuery reading(ExtensionRequest request) {
        return new RollupQuery(store, projects(request), EndpointKey.filterAmong(request.arguments()));
    }

    private QueryTimeRange range(ExtensionRequest request) {
        return QueryTimeRange.of(request, store.nowMillis(), RollupResolution.HOUR.millis);
    }

    private ExtensionReply list(ExtensionRequest request) {
        long size = Math.max(RollupResolution.MINUTE.millis, QueryTimeRange.size(request));
        RollupResolution level = RollupResolution.dividing(size);
        if (size != level.millis) {
            throw ExtensionRequest.invalid(
                    "the windowSize of a list is 1m, 1h or 1d; " + METRICS + "/aggregate takes others");
        }
        QueryTimeRange range = QueryTimeRange.ofList(request);
        RollupQuery reading = reading(request);
        List<EndpointMetricsRow> rows = reading.rows(
                level,
                level.floor(range.fromMillis()),
                level.ceiling(range.toMillis()),
                EndpointMetricsRow.OF_WINDOW.filter(request.arguments()),
                ROWS_MAX);
        ExtensionReply.Value reply =
                EndpointMetricsRow.OF_WINDOW.answer(request, rows.stream(), EndpointMetricsRow::json);
        reply.metadata().put("partial", reading.isPartial());
        return reply;
    }

    private ExtensionReply aggregate(ExtensionRequest request) {
        RollupQuery reading = new RollupQuery(store, projects(request), EndpointKey.filter(request.arguments()));
        long given = QueryTimeRange.size(request);
        QueryTimeRange range =
                range(request).widened(reading, given == 0 ? RollupResolution.DAY : RollupResolution.dividing(given));
        long size = given == 0 ? defaultSize(range) : given;
        long first = range.fromMillis() / size;
        long end = Math.ceilDiv(range.toMillis(), size);
        if (end - first > POINTS_MAX) {
            throw ExtensionRequest.invalid("a series has at most " + POINTS_MAX + " windows, and this one would have "
                    + (end - first) + "; use a greater windowSize or a shorter range");
        }
        RollupResolution level = RollupResolution.dividing(size);
        Map<Long, RequestAggregate> sums = reading.sums(
                range.fromMillis(), range.toMillis(), level, (span, _) -> span.startMs() / size, point -> point);
        ObjectNode json = SnakeCaseJson.object();
        ArrayNode data = json.putArray("data");
        RequestAggregate total = new RequestAggregate();
        String endpoint = request.json(ENDPOINT).textValue();
        for (long point = first; point < end; point++) {
            RequestAggregate totals = sums.getOrDefault(point, new RequestAggregate());
            total.add(totals.encode());
            ObjectNode window = EndpointMetricsRow.range(
                    Math.max(point * size, range.fromMillis()), Math.min((point + 1) * size, range.toMillis()));
            data.add(totals.statistics().writeTo(window.put("endpoint", endpoint)));
        }
        ObjectNode whole =
                EndpointMetricsRow.range(range.fromMillis(), range.toMillis()).put("endpoint", endpoint);
        json.set("total", total.statistics().writeTo(whole));
        range.writeTo(json.putNull("error").putObject("metadata"), range.fromMillis() < reading.keptFromMillis(level))
                .put("windowSize", size / 1000)
                .put("level", level.text());
        return ExtensionReply.of(json);
    }

    private static long defaultSize(QueryTimeRange range) {
        long least =
                Math.max(range.finest().millis, Math.ceilDiv(range.toMillis() - range.fromMillis(), POINTS_DEFAULT));
        return MINUTES_DEFAULT.stream()
                        .filter(minutes -> minutes * RollupResolution.MINUTE.millis >= least)
                        .findFirst()
                        .orElse(MINUTES_DEFAULT.getLast())
                * RollupResolution.MINUTE.millis;
    }

    private ExtensionReply endpoints(ExtensionRequest request) {
        var _ = EndpointMetricsRow.OF_RANGE.filter(request.arguments());
        RollupQuery reading = reading(request);
        QueryTimeRange range = range(request).widened(reading, RollupResolution.DAY);
        Stream<EndpointMetricsRow> rows = reading
                .sums(
                        range.fromMillis(),
                        range.toMillis(),
                        RollupResolution.DAY,
                        (_, endpoint) -> endpoint,
                        endpoint -> EndpointKey.overflow(endpoint.project()))
                .entrySet()
                .stream()
                .map(each -> new EndpointMetricsRow(
                        range.fromMillis(),
                        range.toMillis(),
                        each.getKey(),
                        each.getValue().statistics()));
        return described(EndpointMetricsRow.OF_RANGE.answer(request, rows, EndpointMetricsRow::json), range, reading);
    }

    private ExtensionReply countries(ExtensionRequest request) {
        RollupQuery reading = reading(request);
        QueryTimeRange range = range(request).widened(reading, RollupResolution.DAY);
        RequestAggregate all = new RequestAggregate();
        reading.read(
                range.fromMillis(), range.toMillis(), RollupResolution.DAY, (_, series) -> all.add(series.totals()));
        // The filters on endpoints are applied already.
        ObjectNode own = request.arguments().deepCopy();
        own.properties().removeIf(each -> EndpointKey.isFilter(each.getKey()));
        ExtensionReply.Value reply = COUNTRY_FIELDS.answer(
                request.with(own),
                all.countries(),
                each -> own.objectNode()
                        .put("country", each.getKey().isEmpty() ? null : each.getKey())
                        .put("trafficCount", each.getValue())
                        .put("share", RequestStatistics.rounded((double) each.getValue() / all.count())));
        return described(reply, range, reading);
    }

    private static ExtensionReply described(ExtensionReply.Value list, QueryTimeRange range, RollupQuery reading) {
        range.writeTo(
                list.metadata(),
                reading.isPartial() || range.fromMillis() < reading.keptFromMillis(RollupResolution.DAY));
        return list;
    }

    private ExtensionReply status(ExtensionRequest request) {
        Stream<Status> all = projects(request).stream().map(project -> {
            RollupCheckpoint.Counts counts =
                    new RollupStore(store, project).progress().counts();
            return new Status(
                    project,
                    counts.folded(),
                    counts.late(),
                    counts.future(),
                    counts.lostBatches(),
                    RollupQuery.lagMillis(store, project));
        });
        return STATUS_FIELDS.answer(request, all, row -> row);
    }
}
