package io.synap.bench.gclog;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The contents of a log created with {@code -Xlog:gc*,safepoint:file=…} (JEP 158 and 271): the pauses of G1, Serial,
 * Parallel and Z collections, the duration of safepoints, and the heap's size after the last collection, or at the end
 * if there was none. Immutable.
 *
 * <p>Pauses in milliseconds, sizes in bytes.
 */
public record GcLog(
        List<Double> pauses,
        Map<String, List<Double>> pausesByCause,
        List<Double> safepoints,
        OptionalLong usedBytes,
        OptionalLong committedBytes,
        OptionalLong maxBytes) {
    private static final int PAUSE_MILLIS_GROUP = 7;

    /** Matches {@code Pause Young (Normal) (G1 Evacuation Pause) 15M->3M(64M) 13.194ms}. ZGC pauses have no sizes. */
    private static final Pattern PAUSE =
            Pattern.compile(".*\\bPause .*?(?:(\\d+)([KMG])->(\\d+)([KMG])\\((\\d+)([KMG])\\) )?([0-9.]+)ms");

    private static final Pattern CAUSE = Pattern.compile(".*?\\bPause (.*?) \\d.*");

    private static final Pattern Z_COLLECTION =
            Pattern.compile(".*\\bCollection \\(.*\\) \\d+[KMG]\\(\\d+%\\)->(\\d+)([KMG])\\(\\d+%\\) .*");
    private static final Pattern SAFEPOINT = Pattern.compile(".*\\] Safepoint \".*\\bTotal: (\\d+) ns.*");
    private static final Pattern MAX_CAPACITY = Pattern.compile(".*\\bHeap Max Capacity: (\\d+)([KMG])");
    private static final Pattern G1_EXIT =
            Pattern.compile(".*garbage-first heap .*\\bcommitted (\\d+)([KMG]), used (\\d+)([KMG]).*");
    /** Two lines, one for each generation; the heap is their sum. */
    private static final Pattern SERIAL_EXIT =
            Pattern.compile(".*\\b(?:DefNew|Tenured)\\s+total (\\d+)([KMG]), used (\\d+)([KMG]).*");

    private static final Pattern Z_CAPACITY =
            Pattern.compile(".*\\bZHeap\\s+used (\\d+)([KMG]), capacity (\\d+)([KMG]).*");

    public static GcLog parse(List<String> lines) {
        Builder builder = new Builder();
        lines.forEach(builder::parseLine);
        return builder.build();
    }

    /** Mutable; confined to one parser call. */
    private static final class Builder {
        private final List<Double> pauses = new ArrayList<>();
        private final Map<String, List<Double>> byCause = new HashMap<>();
        private final List<Double> safepoints = new ArrayList<>();
        private OptionalLong used = OptionalLong.empty();
        private OptionalLong committed = OptionalLong.empty();
        private OptionalLong max = OptionalLong.empty();
        private long serialUsed;
        private long serialCommitted;

        void parseLine(String line) {
            if (!parsePause(line) && !parseZCollection(line) && !parseSafepoint(line) && !parseExitSummary(line)) {
                Matcher capacity = MAX_CAPACITY.matcher(line);
                if (capacity.matches()) {
                    max = size(capacity, 1);
                }
            }
        }

        private boolean parsePause(String line) {
            Matcher pause = PAUSE.matcher(line);
            if (!pause.matches()) {
                return false;
            }
            pauses.add(Double.parseDouble(pause.group(PAUSE_MILLIS_GROUP)));
            byCause.computeIfAbsent(CAUSE.matcher(line).replaceFirst("$1"), _ -> new ArrayList<>())
                    .add(pauses.getLast());
            // Group 3 is the used heap after the pause, and group 5 is the committed heap.
            if (pause.group(3) != null) {
                used = size(pause, 3);
                committed = size(pause, 5);
            }
            return true;
        }

        private boolean parseZCollection(String line) {
            Matcher collection = Z_COLLECTION.matcher(line);
            if (!collection.matches()) {
                return false;
            }
            used = size(collection, 1);
            return true;
        }

        private boolean parseSafepoint(String line) {
            Matcher safepoint = SAFEPOINT.matcher(line);
            if (!safepoint.matches()) {
                return false;
            }
            safepoints.add(Long.parseLong(safepoint.group(1)) / 1e6);
            return true;
        }

        private boolean parseExitSummary(String line) {
            Matcher g1 = G1_EXIT.matcher(line);
            if (g1.matches()) {
                fallBackToExitSizes(size(g1, 3), size(g1, 1));
                return true;
            }
            Matcher serial = SERIAL_EXIT.matcher(line);
            if (serial.matches()) {
                serialUsed += size(serial, 3).orElse(0);
                serialCommitted += size(serial, 1).orElse(0);
                return true;
            }
            Matcher z = Z_CAPACITY.matcher(line);
            if (z.matches()) {
                fallBackToExitSizes(size(z, 1), size(z, 3));
                return true;
            }
            return false;
        }

        /** Uses the heap sizes at JVM exit only if no collection reported any, because they include garbage. */
        private void fallBackToExitSizes(OptionalLong usedAtExit, OptionalLong committedAtExit) {
            used = used.isPresent() ? used : usedAtExit;
            committed = committed.isPresent() ? committed : committedAtExit;
        }

        /** Converts the number in a regex group and the unit (K, M or G) in the next group to bytes. */
        private static OptionalLong size(Matcher matcher, int group) {
            long number = Long.parseLong(matcher.group(group));
            return OptionalLong.of(
                    switch (matcher.group(group + 1)) {
                        case "K" -> number << 10;
                        case "M" -> number << 20;
                        default -> number << 30;
                    });
        }

        GcLog build() {
            if (serialCommitted > 0) {
                fallBackToExitSizes(OptionalLong.of(serialUsed), OptionalLong.of(serialCommitted));
            }
            return new GcLog(List.copyOf(pauses), Map.copyOf(byCause), List.copyOf(safepoints), used, committed, max);
        }
    }
}
