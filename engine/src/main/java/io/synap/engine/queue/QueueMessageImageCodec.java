package io.synap.engine.queue;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.PagedIndex;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/**
 * Writes and reads queue messages as items of a shard image (a snapshot). An item is the message's block, with a large
 * payload inlined in place of its 8-byte address. Confined to its shard's lock.
 */
final class QueueMessageImageCodec implements PagedIndex.BlockOwner {
    final byte[] queueName;
    private final QueueMemory memory;

    QueueMessageImageCodec(byte[] queueName, QueueMemory memory) {
        this.queueName = queueName;
        this.memory = memory;
    }

    @Override
    public long imageBytes(long message) {
        return itemBytes(QueueMessageBlock.length(message));
    }

    /** The size of the item for a block of this length. */
    long itemBytes(int blockLength) {
        return ShardImageBuffer.itemBytes(0, queueName.length, blockLength);
    }

    @Override
    public long pageBytes() {
        return 0;
    }

    @Override
    public void write(PagedIndex.Page page, ShardImageBuffer target) {
        for (int slot = 0; slot < PagedIndex.PAGE_SLOTS; slot++) {
            long message = page.block(slot);
            if (message != 0) {
                write(message, target);
            }
        }
    }

    /** Writes a packed message, whose item is the same as that of its block. */
    void writePacked(ReadyMessages ready, long id, ShardImageBuffer target) {
        long copy = beginItem(id, target);
        ready.copyPacked(id, copy);
        target.end(copy + QueueMessageBlock.length(copy));
    }

    /** Returns the address for the block. */
    private long beginItem(long id, ShardImageBuffer target) {
        long at = target.begin(
                id,
                OperationType.QUEUE_MESSAGE_IMAGE,
                /* flags= */ 0,
                queueName.length,
                /* valueLength= */ 0,
                /* deadline= */ 0,
                /* argument= */ 0);
        RawMemory.copy(queueName, 0, at, queueName.length);
        return at + queueName.length;
    }

    void write(long message, ShardImageBuffer target) {
        boolean large = QueueMessageBlock.isLarge(message);
        int length = QueueMessageBlock.length(message) - (large ? 8 : 0);
        long copy = beginItem(QueueMessageBlock.id(message), target);
        RawMemory.copy(message, copy, length);
        if (QueueMessageBlock.state(message) == QueueMessageState.READY
                && !QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)) {
            // The state words of a READY message are list pointers. They are only valid in this process, and are
            // rebuilt on restore. The item has the time at which the message became ready instead, or 0 for the time
            // of its publication. Earlier versions write 0, and ignore the word.
            long readyMillis = QueueMessageBlock.readyMillis(message);
            QueueMessageBlock.setFlag(copy, QueueMessageBlock.OUT_OF_ORDER, /* on= */ false);
            QueueMessageBlock.setFirstStateWord(
                    copy, readyMillis == QueueMessageBlock.publishedMillis(message) ? 0 : readyMillis);
            QueueMessageBlock.setSecondStateWord(copy, 0);
        }
        if (large) {
            target.endWithLarge(copy + length, memory.largePayloads, QueueMessageBlock.largePayload(message));
        } else {
            target.end(copy + length);
        }
    }

    /** Checks an item, and returns the address of the message in it. */
    static long checkedMessage(long item) {
        long source = EncodedOperation.valueAddress(item);
        int length = EncodedOperation.valueLength(item);
        int head = headLength(source, length);
        int payloadLength = QueueMessageBlock.payloadLength(source);
        check(payloadLength == length - head);
        check(QueueMessageBlock.isLarge(source) == payloadLength > QueueMessageBlock.INLINE_PAYLOAD_BYTES_MAX);
        return source;
    }

    /** Creates a block from the result of {@link #checkedMessage}. */
    static long restore(QueueMemory memory, long source) {
        int head = (int) (QueueMessageBlock.payload(source) - source);
        int payloadLength = QueueMessageBlock.payloadLength(source);
        boolean large = QueueMessageBlock.isLarge(source);
        long message = memory.messages.allocate(head + (large ? 8 : payloadLength));
        RawMemory.copy(source, message, head);
        if (large) {
            RawMemory.putLong(
                    message + head,
                    QueueMessageBlockFactory.allocateLargePayload(memory, source + head, payloadLength));
        } else {
            RawMemory.copy(source + head, message + head, payloadLength);
        }
        return message;
    }

    /** The length of everything before the payload; it reads nothing after the given length. */
    private static int headLength(long source, int length) {
        check(length >= QueueMessageBlock.HEADER_BYTES);
        check(QueueMessageBlock.stateCode(source) < QueueMessageState.COUNT);
        check(QueueMessageBlock.priority(source) < ReadyMessages.PRIORITIES);
        OperationBodyReader body = new OperationBodyReader()
                .wrap(source + QueueMessageBlock.HEADER_BYTES, length - QueueMessageBlock.HEADER_BYTES);
        if (QueueMessageBlock.hasFlag(source, QueueMessageBlock.HAS_TTL)) {
            var _ = body.getLong();
        }
        if (QueueMessageBlock.hasFlag(source, QueueMessageBlock.HAS_ORDERING_KEY)) {
            var _ = body.nextShortBytesAddress();
        }
        if (QueueMessageBlock.hasFlag(source, QueueMessageBlock.HAS_HEADERS)) {
            var _ = body.nextBytesAddress();
        }
        if (QueueMessageBlock.hasFlag(source, QueueMessageBlock.HAS_EXTENSION)) {
            int sectionBytes = body.getByte() | body.getByte() << Byte.SIZE;
            check(sectionBytes > QueueMessageExtensionSection.HEADER_BYTES);
            body.skip(sectionBytes - Short.BYTES);
        }
        int head = (int) (body.position() - source);
        if (QueueMessageBlock.hasFlag(source, QueueMessageBlock.HAS_HISTORY)) {
            check(length - head >= DeliveryHistory.HEADER_BYTES);
            head += DeliveryHistory.bytes(source + head);
        }
        check(length >= head);
        return head;
    }

    private static void check(boolean condition) {
        if (!condition) {
            throw new IllegalStateException("a message of an image is malformed");
        }
    }
}
