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
        private @Nullable Map<String, String> mergedDetails;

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
        Map<String, String> merged = window.mergedDetails;
        if (merged == null) {
            window.mergedDetails = details;
        } else {
            details.forEach((name, value) -> merged.merge(name, value, (first, next) -> merge(name, first, next)));
        }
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
        for (Iterator<Map.Entry<AuditEvent.Source, Window>> entries =
                        windows.entrySet().iterator();
                entries.hasNext(); ) {
            Map.Entry<AuditEvent.Source, Window> entry = entries.next();
            AuditEvent.Source source = entry.getKey();
            Window window = entry.getValue();
            if (nowNanos - window.sinceNanos >= windowNanos) {
                entries.remove();
            } else if (!takesAll) {
                break;
            }
            if (window.mergedDetails != null) {
                merged.add(AuditEvent.of(source.type(), source.user(), source.address(), window.mergedDetails));
                window.mergedDetails = null;
            }
        }
        return merged;
    }

    synchronized boolean isEmpty() {
        return windows.isEmpty();
    }
}
