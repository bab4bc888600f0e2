package io.synap.server.core.commandstats;

import java.util.Locale;

/** The values of the label {@code status} of operations that are counted by name. */
public enum ResourceStatusLabel {
    SUCCESS,
    /** The operation succeeded, but there was nothing to receive or read. */
    EMPTY,
    ERROR;

    private final String label = name().toLowerCase(Locale.ROOT);

    String label() {
        return label;
    }
}
