package io.synap.engine.queue;

import io.synap.engine.index.PagedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardDigestRange;

/** Calculates the digest of a queue's replicated state, which is equal on every replica. Stateless. */
final class QueueDigest {
    private QueueDigest() {}

    static long of(Queue queue, long state, ShardDigestRange range) {
        long digest = KeyHash.mix(state, queue.name());
        digest = KeyHash.mix(digest, queue.number);
        digest = KeyHash.mix(digest, queue.nextId);
        digest = KeyHash.mix(digest, queue.nextDeadLetterNumber);
        digest = KeyHash.mix(digest, queue.nextDedupNumber);
        digest = KeyHash.mix(digest, queue.deliveryCounter);
        digest = KeyHash.mix(digest, queue.tailRequeueCount);
        for (long setting : queue.storedSettings()) {
            digest = KeyHash.mix(digest, setting);
        }
        for (long counter : queue.copyOfCounters()) {
            digest = KeyHash.mix(digest, counter);
        }
        for (long word : queue.importProgress.stored()) {
            digest = KeyHash.mix(digest, word);
        }
        digest = queue.redrives.digest(digest);
        if (queue.rateWindow != null) {
            digest = queue.rateWindow.digest(digest);
        }
        QueueBacklog backlog = queue.backlog;
        for (long id = range.firstItemAtOrAfter(0, backlog::ceiling);
                id >= 0;
                id = range.firstItemAtOrAfter(id + 1, backlog::ceiling)) {
            digest = ofMessage(queue, backlog.get(id), digest, range);
        }
        digest = backlog.ready().digest(digest, range);
        digest = ofBlocks(queue, queue.deadLetters.letters, digest, range);
        digest = ofBlocks(queue, queue.stagedResults.blocks, digest, range);
        if (queue.outcomes.nextNumber > 1) {
            digest = ofBlocks(queue, queue.outcomes.blocks, KeyHash.mix(digest, queue.outcomes.nextNumber), range);
        }
        return queue.dedup.digest(digest, range);
    }

    private static long ofBlocks(Queue queue, PagedIndex blocks, long state, ShardDigestRange range) {
        long digest = state;
        for (long number = range.firstItemAtOrAfter(0, blocks::ceiling);
                number >= 0;
                number = range.firstItemAtOrAfter(number + 1, blocks::ceiling)) {
            digest = ofMessage(queue, blocks.get(number), digest, range);
        }
        return digest;
    }

    private static long ofMessage(Queue queue, long message, long state, ShardDigestRange range) {
        // Mix in the first 28 bytes of the QueueMessageBlock header: id, queue, publish time, payload length, delivery
        // counts, state and flags.
        long digest = KeyHash.mix(state, RawMemory.getLong(message));
        digest = KeyHash.mix(digest, RawMemory.getLong(message + 8));
        digest = KeyHash.mix(digest, RawMemory.getLong(message + 16));
        // The flags are the highest byte of this word. OUT_OF_ORDER is left out, because it only says which local index
        // holds the message.
        digest = KeyHash.mix(digest, RawMemory.getInt(message + 24) & ~(QueueMessageBlock.OUT_OF_ORDER << 24));
        // The state words of a READY message are local list pointers and are left out, unless they hold its position
        // after a requeue at the tail. So is the time at which it became ready, which earlier versions do not keep.
        if (QueueMessageBlock.state(message) != QueueMessageState.READY) {
            digest = KeyHash.mix(digest, QueueMessageBlock.firstStateWord(message));
        } else if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)) {
            digest = KeyHash.mix(
                    KeyHash.mix(digest, QueueMessageBlock.firstStateWord(message)),
                    QueueMessageBlock.secondStateWord(message));
        }
        if (QueueMessageBlock.state(message) == QueueMessageState.LEASED) {
            // Use the consumer's name, because its number may differ between replicas.
            digest = KeyHash.mix(digest, queue.consumerOf(message));
        } else if (QueueMessageBlock.state(message) == QueueMessageState.DEAD
                && QueueMessageBlock.secondStateWord(message) != 0) {
            // The word is 0 in a dead letter that is not outdated.
            digest = KeyHash.mix(digest, QueueMessageBlock.secondStateWord(message));
        }
        long sections = message + QueueMessageBlock.HEADER_BYTES;
        long payload = QueueMessageBlock.payload(message);
        digest = KeyHash.mix(digest, KeyHash.hash(sections, (int) (payload - sections), 0));
        return QueueMessageBlock.isLarge(message)
                ? LargeValueAllocator.digest(QueueMessageBlock.largePayload(message), digest, range)
                : KeyHash.mix(digest, KeyHash.hash(payload, QueueMessageBlock.payloadLength(message), 0));
    }
}
