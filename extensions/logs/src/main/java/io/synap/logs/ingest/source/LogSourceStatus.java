package io.synap.logs.ingest.source;

import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;

/**
 * A source's status. Immutable.
 *
 * @param state {@code running}, {@code stopped} or {@code failing}
 * @param reason why it fails or what it waits for; empty if all is well
 * @param retries how many attempts have failed in a row
 * @param retryMillis the time of the next attempt; 0 if none is planned
 */
record LogSourceStatus(String state, String reason, int retries, long retryMillis) {
    static final LogSourceStatus RUNNING = running("");
    static final LogSourceStatus STOPPED = stopped("");
    static final LogSourceStatus BACKLOG_FULL =
            running("paused, because the project has more unprocessed lines than logs.backlog_bytes_max"
                    + " or its share of logs.stored_bytes_max allows");

    static LogSourceStatus running(String reason) {
        return new LogSourceStatus("running", reason, 0, 0);
    }

    static LogSourceStatus stopped(String reason) {
        return new LogSourceStatus("stopped", reason, 0, 0);
    }

    static LogSourceStatus failing(String reason, int retries, long retryMillis) {
        return new LogSourceStatus("failing", reason, retries, retryMillis);
    }

    boolean isRunning() {
        return state.equals("running");
    }

    boolean isFailing() {
        return state.equals("failing");
    }

    /** The message of a failure, for a user. */
    static String reasonOf(Throwable failure) {
        return switch (failure) {
            case AccessDeniedException denied -> "the server's user may not read " + denied.getFile();
            case NoSuchFileException missing -> missing.getFile() + " does not exist";
            case UncheckedIOException wrapped -> reasonOf(Objects.requireNonNull(wrapped.getCause()));
            default ->
                Objects.requireNonNullElse(
                        failure.getMessage(), failure.getClass().getSimpleName());
        };
    }
}
