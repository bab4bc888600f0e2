package io.synap.replication.log;

/**
 * A listener for the synced or the committed position of a log. It is called on the thread that advanced the position,
 * and must not block.
 */
@FunctionalInterface
public interface LogPositionListener {
    /** Called when the position has advanced. */
    void reached(long position);
}
