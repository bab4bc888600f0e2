package io.synap.protocol.command;

import java.util.Locale;

/** A command flag, as Redis' COMMAND reports it. */
public enum RedisCommandFlag {
    WRITE,
    READONLY,
    /** Refused when memory is full. */
    DENYOOM,
    ADMIN,
    /** A pub/sub command. */
    PUBSUB,
    FAST,
    NOSCRIPT,
    LOADING,
    STALE,
    NO_AUTH,
    BLOCKING;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** Returns the name in the reply to COMMAND. */
    public String text() {
        return text;
    }
}
