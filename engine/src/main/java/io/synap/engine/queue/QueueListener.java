package io.synap.engine.queue;

/**
 * Is told when keyed messages end, also during a replay and on a replica.
 *
 * <p>It runs under the shard's lock and in the middle of an operation, so it must be fast, and may read only the given
 * block and the queue's name and settings. The calls of a transaction are made at its commit; a rollback makes none.
 */
public interface QueueListener {
    /**
     * A message with a key was completed, cancelled or dead-lettered. The removal of a dead letter is no further end.
     *
     * @param block its outcome or dead letter, which is readable during the call even if the queue does not keep it
     */
    void ended(int shard, Queue queue, long block);

    /** The message that has just {@link #ended} was cancelled while a consumer had it. */
    default void leaseCancelled(int shard, Queue queue, long messageId) {}

    /** The queue was deleted, or a purge has removed messages. These are not reported one by one. */
    default void emptied(int shard, Queue queue) {}
}
