package io.synap.monitoring.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.ERROR;
import static io.synap.extension.command.ExtensionCommandFields.SEARCH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.logs.descriptor.LogCommandFields;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Spelling.Format;

/**
 * The commands and fields of request metrics, which are aggregated per endpoint in time windows. {@code canonically}
 * gives a field's name and format in the canonical API, where they differ. Immutable.
 */
public final class RequestMetricDescriptors {
    private static final Field WINDOW_START =
            string("windowStart", "The start of the window.").withCanonicalName("start_ms", Format.ISO_8601);
    private static final Field WINDOW_END =
            string("windowEnd", "The end of the window, exclusive.").withCanonicalName("end_ms", Format.ISO_8601);
    public static final Field ENDPOINT = string(
                    "endpoint", "The template of the route; (other) for the endpoints beyond the limit.")
            .orNull();
    private static final Field TRAFFIC_COUNT =
            integer("trafficCount", "The number of requests.").withCanonicalName("traffic_count");
    private static final Field P50_LATENCY = number(
                    "p50Latency", "A percentile of the durations in milliseconds, within 1 %.")
            .withCanonicalName("p50_ms")
            .orNull();
    private static final Field P99_LATENCY = P50_LATENCY.named("p99Latency").withCanonicalName("p99_ms");
    private static final Field AVG_LATENCY = number("avgLatency", "The mean duration in milliseconds.")
            .withCanonicalName("mean_ms")
            .orNull();
    private static final Field MAX_LATENCY = number("maxLatency", "The longest duration in milliseconds.")
            .withCanonicalName("max_ms")
            .orNull();
    private static final Field APDEX = number(
                    "apdex",
                    "The Apdex score, from 0 to 1: requests up to 200 ms count fully, and those up to 500 ms count"
                            + " half.")
            .orNull();
    private static final Field QUALITY_SCORE = number(
                    "qualityScore", "100 times apdex times the share of the requests without an error.")
            .withCanonicalName("quality_score")
            .orNull();
    private static final Field COUNTRY = string("country", "The ISO 3166-1 country code; null if it is not known.")
            .orNull();
    private static final Field PARTIAL =
            flag("partial", "Whether windows are missing because of a query limit or retention.");
    private static final Field METRIC_START_DATE =
            string("startDate", "The start of the range that was read.").withCanonicalName("from_ms", Format.ISO_8601);
    private static final Field METRIC_END_DATE =
            string("endDate", "The end of the range that was read.").withCanonicalName("to_ms", Format.ISO_8601);
    private static final Field METHOD = string("method", "The HTTP method; null for the endpoints beyond the limit.")
            .orNull();
    private static final Field METRIC_PROJECT =
            string("project", "Only this project; by default all that the caller may read.");
    public static final Field START_DATE = any(
                    "startDate",
                    "The start of the range: milliseconds, a date, or a time such as 2026-01-31T12:00:00Z.")
            .withCanonicalName("from_ms", Format.MILLIS_OR_TEXT, "The start of the range.");
    public static final Field END_DATE = any("endDate", "The end of the range, in the same forms.")
            .withCanonicalName("to_ms", Format.MILLIS_OR_TEXT, "The end of the range.");
    public static final Field WINDOW_SIZE = any(
                    "windowSize", "The length of a window: seconds, or a number with s, m, h or d.")
            .withCanonicalName("window_ms", Format.SECONDS_WITH_UNIT, "The length of a window; whole minutes.");

    private static final FieldSchema STATISTICS = FieldSchema.of(
            TRAFFIC_COUNT,
            integer("errorCount", "Requests with a status of 500 or more.").withCanonicalName("error_count"),
            integer("clientErrorCount", "Requests with a status from 400 to 499.")
                    .withCanonicalName("client_error_count"),
            integer("requestSize", "The bytes of all requests.").withCanonicalName("request_bytes"),
            integer("responseSize", "The bytes of all responses.").withCanonicalName("response_bytes"),
            number("errorRate", "The share of the requests with a status of 500 or more, from 0 to 1.")
                    .withCanonicalName("error_rate")
                    .orNull(),
            P50_LATENCY,
            P50_LATENCY.named("p95Latency").withCanonicalName("p95_ms"),
            P99_LATENCY,
            AVG_LATENCY,
            MAX_LATENCY,
            APDEX,
            QUALITY_SCORE);
    private static final FieldSchema AGGREGATION_PROGRESS = FieldSchema.of(
            integer("folded", "The number of request records aggregated into windows."),
            integer("late", "Records that were received after the grace time."),
            integer("future", "Records whose time was more than a minute after their receipt."),
            integer("lost_batches", "Batches of records that were removed before they were read, or that are damaged."),
            integer("lag_ms", "For how long the oldest record that is not aggregated has waited."));
    private static final FieldSchema RANGE = FieldSchema.of(METRIC_PROJECT, START_DATE, END_DATE);
    private static final FieldSchema METRIC_SUMS_TYPE =
            type("MetricSums", WINDOW_START, WINDOW_END, ENDPOINT, STATISTICS);
    private static final FieldSchema COUNTRY_TRAFFIC_TYPE = type(
            "CountryTraffic",
            COUNTRY,
            TRAFFIC_COUNT,
            number("share", "The country's share of all requests, from 0 to 1."));
    private static final FieldSchema METRIC_PAGE_TYPE = type(
            "MetricPage", ExtensionCommandFields.PAGE_POSITION, PARTIAL, optional(METRIC_START_DATE, METRIC_END_DATE));
    private static final FieldSchema METRIC_RANGE_TYPE = type(
            "MetricRange",
            METRIC_START_DATE,
            METRIC_END_DATE,
            PARTIAL,
            integer("windowSize", "The length of a window in seconds.")
                    .withCanonicalName("window_ms", Format.SECONDS, "The length of a window."),
            string("level", "The coarsest rollup resolution that was read: minute, hour or day."));
    private static final FieldSchema METRIC_WINDOW_TYPE = type(
            "MetricWindow", ExtensionCommandFields.PROJECT, RequestRecordDescriptors.SERVICE, METHOD, METRIC_SUMS_TYPE);
    private static final FieldSchema WINDOW_STATUS_TYPE =
            type("WindowStatus", ExtensionCommandFields.PROJECT, AGGREGATION_PROGRESS);
    private static final FieldSchema ENDPOINT_FILTERS = filters(RequestRecordDescriptors.SERVICE, METHOD, ENDPOINT);
    private static final FieldSchema METRIC_FILTERS = FieldSchema.of(
            filters(string("id", "The start of the window and the series; it orders rows that are otherwise equal.")),
            ENDPOINT_FILTERS,
            filters(STATISTICS));
    private static final FieldSchema METRIC_LIST_OPTIONS = optional(
            SEARCH,
            ExtensionCommandFields.ORDER_BY,
            ExtensionCommandFields.ORDER,
            ExtensionCommandFields.LIMIT.about("The maximum number of items per page."),
            ExtensionCommandFields.OFFSET,
            ExtensionCommandFields.CURSOR,
            ExtensionDescriptorFactory.FILTER_OPERATORS);
    private static final Field DATA = array("data", METRIC_WINDOW_TYPE, "The statistics of each endpoint.");
    private static final Field METRIC_METADATA = field("metadata", METRIC_PAGE_TYPE, "The position of this page.");
    public static final FieldSchema WINDOW_QUERY = FieldSchema.of(
                    optional(METRIC_PROJECT), ENDPOINT_FILTERS, optional(SEARCH))
            .withFilters();

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();

    public static final CommandSpec LIST_METRICS = ALL.read(
                    "monitor.list_metrics", "Lists the windows of each endpoint, the newest first.")
            .takes(optional(RANGE, WINDOW_SIZE), METRIC_FILTERS, filters(WINDOW_START, WINDOW_END), METRIC_LIST_OPTIONS)
            .returns(DATA, ERROR, METRIC_METADATA)
            .route(get("/api/v1/monitor/metrics"));
    public static final CommandSpec GET_AGGREGATE = ALL.read(
                    "monitor.get_aggregate", "Adds up the requests of a range, as a series and in total.")
            .takes(
                    optional(RANGE, WINDOW_SIZE),
                    ENDPOINT_FILTERS,
                    optional(SEARCH),
                    ExtensionDescriptorFactory.FILTER_OPERATORS)
            .returns(
                    array("data", METRIC_SUMS_TYPE, "The windows of the range, the oldest first."),
                    field("total", METRIC_SUMS_TYPE, "The whole range."),
                    ERROR,
                    field("metadata", METRIC_RANGE_TYPE, "The time range and resolution of the result."))
            .route(get("/api/v1/monitor/metrics/aggregate"));
    public static final CommandSpec LIST_ENDPOINTS = ALL.read(
                    "monitor.list_endpoints", "Lists the endpoints of a range, the busiest first.")
            .takes(optional(RANGE), METRIC_FILTERS, METRIC_LIST_OPTIONS)
            .returns(DATA, ERROR, METRIC_METADATA)
            .route(get("/api/v1/monitor/endpoints"));
    public static final CommandSpec LIST_COUNTRIES = ALL.read(
                    "monitor.list_countries", "Lists the countries of a range, the busiest first.")
            .takes(optional(RANGE), ENDPOINT_FILTERS, filters(COUNTRY, TRAFFIC_COUNT), METRIC_LIST_OPTIONS)
            .returns(array("data", COUNTRY_TRAFFIC_TYPE, "The countries."), ERROR, METRIC_METADATA)
            .route(get("/api/v1/monitor/countries"));
    public static final CommandSpec LIST_STATUS = ALL.read(
                    "monitor.list_status", "Lists the aggregation progress of each project.")
            .takes(optional(METRIC_PROJECT), filters(AGGREGATION_PROGRESS), METRIC_LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(WINDOW_STATUS_TYPE, "The projects."))
            .route(get("/api/v1/monitor/metrics/status"));
    public static final CommandSpec SUBSCRIBE = ALL.read(
                    "monitor.subscribe", "Subscribes to per-window request metrics.")
            .takes(WINDOW_QUERY, CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .with(CommandTrait.LEADER_SUBSCRIPTION);

    private RequestMetricDescriptors() {}
}
