package io.synap.logs.analysis.correlation;

import io.synap.logs.analysis.anomaly.AnomalyTextFormat;
import io.synap.logs.analysis.anomaly.RobustStatistics;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Estimates clock skew from trace and request ids that two sources both logged. Retains the ids with the lowest hashes
 * (bottom-k sampling), so that all sources sample the same ids. Confined to one thread.
 */
final class TraceIdSkewEstimator {
    private static final int IDS_MAX = 4000;
    private static final int MATCHES_MIN = 3;
    private static final int SEARCHED_CHARS_MAX = 500;
    private static final String NAMES = "(?i:(?:request|req|correlation)[-_. ]?id)";
    private static final Pattern NAME = Pattern.compile("(?i:(?:x|http)[-_.])?" + NAMES);
    private static final Pattern IN_TEXT = Pattern.compile(
            NAMES + "[=:\"' \\[]{1,4}([\\w-]{4,64})|(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})");

    private record Span(long first, long last) {
        Span union(Span other) {
            return new Span(Math.min(first, other.first), Math.max(last, other.last));
        }

        double middle() {
            return (double) (first + last) / 2;
        }

        double length() {
            return (double) (last - first);
        }
    }

    private final TreeMap<Long, Span> spans = new TreeMap<>();

    /** @param attribute the attribute that holds the id, or empty to detect it automatically */
    void add(ParsedLogEntry entry, long millis, String attribute) {
        String id = attribute.isEmpty() ? extractId(entry) : entry.fields().getOrDefault(attribute, "");
        if (id.isEmpty() || id.equals("-")) {
            return;
        }
        long hash = 0;
        for (int i = 0; i < id.length(); i++) {
            hash = (hash ^ Character.toLowerCase(id.charAt(i))) * 0x9E3779B97F4A7C15L;
            hash ^= hash >>> 29;
        }
        spans.merge(hash, new Span(millis, millis), Span::union);
        if (spans.size() > IDS_MAX) {
            spans.pollLastEntry();
        }
    }

    private static String extractId(ParsedLogEntry entry) {
        if (!entry.traceId().isEmpty()) {
            return entry.traceId();
        }
        for (Map.Entry<String, String> field : entry.fields().entrySet()) {
            if (NAME.matcher(field.getKey()).matches()) {
                return field.getValue();
            }
        }
        Matcher text =
                IN_TEXT.matcher(entry.body()).region(0, Math.min(entry.body().length(), SEARCHED_CHARS_MAX));
        return text.find() ? text.group(text.start(1) < 0 ? 2 : 1) : "";
    }

    /**
     * Compares the midpoints of each shared id's time spans. If the caller's span encloses the callee's, the error is
     * at most half their difference in length.
     *
     * @param resolutionMillis the timestamp precision
     */
    @Nullable
    ClockSkew estimateAgainst(TraceIdSkewEstimator base, long resolutionMillis) {
        List<Double> offsets = new ArrayList<>();
        List<Double> slacks = new ArrayList<>();
        spans.forEach((id, span) -> {
            Span other = base.spans.get(id);
            if (other != null) {
                offsets.add(span.middle() - other.middle());
                slacks.add(Math.abs(span.length() - other.length()) / 2);
            }
        });
        if (offsets.size() < MATCHES_MIN) {
            return null;
        }
        double[] samples = offsets.stream().mapToDouble(value -> value).toArray();
        double offset = RobustStatistics.median(samples);
        double slack = RobustStatistics.median(
                slacks.stream().mapToDouble(value -> value).toArray());
        long uncertainty =
                (long) Math.ceil(Math.max(slack, 2 * RobustStatistics.spread(samples, offset))) + resolutionMillis;
        return new ClockSkew(
                Math.round(offset),
                uncertainty,
                "shared_ids",
                samples.length,
                "The median difference between the times of " + samples.length + " shared ids is "
                        + AnomalyTextFormat.duration(offset)
                        + (slack > 0 ? "." : "; this includes the time that a request takes from one to the other."));
    }
}
