package io.synap.client.transport;

import io.synap.client.wire.Frames;

/** A server command and its retry policy after a lost response. Immutable. */
public final class Command {
    /** The retry policy if the connection is lost after the command was sent. */
    public enum Retry {
        /** The command is retried, because it is read-only or idempotent. */
        FREELY,
        /** The command is retried with its session sequence number, so that the server deduplicates it. */
        IN_SESSION,
        /** The command is not retried, and fails with CONNECTION_LOST. */
        NEVER
    }

    private final String name;
    private final byte[] encoded;
    private final Retry retry;
    private final boolean ordered;
    private final boolean fenced;
    private final boolean ownWaitLimit;

    private Command(String name, Retry retry, boolean ordered) {
        this(name, retry, ordered, /* fenced= */ false, /* ownWaitLimit= */ false);
    }

    private Command(String name, Retry retry, boolean ordered, boolean fenced, boolean ownWaitLimit) {
        this.name = name;
        this.encoded = Frames.command(name);
        this.retry = retry;
        this.ordered = ordered;
        this.fenced = fenced;
        this.ownWaitLimit = ownWaitLimit;
    }

    /** Creates a command that is read-only, or safe to retry even after later writes. */
    public static Command repeatable(String name) {
        return new Command(name, Retry.FREELY, /* ordered= */ false);
    }

    /** Creates a write that is idempotent as long as no later write executes between its attempts. */
    public static Command idempotent(String name) {
        return new Command(name, Retry.FREELY, /* ordered= */ true, /* fenced= */ true, /* ownWaitLimit= */ false);
    }

    /**
     * Creates an idempotent write that only renews a timeout, such as a consumer group heartbeat. It may be retried
     * even after later writes.
     */
    public static Command renewal(String name) {
        return new Command(name, Retry.FREELY, /* ordered= */ false, /* fenced= */ true, /* ownWaitLimit= */ false);
    }

    /** A command that changes data and that the server executes once within a session. */
    public static Command inSession(String name) {
        return new Command(name, Retry.IN_SESSION, /* ordered= */ true);
    }

    /** A command that changes data and is never retried. */
    public static Command once(String name) {
        return new Command(name, Retry.NEVER, /* ordered= */ true);
    }

    /** Returns a copy whose long polls the transport does not limit, because their sender does. */
    public Command withOwnWaitLimit() {
        return new Command(name, retry, ordered, fenced, /* ownWaitLimit= */ true);
    }

    boolean hasOwnWaitLimit() {
        return ownWaitLimit;
    }

    /** Returns the command name, such as "kv.set". */
    public String name() {
        return name;
    }

    public Retry retry() {
        return retry;
    }

    /** Whether a retry must not be reordered after later writes on the connection. */
    public boolean isOrdered() {
        return ordered;
    }

    /**
     * Whether all attempts share a retry ID, so that the server can reject a stale attempt that arrives after a later
     * one.
     */
    public boolean isFenced() {
        return fenced;
    }

    /** The encoded name. The array must not be modified. */
    public byte[] encoded() {
        return encoded;
    }

    @Override
    public String toString() {
        return name;
    }
}
