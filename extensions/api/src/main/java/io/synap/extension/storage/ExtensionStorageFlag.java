package io.synap.extension.storage;

/** A storage flag of an extension's room or queue. Without a trait it counts in the memory share for project data. */
public enum ExtensionStorageFlag {
    /** If the room exists, the extensions start with the server. */
    ACTIVATES,
    /** It contains secrets, so only administrators may read it. */
    SECRET,
    /** It has a decoded copy on the heap, which the budget also charges. */
    COPIED_TO_HEAP,
    /** It counts in the share for unprocessed input. */
    BACKLOG_SHARE,
    /** It counts in the share for jobs, as do the queues below its name. */
    JOB_SHARE,
    /** It counts in the part of the data share for the state of workers. */
    STATE_SHARE,
    /** Appends store the results of accepted work. They are admitted, because a refusal would keep the input in memory. */
    RESULTS,
    /** As {@link #RESULTS}, but its creation is admitted too. */
    RESULTS_ON_DEMAND,
    /** Its messages can report full memory. They may use half of the reserve for results, within their share. */
    URGENT_QUEUE,
    /** The queue of a built-in job. The server consumes it, and it has a reserve while other jobs fill the share. */
    BUILT_IN_QUEUE
}
