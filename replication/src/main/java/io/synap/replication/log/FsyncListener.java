package io.synap.replication.log;

/** A listener for the synced position of a log. It is called on the thread that synced, and must not block. */
@FunctionalInterface
public interface FsyncListener {
    /** Called when everything before this log position is durable. */
    void synced(long position);
}
