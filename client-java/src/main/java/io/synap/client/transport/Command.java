package io.synap.client.transport;

import io.synap.client.wire.Frames;

/** A command of the server, and whether it may be sent again if its answer was lost. Immutable. */
public final class Command {
    /** The retry policy if the connection is lost after the command was sent. */
    public enum Retry {
        /** It is sent again, because it only reads or has the same effect twice. */
        FREELY,
        /** It is sent again with its number in the session, so that the server executes it once. */
        IN_SESSION,
        /** It fails with CONNECTION_LOST. */
        NEVER
    }

    private final String name;
    private final byte[] encoded;
    private final Retry retry;
    private final boolean ordered;
    private final boolean fenced;

    private Command(String name, Retry retry, boolean ordered) {
        this(name, retry, ordered, false);
    }

    private Command(String name, Retry retry, boolean ordered, boolean fenced) {
        this.name = name;
        this.encoded = Frames.command(name);
        this.retry = retry;
        this.ordered = ordered;
        this.fenced = fenced;
    }

    /** A command that only reads, or whose repeat is harmless also after later writes. */
    public static Command repeatable(String name) {
        return new Command(name, Retry.FREELY, false);
    }

    /** A write that has the same effect twice, unless a later write lies between the attempts. */
    public static Command idempotent(String name) {
        return new Command(name, Retry.FREELY, true, true);
    }

    /** An idempotent write whose effect expires, so that it may be repeated after later writes. */
    public static Command renewal(String name) {
        return new Command(name, Retry.FREELY, false, true);
    }

    /** A command that changes data and that the server executes once within a session. */
    public static Command inSession(String name) {
        return new Command(name, Retry.IN_SESSION, true);
    }

    /** A command that changes data and is never retried. */
    public static Command once(String name) {
        return new Command(name, Retry.NEVER, true);
    }

    /** For example "kv.set". */
    public String name() {
        return name;
    }

    public Retry retry() {
        return retry;
    }

    /** Whether a repeat must not follow later writes of the connection. */
    public boolean isOrdered() {
        return ordered;
    }

    /** Whether its attempts share a retry ID, so that the server refuses one that arrives after a later one. */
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
