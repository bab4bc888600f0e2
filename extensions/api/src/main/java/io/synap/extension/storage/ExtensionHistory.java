package io.synap.extension.storage;

/** Reports whether rooms can keep their history on disk, and the size of that disk. Thread-safe. */
public interface ExtensionHistory {
    /** Returns false if persistence is off or a cluster member's version is too old. Once true, it stays true. */
    boolean isAvailable();

    /** The total size of the data folder's disk; 0 without persistence. */
    long diskBytes();
}
