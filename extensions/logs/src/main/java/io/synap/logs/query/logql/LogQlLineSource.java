package io.synap.logs.query.logql;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The stored lines that a query runs on. An implementation owns the query's time limit, and checks it between lines. */
public interface LogQlLineSource {
    /** The order of lines by their time. */
    enum Order {
        OLDEST_FIRST,
        NEWEST_FIRST,
        ANY
    }

    /** The outcome of a count. */
    enum CountResult {
        COMPLETE,
        /** The count timed out. */
        PARTIAL,
        /** Nothing was counted: the lines must be read. */
        DECLINED
    }

    /**
     * The lines of the selected streams in a time range.
     *
     * @param fromNanos inclusive; can be negative
     * @param toNanos exclusive
     * @param substrings a case-sensitive hint: the query drops every line that lacks any of them
     */
    record Scan(LogStreamSelector streams, long fromNanos, long toNanos, List<String> substrings) {}

    /** Takes counts in any order. Counts for the same time and labels add up. */
    interface Counter {
        /**
         * @param nanos any time within the step
         * @param bytes the total UTF-8 size of the lines
         */
        void add(long nanos, Map<String, String> stream, Map<String, String> metadata, long lines, long bytes);
    }

    /**
     * Passes lines to the reader until it returns false. The reader's exceptions propagate to the caller.
     *
     * @return false if the read timed out
     */
    boolean read(Scan scan, Order order, Predicate<LabeledLogLine> reader);

    /**
     * Counts lines without reading them, in steps that start at {@code scan.fromNanos()}. The scan has no substrings.
     *
     * @param labels the only names that the query looks at; metadata with other names can be left out
     * @param needsBytes false if the counter ignores the bytes
     */
    default CountResult count(Scan scan, long stepNanos, Set<String> labels, boolean needsBytes, Counter counter) {
        return CountResult.DECLINED;
    }

    /**
     * Reserves heap until the query ends. An implementation may refuse by throwing, and the exception propagates to the
     * caller.
     */
    default void reserve(long bytes) {}
}
