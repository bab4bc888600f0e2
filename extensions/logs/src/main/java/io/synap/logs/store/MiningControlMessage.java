package io.synap.logs.store;

import java.util.Locale;

/** An event in the input of a project that tells the worker to do something, in order with the lines. */
public enum MiningControlMessage {
    /** Its data is for {@code LogPatternRegistry.edit}. */
    EDIT,
    /** Mines the retained records again. It has no data. */
    REMINE,
    /** Removes the state of the source whose id is the data. Its records stay until the retention removes them. */
    FORGET_SOURCE,
    /** The same, and removes its records. */
    PURGE_SOURCE;

    /** The type of the event. */
    public String type() {
        return name().toLowerCase(Locale.ROOT);
    }
}
