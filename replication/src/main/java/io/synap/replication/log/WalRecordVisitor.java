package io.synap.replication.log;

/** Receives the operations of a log in order. */
@FunctionalInterface
public interface WalRecordVisitor {
    /**
     * An operation in its encoded form, at an address that is valid during the call.
     *
     * @throws IllegalStateException if the operation does not match the state
     */
    void operation(int shard, long sequence, long time, long operation);
}
