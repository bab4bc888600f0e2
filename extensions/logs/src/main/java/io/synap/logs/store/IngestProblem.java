package io.synap.logs.store;

import java.util.Locale;

/** A line's ingest error type. Each source counts them, and so do the metrics. */
public enum IngestProblem {
    /** The line breaks off, or the names of its labels exceed their limit. */
    CUT,
    /** The line was malformed. The sender is notified if the protocol allows it. */
    REJECTED,
    /** The line was dropped because its sender was too fast and does not support backpressure. */
    DROPPED,
    /** No format matched. The line is stored intact. */
    UNPARSED,
    /** The timestamp is far from the receive time. The line is stored with that timestamp. */
    WRONG_TIME,
    /** Parsing or mining failed. The line is stored intact, without a pattern. */
    FAILED,
    /** The order of day, month and year is a guess. */
    AMBIGUOUS_DATE,
    /** The written time contradicts the neighbouring entries. */
    OUT_OF_ORDER,
    /** The line repeats one that is stored, and was skipped. */
    DUPLICATE,
    /** The line has U+FFFD or NUL, so its encoding may be wrong. It is stored. */
    INVALID_TEXT;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** The lower-case name used in storage and output. */
    public String text() {
        return text;
    }
}
