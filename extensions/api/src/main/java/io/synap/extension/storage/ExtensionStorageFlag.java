package io.synap.extension.storage;

/**
 * Controls how the server treats an extension's room (stream) or queue. The extensions' memory budget is divided into
 * shares for project data and for unprocessed input. By default, memory is charged to the project data share.
 */
public enum ExtensionStorageFlag {
    /** If the room exists, the extensions start with the server. */
    ACTIVATES,
    /** The room has a decoded copy on the heap, which is also charged to the budget. */
    COPIED_TO_HEAP,
    /** Memory is charged to the share for unprocessed input. */
    BACKLOG_SHARE,
    /** The room has limits of its own, and is charged to no share. */
    UNCHARGED,
    /** Memory is charged to the worker state portion of the data share. */
    STATE_SHARE,
    /**
     * Appends store the results of already accepted input. They may use a reserve beyond the budget, because rejecting
     * them would keep that input in memory.
     */
    RESULTS,
    /** Like {@link #RESULTS}, but creating the room is admitted too. */
    RESULTS_ON_DEMAND,
    /** The queue can carry out-of-memory alerts, so it may use half of the results reserve, within its share. */
    URGENT_QUEUE,
    /** The queue of a built-in job, consumed by the server. */
    BUILT_IN_QUEUE
}
