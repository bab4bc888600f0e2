package io.synap.server.core.metrics;

import java.util.Locale;

/** The values of the label {@code status}. */
public enum KvStatusLabel {
    SUCCESS,
    /** It succeeded, and the key did not exist. */
    MISS,
    ERROR;

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
