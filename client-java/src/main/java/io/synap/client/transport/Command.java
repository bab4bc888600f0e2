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

    private Command(String name, Retry retry) {
        this.name = name;
        this.encoded = Frames.command(name);
        this.retry = retry;
    }

    /** A command that only reads or has the same effect twice. */
    public static Command repeatable(String name) {
        return new Command(name, Retry.FREELY);
    }

    /** A command that changes data and that the server executes once within a session. */
    public static Command inSession(String name) {
        return new Command(name, Retry.IN_SESSION);
    }

    /** A command that changes data and is never retried. */
    public static Command once(String name) {
        return new Command(name, Retry.NEVER);
    }

    /** For example "kv.set". */
    public String name() {
        return name;
    }

    public Retry retry() {
        return retry;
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
