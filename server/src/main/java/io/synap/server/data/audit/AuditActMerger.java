package io.synap.server.data.audit;

import io.synap.server.core.security.AuditLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the rate of acts in the audit log without dropping any. Thread-safe.
 *
 * <p>In a time window, the first few acts of one type, user and address are separate events. The others become one event,
 * which has their count, their earliest times and their first distinct arguments.
 */
final class AuditActMerger {
    static final int SEPARATE_ACTS_MAX = 10;
    private static final int SOURCES_MAX = 1_024;
    private static final int JOINED_CHARS_MAX = 256;
    private static final String SEPARATOR = ", ";
    private static final String OMITTED = SEPARATOR + "…";

    private static final class Window {
        private final long sinceNanos;
        private int separateActs;
        private @Nullable AuditEvent merged;

        Window(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    private final long windowNanos;

    /** The windows in the order of their start. */
    private final Map<AuditEvent.Source, Window> windows = new LinkedHashMap<>();

    AuditActMerger(long windowNanos) {
        this.windowNanos = windowNanos;
    }

    /** Offers an act to the queue, and merges it if its source is too frequent or the queue refuses it. */
    synchronized void add(AuditEvent act, long nowNanos, Predicate<AuditEvent> queue) {
        // The catalogue bounds the types, so further clients share one window for each type.
        AuditEvent.Source source = windows.size() < SOURCES_MAX || windows.containsKey(act.source())
                ? act.source()
                : new AuditEvent.Source(act.type(), "", "");
        Window window = windows.computeIfAbsent(source, _ -> new Window(nowNanos));
        if (window.separateActs < SEPARATE_ACTS_MAX && queue.test(act)) {
            window.separateActs++;
            return;
        }
        Map<String, String> details = new HashMap<>(act.details());
        details.putIfAbsent(AuditEvent.COUNT, "1");
        AuditEvent earlier =
                window.merged == null ? new AuditEvent(act.type(), act.user(), act.address(), Map.of()) : window.merged;
        earlier.details().forEach((name, first) -> details.merge(name, first, (next, _) -> merge(name, first, next)));
        window.merged = new AuditEvent(
                act.type(),
                earlier.user().equals(act.user()) ? act.user() : "",
                earlier.address().equals(act.address()) ? act.address() : "",
                Map.copyOf(details));
    }

    private static String merge(String name, String first, String next) {
        return switch (name) {
            case AuditEvent.COUNT, AuditLog.KEYS -> Long.toString(Long.parseLong(first) + Long.parseLong(next));
            case AuditLog.TIME_MS, AuditLog.RESTORE_UNTIL_MS ->
                Long.parseLong(first) <= Long.parseLong(next) ? first : next;
            default -> {
                if (first.endsWith(OMITTED) || (SEPARATOR + first + SEPARATOR).contains(SEPARATOR + next + SEPARATOR)) {
                    yield first;
                }
                yield first + (first.length() + next.length() < JOINED_CHARS_MAX ? SEPARATOR + next : OMITTED);
            }
        };
    }

    /** Removes and returns the merged events whose window has ended, or all merged events. */
    synchronized List<AuditEvent> takeMerged(long nowNanos, boolean takesAll) {
        List<AuditEvent> merged = new ArrayList<>();
        for (Iterator<Window> oldestFirst = windows.values().iterator(); oldestFirst.hasNext(); ) {
            Window window = oldestFirst.next();
            if (nowNanos - window.sinceNanos >= windowNanos) {
                oldestFirst.remove();
            } else if (!takesAll) {
                break;
            }
            if (window.merged != null) {
                merged.add(window.merged);
                window.merged = null;
            }
        }
        return merged;
    }

    synchronized boolean isEmpty() {
        return windows.isEmpty();
    }
}
