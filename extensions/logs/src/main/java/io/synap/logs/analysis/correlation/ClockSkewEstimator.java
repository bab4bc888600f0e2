package io.synap.logs.analysis.correlation;

import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.FilteredLogScan.Progress;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Estimates the clock skew between sources. It keeps at most about 25 MB. Confined to one thread. */
final class ClockSkewEstimator {
    static final int SOURCES_MAX = 16;
    private static final int PLACES_MAX = 32_768;
    private static final int PATTERNS_MAX = 2000;

    /** A source or a file of a project. */
    record Origin(String project, String source) {
        static Origin of(Found record) {
            return new Origin(record.project(), record.source());
        }
    }

    /** The state of one source. */
    static final class Clock {
        final Origin origin;
        long records;
        long firstMillis = Long.MAX_VALUE;
        long lastMillis = Long.MIN_VALUE;
        ClockSkew skew = ClockSkew.NONE;

        private final TraceIdSkewEstimator ids = new TraceIdSkewEstimator();
        private final TimestampBuffer all = new TimestampBuffer();
        private final TimestampBuffer problems = new TimestampBuffer();
        /** When each pattern came first. These times are free of the periodicity of timers. */
        private final Map<String, Long> firsts = new HashMap<>();
        /** The precision of its times. */
        private long stepMillis = 1000;

        private Clock(Origin origin) {
            this.origin = origin;
        }

        /** Sets of its times, in the order in which they are tried. */
        private List<long[]> events() {
            return List.of(
                    problems.sorted(),
                    all.sorted(),
                    firsts.values().stream()
                            .mapToLong(each -> each)
                            .sorted()
                            .distinct()
                            .toArray());
        }
    }

    private final Map<Origin, Clock> clocks = new HashMap<>();
    private final String idAttribute;
    private final Set<String> limits;

    /** @param idAttribute that has the id of a request; empty for the usual places */
    ClockSkewEstimator(String idAttribute, Set<String> limits) {
        this.idAttribute = idAttribute;
        this.limits = limits;
    }

    void add(Found record) {
        if (record.entry().continuation()) {
            return;
        }
        if (clocks.size() == SOURCES_MAX && !clocks.containsKey(Origin.of(record))) {
            limits.add("Only " + SOURCES_MAX + " sources are shown; choose them with source__in.");
            return;
        }
        Clock clock = clocks.computeIfAbsent(Origin.of(record), Clock::new);
        long millis = record.timeMillis();
        clock.records++;
        clock.firstMillis = Math.min(clock.firstMillis, millis);
        clock.lastMillis = Math.max(clock.lastMillis, millis);
        clock.stepMillis = millis % 1000 == 0 ? clock.stepMillis : 1;
        clock.ids.add(record.entry(), millis, idAttribute);
        add(clock.all, millis);
        if (clock.firsts.size() < PATTERNS_MAX || clock.firsts.containsKey(record.patternId())) {
            clock.firsts.merge(record.patternId(), millis, Math::min);
        }
        if (record.entry().level().compareTo(LogEntryLevel.WARN) >= 0) {
            add(clock.problems, millis);
        }
    }

    private static void add(TimestampBuffer moments, long millis) {
        moments.add(millis);
        if (moments.places() > PLACES_MAX) {
            moments.halve();
        }
    }

    /**
     * All sources with their skews, the reference first.
     *
     * @param reference a source; if none has this id, the one with the most records
     */
    List<Clock> estimate(String reference, long skewMillisMax, Progress progress) {
        List<Clock> all = clocks.values().stream()
                .sorted(Comparator.comparing(
                                (Clock each) -> !each.origin.source().equals(reference))
                        .thenComparingLong(each -> -each.records)
                        .thenComparing(each -> each.origin.toString()))
                .toList();
        List<Clock> known = new ArrayList<>(all.subList(0, Math.min(1, all.size())));
        known.forEach(each -> each.skew = ClockSkew.REFERENCE);
        BiFunction<Clock, Clock, @Nullable ClockSkew> byIds =
                (base, own) -> own.ids.against(base.ids, Math.max(base.stepMillis, own.stepMillis));
        CorrelationSkewEstimator events = new CorrelationSkewEstimator(skewMillisMax);
        // Ids are the better evidence, also through a third source.
        for (int withIds = 0, withEvents = 0; withEvents < known.size(); ) {
            if (withIds < known.size()) {
                link(known.get(withIds++), all, known, byIds, progress);
            } else {
                link(known.get(withEvents++), all, known, (base, own) -> byEvents(events, base, own), progress);
            }
        }
        return all;
    }

    private void link(
            Clock base,
            List<Clock> all,
            List<Clock> known,
            BiFunction<Clock, Clock, @Nullable ClockSkew> method,
            Progress progress) {
        for (Clock each : all) {
            if (!known.contains(each) && !progress.goesOn(1)) {
                limits.add("The time ended before all clocks were compared.");
            } else if (!known.contains(each)) {
                ClockSkew skew = method.apply(base, each);
                if (skew != null) {
                    each.skew = skew.through(base.skew, base.origin.source());
                    known.add(each);
                }
            }
        }
    }

    private static @Nullable ClockSkew byEvents(CorrelationSkewEstimator events, Clock base, Clock own) {
        long step = Math.max(base.stepMillis, own.stepMillis);
        List<long[]> ofBase = base.events();
        List<long[]> ofOwn = own.events();
        ClockSkew skew = null;
        for (int i = 0; i < ofBase.size() && skew == null; i++) {
            skew = events.against(ofBase.get(i), ofOwn.get(i), step);
        }
        return skew;
    }
}
