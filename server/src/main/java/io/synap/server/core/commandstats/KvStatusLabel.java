package io.synap.server.core.commandstats;

import java.util.Locale;

/** The values of the label {@code status}. */
public enum KvStatusLabel {
    SUCCESS,
    /** The operation succeeded, but the key did not exist. */
    MISS,
    ERROR;

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
