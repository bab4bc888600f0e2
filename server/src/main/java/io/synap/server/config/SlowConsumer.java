package io.synap.server.config;

import java.util.Locale;

/** The policy for a slow subscriber. */
public enum SlowConsumer {
    /** It is disconnected. */
    DISCONNECT,
    /** Its oldest messages are dropped, and it receives a message about the gap. */
    DROP_OLDEST;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
