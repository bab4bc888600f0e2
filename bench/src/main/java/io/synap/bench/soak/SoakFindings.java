package io.synap.bench.soak;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The counters of a run's clients, and the first fault messages of each kind. Thread-safe. */
final class SoakFindings {
    private static final int TEXTS_MAX = 20;

    /** A counter type. */
    enum Kind {
        STEP,
        /** A step that was left out, because its client was too far behind its schedule. */
        SKIPPED,
        /** An acknowledged write that was found again. */
        VERIFIED,
        /** An acknowledged write that a kill was allowed to lose. */
        EXCUSED,
        /** A step that failed because of a kill. */
        INTERRUPTED,
        /** A step that failed without a kill, on a busy machine. */
        FAILED,
        /** An election without a kill, on a busy machine. */
        ELECTION,
        /** A tick of the schedule that has run. */
        TICK,
        /** A record of a request that the window of its minute has counted. */
        REQUEST,
        /** An incident whose alert has fired and ended. */
        INCIDENT,
        CLIENT_KILL,
        SERVER_KILL,
        LOST,
        /** Anything else that must not happen, such as a failed request while all servers run. */
        ERROR,
        DRIFT,
        /** A family whose steps are far behind their schedule. */
        LATE,
        /** The run cannot go on. */
        END
    }

    private final Map<Kind, Long> counts = new EnumMap<>(Kind.class);
    private final List<String> faults = new ArrayList<>();
    private final Consumer<String> progress;

    SoakFindings(Consumer<String> progress) {
        this.progress = progress;
    }

    void add(Kind kind) {
        add(kind, 1);
    }

    synchronized void add(Kind kind, long count) {
        counts.merge(kind, count, Long::sum);
    }

    /** Counts and prints something that is no fault. */
    synchronized void note(Kind kind, String text) {
        add(kind);
        if (count(kind) <= TEXTS_MAX) {
            progress.accept("note: " + text);
        }
    }

    synchronized void fault(Kind kind, String text) {
        add(kind);
        if (count(kind) <= TEXTS_MAX) {
            faults.add(text);
            progress.accept("FAULT: " + text);
        }
    }

    synchronized long count(Kind kind) {
        return counts.getOrDefault(kind, 0L);
    }

    synchronized List<String> faults() {
        return List.copyOf(faults);
    }
}
