package io.synap.server.core.dispatch;

/**
 * Per-command limits, on every transport. Thread-safe, immutable.
 *
 * @param logCapacityTimeoutMillis how long a write waits for log capacity before it fails with OVERLOADED
 * @param waitMillisMax how long a command may wait for a message or an event
 * @param batchMax keys, messages or events in one command
 * @param listMax elements in one page of a list
 * @param replyBytesMax size of a reply that is buffered before it is sent; values over 16 KiB are streamed instead
 */
public record CommandLimits(
        long logCapacityTimeoutMillis, long waitMillisMax, int batchMax, int listMax, int replyBytesMax) {
    public static final CommandLimits DEFAULTS = new CommandLimits(
            /* logCapacityTimeoutMillis= */ 10_000,
            /* waitMillisMax= */ 300_000,
            /* batchMax= */ 10_000,
            /* listMax= */ 10_000,
            32 * 1024 * 1024);
}
