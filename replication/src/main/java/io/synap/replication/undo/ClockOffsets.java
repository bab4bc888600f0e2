package io.synap.replication.undo;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps the state's monotonic time to the wall clock, which here is the clock that clients see. Immutable.
 *
 * <p>Where the mapping is uncertain or ambiguous, a wall time gets the earliest state time that it can mean. A restore
 * may then lack the last writes before that time, but never has the mistake after it.
 *
 * @param periods ascending and never empty; the first one also covers all earlier times
 */
record ClockOffsets(List<Period> periods) {
    static final String NAME = "CLOCK_OFFSETS";

    /** A cluster clock that is slewed adds a period each second. */
    static final int PERIODS_MAX = 1024;

    private static final Logger LOG = LoggerFactory.getLogger(ClockOffsets.class);
    private static final String HEADER = "synap-clock-offsets 1\n";

    /** From this state time on, the wall clock was ahead by this offset. */
    record Period(long fromMillis, long offsetMillis) {}

    ClockOffsets {
        periods = List.copyOf(periods);
        if (periods.isEmpty()) {
            throw new IllegalArgumentException("there is no offset");
        }
    }

    /** Reads the offsets of a data directory. Without an intact file, the offset in {@code CLOCK} applies to all times. */
    static ClockOffsets read(FileStore files, Path directory) {
        Path path = directory.resolve(UndoFolder.NAME).resolve(NAME);
        try {
            if (files.exists(path)) {
                return parse(ChecksummedTextFile.read(files, path));
            }
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.warn("{} is ignored, so a restore misses earlier steps of the wall clock: {}", path, e.getMessage());
        }
        return new ClockOffsets(
                List.of(new Period(0, PersistedClock.read(files, directory).shownAheadMillis())));
    }

    private static ClockOffsets parse(String text) {
        if (!text.startsWith(HEADER)) {
            throw new IllegalArgumentException("unknown format");
        }
        return new ClockOffsets(text.lines()
                .skip(1)
                .map(line -> line.split(" ", -1))
                .map(words -> new Period(Long.parseLong(words[0]), Long.parseLong(words[1])))
                .toList());
    }

    void write(FileStore files, Path folder) throws IOException {
        files.createDirectories(folder);
        String lines = periods.stream()
                .map(period -> period.fromMillis() + " " + period.offsetMillis() + "\n")
                .collect(Collectors.joining("", HEADER, ""));
        ChecksummedTextFile.write(files, folder, NAME, lines);
    }

    /**
     * Adds a reading of the clocks. If the offset has changed, that happened since the previous reading.
     *
     * @param keptFromMillis the earliest state time that must still be mapped
     */
    ClockOffsets withReading(long previousMillis, long nowMillis, long offsetMillis, long keptFromMillis) {
        Period last = periods.getLast();
        if (offsetMillis == last.offsetMillis()) {
            return this;
        }
        // Between the readings the larger offset applies, because it gives the earlier state time.
        long fromMillis = offsetMillis > last.offsetMillis() ? Math.min(previousMillis + 1, nowMillis) : nowMillis;
        List<Period> changed = new ArrayList<>(periods.subList(indexAt(keptFromMillis), periods.size()));
        changed.add(new Period(Math.max(fromMillis, last.fromMillis()), offsetMillis));
        if (changed.size() > PERIODS_MAX) {
            mergeClosest(changed);
        }
        return new ClockOffsets(changed);
    }

    /** Merges two periods where the offset changes least. The first and the last period stay exact. */
    private static void mergeClosest(List<Period> periods) {
        int second = IntStream.range(2, periods.size() - 1)
                .boxed()
                .min(Comparator.comparingLong(
                        i -> change(periods, i - 1) + change(periods, i) + change(periods, i + 1)))
                .orElseThrow();
        Period removed = periods.remove(second);
        Period first = periods.get(second - 1);
        periods.set(second - 1, new Period(first.fromMillis(), Math.max(first.offsetMillis(), removed.offsetMillis())));
    }

    private static long change(List<Period> periods, int index) {
        return Math.abs(
                periods.get(index).offsetMillis() - periods.get(index - 1).offsetMillis());
    }

    long wallMillisAt(long stateMillis) {
        return stateMillis + periods.get(indexAt(stateMillis)).offsetMillis();
    }

    /**
     * Returns the first state time from {@code earliestMillis} on at which the wall clock showed this time. If a step
     * skipped the time, the result is the moment before that step. Otherwise it is before {@code earliestMillis}.
     */
    long stateMillisAt(long wallMillis, long earliestMillis) {
        int first = indexAt(earliestMillis);
        for (int i = first; i < periods.size(); i++) {
            long stateMillis = wallMillis - periods.get(i).offsetMillis();
            if (stateMillis >= earliestMillis && indexAt(stateMillis) == i) {
                return stateMillis;
            }
        }
        for (int i = first + 1; i < periods.size(); i++) {
            long stepMillis = periods.get(i).fromMillis();
            if (wallMillisAt(stepMillis - 1) < wallMillis && wallMillis < wallMillisAt(stepMillis)) {
                return stepMillis - 1;
            }
        }
        return wallMillis - periods.get(first).offsetMillis();
    }

    private int indexAt(long stateMillis) {
        int index = periods.size() - 1;
        while (index > 0 && periods.get(index).fromMillis() > stateMillis) {
            index--;
        }
        return index;
    }
}
