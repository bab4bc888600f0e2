package io.synap.server.config;

import java.util.Locale;

/** The policy for a slow subscriber. */
public enum SlowConsumer {
    /** The subscriber is disconnected. */
    DISCONNECT,
    /** The subscriber's oldest messages are dropped, and it is notified of the gap. */
    DROP_OLDEST;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
