package io.synap.server.simulation.workload;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One invocation of a command with all its attempts, as its client has observed it. Confined to simulated threads. */
final class Request {
    static final long NEVER = Long.MAX_VALUE;

    /** The outcome, as far as the client knows it. */
    enum Outcome {
        PENDING,
        SUCCEEDED,
        /** The request must never take effect. */
        FAILED,
        /** The request takes effect at most once, before {@link Request#end}. */
        UNKNOWN
    }

    final String client;
    final Command command;
    final long begin;

    /** The time after which the request cannot take effect. */
    long end = NEVER;

    Outcome outcome = Outcome.PENDING;

    @Nullable
    Object value;

    /** The error of the latest attempt. */
    String error = "";

    /** The request of the same pipeline that must have been executed before this one. */
    @Nullable
    Request predecessor;

    /** A later write after which this request, whose outcome is unknown, must not take effect. */
    @Nullable
    Request fencedBy;

    /** The number in the client's idempotency session; it also serves as request ID and retry ID. */
    long number;

    int attempts;

    /** The number of attempts that may have been executed. */
    int unresolvedAttempts;

    /** The address of the member that received the latest attempt. */
    String member = "";

    /** When that member gave up the only unresolved attempt, with LEADER_LOST or by closing the connection. */
    long abandonedAt = NEVER;

    Request(String client, Command command, long begin) {
        this.client = client;
        this.command = command;
        this.begin = begin;
    }

    void succeed(@Nullable Object result, long now) {
        outcome = Outcome.SUCCEEDED;
        value = result;
        end = now;
    }

    void fail(long now) {
        outcome = Outcome.FAILED;
        end = now;
    }

    boolean isPending() {
        return outcome == Outcome.PENDING;
    }

    boolean succeeded() {
        return outcome == Outcome.SUCCEEDED;
    }

    boolean failed() {
        return outcome == Outcome.FAILED;
    }

    static String seconds(long nanos) {
        return nanos == NEVER ? "?" : String.format(Locale.ROOT, "%.6f", nanos / 1e9);
    }

    @Override
    public String toString() {
        return "[" + seconds(begin) + ", " + seconds(end) + "] " + client + " #" + number + " via " + member + ": "
                + command + " -> "
                + (succeeded() ? value : outcome + " " + error) + (attempts > 1 ? " (" + attempts + " attempts)" : "")
                + (predecessor == null ? "" : " (pipelined after #" + predecessor.number + ")")
                + (fencedBy == null ? "" : " (fenced by " + fencedBy.client + " #" + fencedBy.number + ")");
    }
}
