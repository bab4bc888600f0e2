package io.synap.bench.soak;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The counters of a soak test, and its first fault messages of each kind. A step is one iteration of a client's
 * workload, a kill is a deliberate SIGKILL, and a fault is a finding that fails the test. Thread-safe.
 */
final class SoakFindings {
    private static final int MESSAGES_PER_KIND_MAX = 20;

    /** A counter type. */
    enum Kind {
        STEP,
        /** A step that was left out, because its client was too far behind its schedule. */
        SKIPPED,
        /** An acknowledged write that was read back or delivered. */
        VERIFIED,
        /** An acknowledged write whose loss is permitted, for example because it was not fsynced before a kill. */
        EXCUSED,
        /** A step that failed because of a kill. */
        INTERRUPTED,
        /** A step that failed without a kill, on a busy machine. */
        FAILED,
        /** An election without a kill, on a busy machine. */
        ELECTION,
        /** A tick of the schedule that has run. */
        TICK,
        /** A request record that was counted in its one-minute window. */
        REQUEST,
        /** An incident whose alert fired and resolved. */
        INCIDENT,
        CLIENT_KILL,
        SERVER_KILL,
        LOST,
        /** Anything else that must not happen, such as a failed request while all servers run. */
        ERROR,
        DRIFT,
        /** A workload whose steps lag far behind their schedule. */
        LATE,
        /** A fatal error that aborts the run. */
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

    /** Counts and prints an event that does not fail the run. */
    synchronized void note(Kind kind, String text) {
        add(kind);
        if (count(kind) <= MESSAGES_PER_KIND_MAX) {
            progress.accept("note: " + text);
        }
    }

    synchronized void fault(Kind kind, String text) {
        add(kind);
        if (count(kind) <= MESSAGES_PER_KIND_MAX) {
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
