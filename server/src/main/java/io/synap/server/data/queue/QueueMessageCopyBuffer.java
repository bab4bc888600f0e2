package io.synap.server.data.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Copies of messages, made under the shard's lock and read as {@link QueueMessageBlock} after its release. Confined to its owner,
 * which calls {@link #clear} and reuses it.
 *
 * <p>The queue delivers messages in the middle of a change, where nothing may fail, so this class only copies the block. It
 * retains a large payload instead of copying it, until the payload is taken or {@link #clear} is called.
 */
public final class QueueMessageCopyBuffer implements OperationResultSink {
    private static final int PREVIEW_BYTES_MAX = 200;
    private static final int KEPT_BYTES_MAX = 256 * 1024;

    private final QueueService commands;
    private final NativeBuffer buffer = new NativeBuffer(8 * 1024);
    private long[] offsets = new long[32];
    private @Nullable LargeValueHandle[] large = new LargeValueHandle[32];
    private int count;
    private long used;
    private long payloadBytes;

    public QueueMessageCopyBuffer(QueueService commands) {
        this.commands = commands;
    }

    public void clear() {
        for (int i = 0; i < count; i++) {
            LargeValueHandle retained = large[i];
            if (retained != null) {
                retained.close();
                large[i] = null;
            }
        }
        count = 0;
        used = 0;
        payloadBytes = 0;
        buffer.shrinkTo(KEPT_BYTES_MAX);
    }

    /** Copies a message; called under the shard's lock. */
    @Override
    public void value(long message) {
        boolean isLarge = QueueMessageBlock.isLarge(message);
        copy(message, isLarge ? 0 : QueueMessageBlock.payloadLength(message));
        large[count - 1] = isLarge ? commands.retainLarge(message) : null;
        payloadBytes += QueueMessageBlock.payloadLength(message);
    }

    /**
     * A sink that copies only the start of each payload, see {@link #previewLength}; {@link QueueMessageBlock#payloadLength} is still
     * right.
     */
    public OperationResultSink withPreviews() {
        return message -> {
            // One more byte shows whether the preview ends within a character.
            int length = Math.min(QueueMessageBlock.payloadLength(message), PREVIEW_BYTES_MAX + 1);
            copy(message, 0);
            long base = buffer.ensure(used + length, used);
            QueueMessageBlock.copyPayload(message, 0, length, base + used);
            used += length;
        };
    }

    /** The length of the preview at {@link QueueMessageBlock#payload} of a copy by {@link #withPreviews}. */
    public static int previewLength(long copy) {
        return ErrorTextTruncator.keptBytes(
                QueueMessageBlock.payload(copy), QueueMessageBlock.payloadLength(copy), PREVIEW_BYTES_MAX);
    }

    private void copy(long message, int bytesOfPayload) {
        if (count == offsets.length) {
            offsets = Arrays.copyOf(offsets, 2 * count);
            large = Arrays.copyOf(large, 2 * count);
        }
        // The payload comes last.
        long length = QueueMessageBlock.payload(message) - message + bytesOfPayload;
        long base = buffer.ensure(used + length, used);
        RawMemory.copy(message, base + used, length);
        offsets[count++] = used;
        used += length;
    }

    public int count() {
        return count;
    }

    /** The bytes of all payloads, large ones included. */
    public long payloadBytes() {
        return payloadBytes;
    }

    /**
     * A message's address, for {@link QueueMessageBlock}; valid until more are added. {@link #takeLarge} has its payload if that is
     * large.
     */
    public long message(int index) {
        return buffer.address() + offsets[index];
    }

    /** A message's large payload, which the caller closes; null if the payload is not large. */
    public @Nullable LargeValueHandle takeLarge(int index) {
        LargeValueHandle taken = large[index];
        large[index] = null;
        return taken;
    }
}
