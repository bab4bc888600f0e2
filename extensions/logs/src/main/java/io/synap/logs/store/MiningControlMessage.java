package io.synap.logs.store;

import java.util.Locale;

/** A command for the worker, sent through a project's input room so that it is ordered with the lines. */
public enum MiningControlMessage {
    /** Edits patterns. The payload is passed to {@code LogPatternRegistry.edit}. */
    EDIT,
    /** Mines the retained records again. The data is empty, or {@link #RESET_COUNTS}. */
    REMINE,
    /** Removes the state of the source whose id is the data. Its records stay until the retention removes them. */
    FORGET_SOURCE,
    /** Like {@link #FORGET_SOURCE}, but also removes the source's records, and re-mines the others. */
    PURGE_SOURCE;

    /** Makes {@link #REMINE} discard the counts of expired records. */
    public static final String RESET_COUNTS = "reset_counts";

    /** The type of the event. */
    public String type() {
        return name().toLowerCase(Locale.ROOT);
    }
}
