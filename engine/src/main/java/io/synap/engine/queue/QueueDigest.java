package io.synap.engine.queue;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardDigestRange;

/** Calculates digests of queues, which include only the state. Stateless. */
final class QueueDigest {
    private QueueDigest() {}

    static long of(Queue queue, long state, ShardDigestRange sample) {
        long digest = KeyHash.mix(state, queue.name());
        digest = KeyHash.mix(digest, queue.number);
        digest = KeyHash.mix(digest, queue.nextId);
        digest = KeyHash.mix(digest, queue.nextLetter);
        digest = KeyHash.mix(digest, queue.nextDedup);
        digest = KeyHash.mix(digest, queue.deliveryCounter);
        digest = KeyHash.mix(digest, queue.requeuedToTail);
        for (long setting : queue.settings) {
            digest = KeyHash.mix(digest, setting);
        }
        for (long counter : queue.counters) {
            digest = KeyHash.mix(digest, counter);
        }
        digest = queue.redrives.digest(digest);
        QueueBacklog backlog = queue.backlog;
        for (long id = sample.next(0, backlog::ceiling); id >= 0; id = sample.next(id + 1, backlog::ceiling)) {
            digest = ofMessage(queue, backlog.get(id), digest, sample);
        }
        DeadLetterStore letters = queue.letters;
        for (long id = sample.next(0, letters::ceiling); id >= 0; id = sample.next(id + 1, letters::ceiling)) {
            digest = ofMessage(queue, letters.get(id), digest, sample);
        }
        return queue.dedup.digest(digest, sample);
    }

    private static long ofMessage(Queue queue, long message, long state, ShardDigestRange sample) {
        long digest = KeyHash.mix(state, RawMemory.getLong(message));
        digest = KeyHash.mix(digest, RawMemory.getLong(message + 8));
        digest = KeyHash.mix(digest, RawMemory.getLong(message + 16));
        digest = KeyHash.mix(digest, RawMemory.getInt(message + 24) & ~(QueueMessageBlock.RETURNED << 24));
        if (QueueMessageBlock.state(message) != QueueMessageState.READY) {
            digest = KeyHash.mix(digest, QueueMessageBlock.first(message));
        } else if (QueueMessageBlock.has(message, QueueMessageBlock.BEHIND)) {
            digest = KeyHash.mix(
                    KeyHash.mix(digest, QueueMessageBlock.first(message)), QueueMessageBlock.second(message));
        }
        if (QueueMessageBlock.state(message) == QueueMessageState.LEASED) {
            digest = KeyHash.mix(digest, queue.consumerOf(message));
        }
        long sections = message + QueueMessageBlock.HEADER_BYTES;
        long payload = QueueMessageBlock.payload(message);
        digest = KeyHash.mix(digest, KeyHash.hash(sections, (int) (payload - sections), 0));
        return QueueMessageBlock.isLarge(message)
                ? LargeValueAllocator.digest(QueueMessageBlock.pieces(message), digest, sample)
                : KeyHash.mix(digest, KeyHash.hash(payload, QueueMessageBlock.payloadLength(message), 0));
    }
}
