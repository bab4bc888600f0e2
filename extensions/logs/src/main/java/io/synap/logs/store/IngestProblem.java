package io.synap.logs.store;

import java.util.Locale;

/** A line's ingest error type. Each source counts them, and so do the metrics. */
public enum IngestProblem {
    /** The line or its attributes were too long, and the rest is lost. */
    CUT,
    /** The protocol could not read it, and has told the sender if it can. */
    REJECTED,
    /** It was lost because it came too fast from a sender that cannot be slowed down. */
    DROPPED,
    /** No format fits. It is kept whole. */
    UNPARSED,
    /** Its time is far from the time when it was received. It is kept with that time. */
    WRONG_TIME,
    /** Parsing or mining has failed. It is kept whole, without a pattern. */
    FAILED;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** As it is stored and shown. */
    public String text() {
        return text;
    }
}
