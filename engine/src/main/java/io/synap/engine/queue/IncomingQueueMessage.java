package io.synap.engine.queue;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SizeClasses;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;

/** A message in a PUBLISH operation. Confined to its shard's lock; reused. */
final class IncomingQueueMessage {
    private int flags;
    private int priority;
    private long ttlMillis;
    long delayMillis;
    int maxDeliveries;
    long dedupId;
    int dedupIdLength;
    long orderingKey;
    int orderingKeyLength;
    long headers;
    int headersLength;
    long payload;
    int payloadLength;
    final QueueMessageExtensionFields extension = new QueueMessageExtensionFields();
    private int extensionFlags;
    private long delayMillisMax;

    /** Reads the next message of an operation. */
    void read(OperationBodyReader body) {
        flags = body.getByte();
        priority = has(QueueOperationCodec.HAS_PRIORITY) ? body.getByte() : 0;
        delayMillis = has(QueueOperationCodec.HAS_DELAY) ? body.getLong() : 0;
        ttlMillis = has(QueueOperationCodec.HAS_TTL) ? body.getLong() : 0;
        maxDeliveries = has(QueueOperationCodec.HAS_MAX_DELIVERIES) ? body.getInt() : 0;
        dedupId = has(QueueOperationCodec.HAS_DEDUP_ID) ? body.nextBytesAddress() : 0;
        dedupIdLength = dedupId == 0 ? 0 : body.lastBytesLength();
        orderingKey = has(QueueOperationCodec.HAS_ORDERING_KEY) ? body.nextBytesAddress() : 0;
        orderingKeyLength = orderingKey == 0 ? 0 : body.lastBytesLength();
        headers = has(QueueOperationCodec.HAS_HEADERS) ? body.nextBytesAddress() : 0;
        headersLength = headers == 0 ? 0 : body.lastBytesLength();
        readExtension(body);
        payload = body.nextBytesAddress();
        payloadLength = body.lastBytesLength();
    }

    private void readExtension(OperationBodyReader body) {
        if (extensionFlags != 0) {
            extension.clear();
        }
        extensionFlags = QueueMessageExtension.readFlags(body);
        if (extensionFlags == 0) {
            return;
        }
        if (hasExtended(QueueMessageExtension.HAS_KEY)) {
            extension.readKey(body);
        }
        if (hasExtended(QueueMessageExtension.HAS_FAIRNESS_KEY)) {
            extension.readFairnessKey(body);
        }
        if (hasExtended(QueueMessageExtension.HAS_ORIGIN)) {
            extension.readOrigin(body);
        }
        delayMillisMax = hasExtended(QueueMessageExtension.HAS_DELAY_MAX) ? body.getLong() : 0;
        extension.isTrusted = hasExtended(QueueMessageExtension.TRUSTED);
    }

    private boolean hasExtended(int flag) {
        return (extensionFlags & flag) != 0;
    }

    /** Whether it replaces the waiting message of its key. */
    boolean replaces() {
        return hasExtended(QueueMessageExtension.REPLACES);
    }

    int extensionBytes() {
        return extensionFlags == 0 ? 0 : extension.bytes();
    }

    /** The earliest delivery time; 0 if there is no delay left. */
    long notBefore(long now) {
        long due = now + delayMillis;
        if (hasExtended(QueueMessageExtension.HAS_DELAY_MAX)) {
            long seriesStart = extension.seriesStartMillis != 0 ? extension.seriesStartMillis : now;
            due = seriesStart + Math.min(due - seriesStart, delayMillisMax);
        }
        return due <= now ? 0 : due;
    }

    /** Whether the queue drops messages by {@link QueueOperationCodec#DROPS_BY_ID}. */
    boolean dropsById() {
        return has(QueueOperationCodec.DROPS_BY_ID);
    }

    private boolean has(int flag) {
        return (flags & flag) != 0;
    }

    int priority(Queue queue) {
        return has(QueueOperationCodec.HAS_PRIORITY) ? priority : (int) queue.setting(QueueSetting.DEFAULT_PRIORITY);
    }

    /** Returns the message's TTL, or the queue's default; 0 means no expiry. */
    long ttlMillis(Queue queue) {
        return has(QueueOperationCodec.HAS_TTL) ? ttlMillis : queue.setting(QueueSetting.MESSAGE_TTL_MILLIS);
    }

    /** Replaces both the message's TTL and the queue's default; 0 means no expiry. */
    void overrideTtl(long millis) {
        flags |= QueueOperationCodec.HAS_TTL;
        ttlMillis = millis;
    }

    boolean isLarge() {
        return payloadLength > QueueMessageBlock.INLINE_PAYLOAD_BYTES_MAX;
    }

    /** Whether its block will be {@linkplain PackedMessageChunk#isPackable packable}. */
    boolean isPackable(Queue queue) {
        return delayMillis == 0
                && orderingKeyLength == 0
                && extension.fairnessKeyLength == 0
                && maxDeliveries <= PackedMessageChunk.MAX_DELIVERIES_MAX
                && !isLarge()
                && blockBytes(queue) <= PackedMessageChunk.MESSAGE_BYTES_MAX;
    }

    /** Returns the size of the block that will store the message. */
    int blockBytes(Queue queue) {
        return QueueMessageBlock.HEADER_BYTES
                + (ttlMillis(queue) > 0 ? 8 : 0)
                + (orderingKeyLength > 0 ? 2 + orderingKeyLength : 0)
                + (headersLength > 0 ? 4 + headersLength : 0)
                + extensionBytes()
                + (isLarge() ? 8 : payloadLength);
    }

    /** Returns the logical size that the stored message will have, see {@link QueueMessageBlock#bytes}. */
    long bytes(Queue queue) {
        return SizeClasses.blockBytes(blockBytes(queue)) + (isLarge() ? LargeValueAllocator.bytes(payloadLength) : 0);
    }
}
