package io.synap.replication.log;

/** Is notified by the thread that synced; it must not block. */
@FunctionalInterface
public interface FsyncListener {
    /** Everything before this log position is durable. */
    void synced(long position);
}
