package io.synap.extension.storage;

/** The server's budget for the rooms and queues of logs and monitoring. Thread-safe. */
public interface ExtensionStorageBudget {
    /** An unlimited budget for use outside the server process. The server still enforces its own budget. */
    ExtensionStorageBudget UNKNOWN = _ -> Long.MAX_VALUE;

    /** Returns the remaining capacity of the named room or queue, which is zero or negative if it is full. */
    long freeBytes(String name);
}
