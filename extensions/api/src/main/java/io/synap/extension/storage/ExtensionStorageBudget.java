package io.synap.extension.storage;

/** The server's budget for the rooms and queues of logs, jobs and monitoring. Thread-safe. */
public interface ExtensionStorageBudget {
    /** For a process that is not the server. The server still refuses what exceeds its budget. */
    ExtensionStorageBudget UNKNOWN = _ -> Long.MAX_VALUE;

    /** By how much the room or queue with this name may grow; not positive if it is full. */
    long freeBytes(String name);
}
