package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.analysis.signal.DurationExtractor;
import io.synap.logs.analysis.signal.LoggedException;
import io.synap.logs.analysis.signal.LoggedRequest;
import io.synap.logs.analysis.signal.TimestampResolution;
import io.synap.logs.mining.pattern.NumericVariableValue;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.UploadedFileIds;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects time series per service: records, messages, exceptions, requests, statuses and durations. Records may arrive
 * in any order. At the memory limit, the series with the most buckets are downsampled. Confined to one thread at a
 * time.
 */
final class ServiceSignals {
    /** The assumed number of series per service, from which the service limit is derived. */
    private static final int SERIES_PER_SERVICE = 20;

    /** The name prefix of durations with an unknown unit. */
    static final String UNITLESS = "?";

    private static final List<String> UNITLESS_DURATIONS =
            List.of("duration", "latency", "elapsed", "response_time", "took");
    private static final Pattern REASON = Pattern.compile("[A-Za-z][a-z/-]{1,20}(?: [a-z/-]{1,20}){1,7}");
    private static final int BUCKETS_MAX = 1024;
    private static final int BUCKETS_MIN = 2;
    private static final int BYTES_PER_SERIES = 2500;
    private static final int ROUTES_MAX = 60;

    /**
     * The number of distinct error texts per pattern or exception that get their own series. Further texts share one.
     */
    private static final int WORDINGS_MAX = 8;

    /** Records with at least this duration keep an excerpt, which findings can quote. */
    private static final double EVIDENCE_DURATION_MILLIS_MIN = 64;

    /** A log record with the request and exception extracted from it. */
    record Observation(
            Found record,
            long millis,
            @Nullable LoggedRequest request,
            @Nullable LoggedException exception) {
        String excerpt() {
            return LoggedException.excerpt(record.entry(), exception);
        }
    }

    /** The series of one service. */
    static final class Service {
        final String name;
        final TimestampResolution resolution = new TimestampResolution();
        final Map<SignalSeries.Key, SignalSeries> series = new HashMap<>();
        final boolean isUploaded;
        /** The service's only source, or null if it has several. */
        @Nullable
        String source;

        String lastLine = "";
        private long lastMillis = Long.MIN_VALUE;
        private final Set<String> routes = new HashSet<>();
        private final Map<String, Set<String>> wordings = new HashMap<>();

        private Service(String name, String source) {
            this.name = name;
            this.source = source;
            isUploaded = UploadedFileIds.matches(source);
        }

        List<SignalSeries> seriesOf(Signal signal) {
            return series.values().stream()
                    .filter(signalSeries -> signalSeries.key.signal() == signal)
                    .sorted(Comparator.comparingLong((SignalSeries signalSeries) -> signalSeries.total.first())
                            .thenComparing(signalSeries -> signalSeries.key.toString()))
                    .toList();
        }

        SignalTimeline timeline(Signal signal, String route) {
            SignalSeries matchingSeries = series.get(SignalSeries.Key.of(signal, route));
            return matchingSeries == null ? new SignalTimeline(Stream.empty()) : matchingSeries.timeline();
        }
    }

    final Map<String, Service> services = new TreeMap<>();

    private final DurationExtractor durationExtractor = new DurationExtractor();
    private final Set<String> limitsReached;
    private final int seriesMax;
    private long examinedFromMillis;
    private int bucketsMax = BUCKETS_MAX;
    private int seriesCount;
    private long bytes;

    /** @param seriesMax the series limit; a series takes about 4 KB on average */
    ServiceSignals(int seriesMax, long examinedFromMillis, Set<String> limitsReached) {
        this.seriesMax = seriesMax;
        this.examinedFromMillis = examinedFromMillis;
        this.limitsReached = limitsReached;
    }

    /** Adds a record. Skips an uploaded record that has no timestamp, and returns false for it. */
    boolean add(Found record, String serviceName) {
        if (record.entry().timeNanos() == 0 && UploadedFileIds.matches(record.source())) {
            return false;
        }
        add(record, serviceName, record.timeMillis());
        return true;
    }

    void add(Found record, String serviceName, long millis) {
        ParsedLogEntry entry = record.entry();
        if (services.size() >= seriesMax / SERIES_PER_SERVICE && !services.containsKey(serviceName)) {
            limitsReached.add("Only " + services.size() + " services were examined for incidents.");
            return;
        }
        Service service = services.computeIfAbsent(serviceName, name -> new Service(name, record.source()));
        service.source = record.source().equals(service.source) ? service.source : null;
        service.resolution.add(millis);
        if (millis >= service.lastMillis) {
            service.lastMillis = millis;
            service.lastLine = LoggedException.firstLine(entry.body());
        }
        add(service, new Observation(record, millis, LoggedRequest.of(entry), LoggedException.of(entry)));
        if (bytes > (long) seriesMax * BYTES_PER_SERIES) {
            shrink();
        }
    }

    private void add(Service service, Observation observation) {
        LoggedRequest request = observation.request;
        LogEntryLevel level = observation.record.entry().level();
        boolean isProblem = level.compareTo(LogEntryLevel.WARN) >= 0 || observation.exception != null;
        boolean hasFailed = request != null && request.status() >= 400;
        count(service, SignalSeries.Key.of(Signal.ALL, ""), observation, 0, /* isEvidence= */ false);
        if (!isProblem && !hasFailed) {
            count(service, SignalSeries.Key.of(Signal.ROUTINE, ""), observation, 0, /* isEvidence= */ false);
        } else if (request == null && level.compareTo(LogEntryLevel.ERROR) >= 0) {
            count(service, SignalSeries.Key.of(Signal.ERRORS, ""), observation, 0, /* isEvidence= */ true);
        }
        Map<String, Double> durationsByName = durations(observation.record.entry());
        if (request == null || observation.exception != null || (isProblem && request.hasOwnMessage())) {
            boolean isSlow =
                    durationsByName.values().stream().anyMatch(duration -> duration >= EVIDENCE_DURATION_MILLIS_MIN);
            count(service, messageKey(service, observation), observation, 0, isProblem || isSlow);
        }
        for (String route : request == null ? List.of("") : routes(service, request)) {
            if (request != null) {
                count(service, SignalSeries.Key.of(Signal.REQUESTS, route), observation, 0, /* isEvidence= */ false);
                if (hasFailed) {
                    count(
                            service,
                            new SignalSeries.Key(Signal.STATUS, route, "", "", request.status()),
                            observation,
                            0,
                            /* isEvidence= */ true);
                }
            }
            String pattern = request == null ? observation.record.patternId() : "";
            durationsByName.forEach((name, value) -> {
                // The histogram band is the value's binary exponent. Unitless values may be seconds, so their bands
                // extend down to about 0.001.
                int band = Math.max(name.startsWith(UNITLESS) ? -10 : 0, Math.getExponent(value));
                count(
                        service,
                        new SignalSeries.Key(Signal.DURATION, route, pattern, name, band),
                        observation,
                        value,
                        value >= EVIDENCE_DURATION_MILLIS_MIN);
            });
        }
    }

    private Map<String, Double> durations(ParsedLogEntry entry) {
        Map<String, Double> durationsByName = durationExtractor.of(entry);
        for (String name : UNITLESS_DURATIONS) {
            String text = durationsByName.isEmpty() ? entry.fields().get(name) : null;
            NumericVariableValue number = text == null ? null : NumericVariableValue.of(text);
            if (number != null) {
                return Map.of(UNITLESS + name, number.amount());
            }
        }
        return durationsByName;
    }

    /**
     * Returns the routes to count a request under; the empty route is the total. Routes with 404s, as from a scanner,
     * may use only half the capacity.
     */
    private static List<String> routes(Service service, LoggedRequest request) {
        if (!request.route().isEmpty()
                && service.routes.size() < (request.status() == 404 ? ROUTES_MAX / 2 : ROUTES_MAX)) {
            service.routes.add(request.route());
        }
        return service.routes.contains(request.route()) ? List.of("", request.route()) : List.of("");
    }

    private SignalSeries.Key messageKey(Service service, Observation observation) {
        LoggedException exception = observation.exception;
        String detail = observation.record.entry().level().text();
        String pattern = exception == null || exception.origin().isEmpty() ? observation.record.patternId() : "";
        String wording = exception == null ? reason(observation.record.entry()) : exception.messageSignature();
        if (exception != null || !wording.isEmpty()) {
            detail += exception == null ? "" : " " + exception.type() + " " + exception.origin();
            Set<String> knownWordings = service.wordings.getOrDefault(pattern + detail, new HashSet<>());
            if (knownWordings.size() < WORDINGS_MAX && seriesCount < seriesMax && knownWordings.add(wording)) {
                service.wordings.put(pattern + detail, knownWordings);
            }
            detail += knownWordings.contains(wording) ? " " + wording : "";
        }
        return new SignalSeries.Key(Signal.MESSAGE, "", pattern, detail, 0);
    }

    /**
     * Extracts a trailing reason such as "Permission denied", which the pattern may hide in a wildcard. Returns an
     * empty string if there is none.
     */
    private static String reason(ParsedLogEntry entry) {
        int colon = entry.level().compareTo(LogEntryLevel.WARN) < 0
                ? -1
                : entry.message().lastIndexOf(": ");
        String tail = colon < 0 ? "" : entry.message().substring(colon + 2);
        return REASON.matcher(tail).matches() ? tail : "";
    }

    private void count(
            Service service, SignalSeries.Key key, Observation observation, double value, boolean isEvidence) {
        SignalSeries series = service.series.get(key);
        if (series == null) {
            if (seriesCount >= capacity(key, observation)) {
                limitsReached.add("Not all messages, routes and durations were examined for incidents.");
                return;
            }
            series = new SignalSeries(key);
            service.series.put(key, series);
            seriesCount++;
        }
        bytes += series.add(observation, value, observation.millis < examinedFromMillis, bucketsMax, isEvidence);
    }

    /**
     * Returns the series limit for this signal. Routine messages leave headroom for failures, and service totals are
     * unlimited.
     */
    private int capacity(SignalSeries.Key key, Observation observation) {
        return switch (key.signal()) {
            case ALL, ROUTINE, ERRORS -> Integer.MAX_VALUE;
            case REQUESTS, STATUS -> key.route().isEmpty() ? seriesMax * 5 / 4 : seriesMax * 3 / 4;
            case DURATION -> key.route().isEmpty() && key.patternId().isEmpty() ? seriesMax : seriesMax * 3 / 4;
            case MESSAGE ->
                observation.exception != null
                                || observation.record.entry().level().compareTo(LogEntryLevel.WARN) >= 0
                        ? seriesMax
                        : seriesMax / 2;
        };
    }

    /** Halves the bucket limit per series until the buckets use at most three quarters of the memory budget. */
    private void shrink() {
        long target = (long) seriesMax * BYTES_PER_SERIES * 3 / 4;
        for (bytes = downsampleAll(); bytes > target && bucketsMax > BUCKETS_MIN; bytes = downsampleAll()) {
            bucketsMax /= 2;
        }
        // If the target is unreachable, cap the estimate so that not every later record triggers another pass.
        bytes = Math.min(bytes, target);
    }

    private long downsampleAll() {
        return services.values().stream()
                .flatMap(item -> item.series.values().stream())
                .mapToLong(item -> item.downsample(bucketsMax))
                .sum();
    }

    /** Estimates the heap size. */
    long bytes() {
        return bytes + (long) seriesCount * BYTES_PER_SERIES / 2;
    }

    /** Slides the time range forward: drops expired buckets and re-keys series whose pattern id has changed. */
    void advance(long historyFromMillis, long fromMillis, PatternLookup patternLookup) {
        examinedFromMillis = fromMillis;
        for (Service service : services.values()) {
            List<SignalSeries> all = List.copyOf(service.series.values());
            service.series.clear();
            for (SignalSeries signalSeries : all) {
                SignalSeries.Key old = signalSeries.key;
                if (signalSeries.advance(historyFromMillis, fromMillis)) {
                    signalSeries.key = new SignalSeries.Key(
                            old.signal(), old.route(), patternLookup.idOf(old.patternId()), old.detail(), old.code());
                    service.series.merge(signalSeries.key, signalSeries, SignalSeries::addAll);
                }
            }
            service.routes.removeIf(route -> !service.series.containsKey(SignalSeries.Key.of(Signal.REQUESTS, route)));
            service.wordings
                    .keySet()
                    .removeIf(group -> service.series.keySet().stream()
                            .noneMatch(key -> (key.patternId() + key.detail()).startsWith(group)));
        }
        services.values().removeIf(service -> service.seriesOf(Signal.ALL).isEmpty());
        seriesCount = services.values().stream()
                .mapToInt(service -> service.series.size())
                .sum();
        bucketsMax = Math.min(BUCKETS_MAX, 2 * bucketsMax);
        shrink();
    }
}
