package io.synap.extension.storage;

/** Whether rooms can keep their history on disk, and how large that disk is. Thread-safe. */
public interface ExtensionHistory {
    /** False without persistence, and while a member of the cluster is too old. It can become true, but never false again. */
    boolean isAvailable();

    /** The total size of the data folder's disk; 0 without persistence. */
    long diskBytes();
}
