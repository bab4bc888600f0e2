package io.synap.replication.log;

/** Receives the operations of a log in order. */
@FunctionalInterface
public interface WalRecordVisitor {
    /**
     * Visits an encoded operation. Its address is valid only during the call.
     *
     * @throws IllegalStateException if the operation does not match the state
     */
    void operation(int shard, long sequence, long time, long operation);
}
