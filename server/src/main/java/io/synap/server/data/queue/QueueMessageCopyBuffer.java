package io.synap.server.data.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Holds copies of queue messages, made under the shard's lock and read after the lock is released. A message is passed
 * as a {@code long}, the off-heap address of its {@link QueueMessageBlock}. Confined to its owner, which calls
 * {@link #clear} and reuses it.
 *
 * <p>The queue delivers messages in the middle of a state change, where nothing may fail, so this class only copies the
 * raw block. A large payload is stored outside the block. It is not copied: the buffer holds a reference to it until
 * {@link #takeLarge} or {@link #clear} is called.
 */
public final class QueueMessageCopyBuffer implements OperationResultSink {
    private static final int PREVIEW_BYTES_MAX = 200;

    /** The capacity that the buffer may keep after {@link #clear}. */
    private static final int RETAINED_BYTES_MAX = 256 * 1024;

    private final QueueService queueService;
    private final NativeBuffer buffer = new NativeBuffer(8 * 1024);
    private long[] offsets = new long[32];
    private @Nullable LargeValueHandle[] largePayloads = new LargeValueHandle[32];
    private @Nullable QueueWaitingReason[] waitingReasons = new QueueWaitingReason[32];
    private int count;
    private long usedBytes;
    private long payloadBytes;

    public QueueMessageCopyBuffer(QueueService queueService) {
        this.queueService = queueService;
    }

    public void clear() {
        for (int i = 0; i < count; i++) {
            LargeValueHandle retained = largePayloads[i];
            if (retained != null) {
                retained.close();
                largePayloads[i] = null;
            }
        }
        count = 0;
        usedBytes = 0;
        payloadBytes = 0;
        buffer.releaseIfLargerThan(RETAINED_BYTES_MAX);
    }

    /** Copies a message; called under the shard's lock. */
    @Override
    public void value(long message) {
        boolean isLarge = QueueMessageBlock.isLarge(message);
        copy(message, isLarge ? 0 : QueueMessageBlock.payloadLength(message));
        largePayloads[count - 1] = isLarge ? queueService.retainLarge(message) : null;
        payloadBytes += QueueMessageBlock.payloadLength(message);
    }

    /**
     * Returns a sink that copies only the start of each payload; see {@link #previewLength}.
     * {@link QueueMessageBlock#payloadLength} still returns the full length.
     */
    public OperationResultSink withPreviews() {
        return message -> {
            // One more byte shows whether the preview ends within a character.
            int length = Math.min(QueueMessageBlock.payloadLength(message), PREVIEW_BYTES_MAX + 1);
            copy(message, 0);
            long base = buffer.ensureCapacity(usedBytes + length, usedBytes);
            QueueMessageBlock.copyPayload(message, 0, length, base + usedBytes);
            usedBytes += length;
        };
    }

    /**
     * Returns a sink that also notes why each message waits; see {@link #waitingReason}.
     *
     * @param copier this buffer, or {@link #withPreviews}
     */
    OperationResultSink withWaitingReasons(Queue lockedQueue, OperationResultSink copier) {
        return message -> {
            copier.value(message);
            waitingReasons[count - 1] = QueueWaitingReason.of(lockedQueue, message, queueService.access());
        };
    }

    /** Null if the message does not wait, or was not copied by {@link #withWaitingReasons}. */
    @Nullable
    QueueWaitingReason waitingReason(int index) {
        return waitingReasons[index];
    }

    /**
     * Returns the length of the preview at {@link QueueMessageBlock#payload}, for a copy made by {@link #withPreviews}.
     */
    public static int previewLength(long copy) {
        return ErrorTextTruncator.truncatedLength(
                QueueMessageBlock.payload(copy), QueueMessageBlock.payloadLength(copy), PREVIEW_BYTES_MAX);
    }

    private void copy(long message, int payloadLength) {
        if (count == offsets.length) {
            offsets = Arrays.copyOf(offsets, 2 * count);
            largePayloads = Arrays.copyOf(largePayloads, 2 * count);
            waitingReasons = Arrays.copyOf(waitingReasons, 2 * count);
        }
        // The payload is the last part of the block, so its offset is the length of all other parts.
        long length = QueueMessageBlock.payload(message) - message + payloadLength;
        long base = buffer.ensureCapacity(usedBytes + length, usedBytes);
        RawMemory.copy(message, base + usedBytes, length);
        waitingReasons[count] = null;
        offsets[count++] = usedBytes;
        usedBytes += length;
    }

    public int count() {
        return count;
    }

    /** The bytes of all payloads, large ones included. */
    public long payloadBytes() {
        return payloadBytes;
    }

    /**
     * Returns a message's address for {@link QueueMessageBlock}, valid until the next message is added. A large payload
     * must be read through {@link #takeLarge}.
     */
    public long message(int index) {
        return buffer.address() + offsets[index];
    }

    /** A message's large payload, which the caller closes; null if the payload is not large. */
    public @Nullable LargeValueHandle takeLarge(int index) {
        LargeValueHandle handle = largePayloads[index];
        largePayloads[index] = null;
        return handle;
    }
}
