package io.synap.client.logs;

/** An item of a live tail. Immutable. */
public sealed interface TailItem {
    /**
     * A log record.
     *
     * @param cursor pass it to {@link LogFilter#after} to resume after this record
     */
    record Logged(LogRecord record, String cursor) implements TailItem {}

    /** Records are missing here, because they were removed before the tail had read them. */
    record Gap() implements TailItem {}
}
