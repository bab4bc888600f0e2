package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a batch's replies, in memory that can be sent without a copy. Confined to one event loop.
 *
 * <p>The content is a list of finished {@link ReplyPart}s followed by the current segment, a direct buffer that is
 * written by native address. Values that are too large to be copied under a shard's lock are referenced by a
 * {@link ReplyPart.LargeRange}, and are copied when the socket is writable.
 *
 * <p>{@link #mark} remembers where a command's reply starts, so that {@link #rewind} can drop a partial reply after an
 * error.
 */
public abstract sealed class ReplyBuffer permits RespReplyEncoder {
    public static final int SEGMENT_BYTES = 16 * 1024;
    private static final int SEGMENT_BYTES_MAX = 64 * 1024;
    /** The maximum length of a header: a type, a number, CR LF. */
    public static final int HEADER_BYTES_MAX = 1 + RespText.LONG_DIGITS_MAX + 2;

    private static final int NESTING_DEPTH_MAX = 8;

    public final ByteBufAllocator allocator;

    /** Decides whether a command fails when its reply exceeds the limit. */
    public final ReplySizeLimit sizeLimit;

    private List<ReplyPart> parts = new ArrayList<>();
    private @Nullable ByteBuf segment;
    private long segmentStart;
    /** The address of the next byte. */
    long writeAddress;

    private long segmentEnd;

    /** The number of bytes to send in the finished parts. */
    private long partBytes;

    private long finishedPartsMemoryBytes;

    /** The memory limit for the reply of one command. */
    private long bytesMax = Long.MAX_VALUE;

    /**
     * The value of {@link #finishedPartsMemoryBytes} above which the current command exceeds its limit; Long.MAX_VALUE while the
     * limit is disabled.
     */
    private long memoryLimitThreshold = Long.MAX_VALUE;

    /** The number of finished parts at the mark. */
    private int markPartCount;

    /** The write address at the mark; 0 if no segment was open. */
    private long markAddress;
    /**
     * A stack of the enclosing commands' marks, each as a part count followed by an address; see {@link #enterNested}.
     */
    private final long[] outerMarks = new long[2 * NESTING_DEPTH_MAX];

    private int nestingDepth;

    ReplyBuffer(ByteBufAllocator allocator, ReplySizeLimit sizeLimit) {
        this.sizeLimit = sizeLimit;
        this.allocator = allocator;
    }

    /** Sets the memory that the reply of one command may take. */
    public void setLimit(long commandBytesMax) {
        bytesMax = commandBytesMax;
    }

    /** Starts enforcing the {@link #limit()} for the next command. */
    public void beginCommand() {
        sizeLimit.beginCommand();
        enableLimit();
    }

    /** Enforces the {@link #limit()} from this position on, until {@link #disableLimit}. */
    void enableLimit() {
        memoryLimitThreshold = finishedPartsMemoryBytes + (segmentEnd - segmentStart) + bytesMax;
    }

    public void disableLimit() {
        memoryLimitThreshold = Long.MAX_VALUE;
    }

    /** Returns the memory that the closed parts use, without the current segment. */
    public long finishedPartsMemoryBytes() {
        return finishedPartsMemoryBytes;
    }

    public long limit() {
        return bytesMax;
    }

    /** The number of bytes so far, including large values. */
    public long bytes() {
        return partBytes + (writeAddress - segmentStart);
    }

    /**
     * Returns an address with space for this number of bytes, at most {@link #SEGMENT_BYTES}. Call {@link #advanceTo}
     * after writing.
     */
    public long reserve(int bytes) {
        if (segmentEnd - writeAddress < bytes) {
            startNextSegment(bytes);
        }
        return writeAddress;
    }

    /** Ends a write that began with {@link #reserve}, at this address. */
    public void advanceTo(long end) {
        writeAddress = end;
    }

    void writeRaw(byte[] bytes) {
        for (int from = 0; from < bytes.length; ) {
            int slice = Math.min(bytes.length - from, SEGMENT_BYTES);
            RawMemory.copy(bytes, from, reserve(slice), slice);
            writeAddress += slice;
            from += slice;
        }
    }

    public void writeRaw(long address, int length) {
        for (int from = 0; from < length; ) {
            int slice = Math.min(length - from, SEGMENT_BYTES);
            RawMemory.copy(address + from, reserve(slice), slice);
            writeAddress += slice;
            from += slice;
        }
    }

    private void startNextSegment(int needed) {
        // Consecutive segments grow fourfold, up to the maximum. A segment after a large value starts minimal, because
        // often only a header follows.
        int bytes = segment != null
                ? Math.min(SEGMENT_BYTES_MAX, 4 * segment.capacity())
                : parts.isEmpty() ? SEGMENT_BYTES : 0;
        closeSegment();
        if (finishedPartsMemoryBytes > memoryLimitThreshold) {
            sizeLimit.onExceeded();
        }
        // The extra bytes let a value of the full segment size fit together with its RESP header and CR LF.
        openSegment(MallocBuffer.allocate(
                allocator, Math.max(needed, bytes + 2 * HEADER_BYTES_MAX), finishedPartsMemoryBytes));
    }

    private void openSegment(ByteBuf buffer) {
        segment = buffer;
        segmentStart = DirectBufferAddresses.of(buffer);
        writeAddress = segmentStart;
        segmentEnd = segmentStart + buffer.capacity();
    }

    private void closeSegment() {
        ByteBuf full = segment;
        if (full != null) {
            full.writerIndex((int) (writeAddress - segmentStart));
            addFinishedPart(new ReplyPart.Text(full));
        }
    }

    private void addFinishedPart(ReplyPart part) {
        parts.add(part);
        partBytes += part.bytes();
        finishedPartsMemoryBytes += part.memory();
        clearSegment();
    }

    /** Appends a part that is written when the socket can take it. */
    public void append(ReplyPart part) {
        closeSegment();
        addFinishedPart(part);
    }

    /** Moves the content of another reply to the end of this one. */
    public void append(ReplyBuffer other) {
        closeSegment();
        other.takeParts().forEach(this::addFinishedPart);
    }

    /** Remembers this position for {@link #rewind}. */
    public void mark() {
        markPartCount = parts.size();
        markAddress = writeAddress;
    }

    /** Begins the reply of a command within another one: sets the mark, until {@link #leaveNested} restores the earlier one. */
    public void enterNested() {
        outerMarks[2 * nestingDepth] = markPartCount;
        outerMarks[2 * nestingDepth + 1] = markAddress;
        nestingDepth++;
        mark();
    }

    public void leaveNested() {
        nestingDepth--;
        markPartCount = (int) outerMarks[2 * nestingDepth];
        markAddress = outerMarks[2 * nestingDepth + 1];
    }

    public long bytesSinceMark() {
        long bytes = writeAddress - segmentStart - markOffsetInSegment();
        for (int i = markPartCount; i < parts.size(); i++) {
            bytes += parts.get(i).bytes();
        }
        return bytes;
    }

    /** The offset of the mark in its segment. */
    private long markOffsetInSegment() {
        if (markAddress == 0) {
            return 0;
        }
        boolean closed = markPartCount < parts.size();
        return markAddress
                - (closed
                        ? DirectBufferAddresses.of(((ReplyPart.Text) parts.get(markPartCount)).buffer())
                        : segmentStart);
    }

    /** Copies the bytes written since the mark to a native address. */
    public void copySinceMark(long target) {
        long targetAddress = target;
        long skipped = markOffsetInSegment();
        for (int i = markPartCount; i < parts.size(); i++) {
            ReplyPart part = parts.get(i);
            switch (part) {
                case ReplyPart.Text text ->
                    RawMemory.copy(
                            DirectBufferAddresses.of(text.buffer()) + skipped, targetAddress, text.bytes() - skipped);
                case ReplyPart.LargeRange range -> range.value().copy(range.from(), range.length(), targetAddress);
                case ReplyPart.Streamed _ -> throw new IllegalStateException("a streamed reply cannot be copied");
            }
            targetAddress += part.bytes() - skipped;
            skipped = 0;
        }
        RawMemory.copy(segmentStart + skipped, targetAddress, writeAddress - segmentStart - skipped);
    }

    /** Drops everything since {@link #mark}. */
    public void rewind() {
        if (parts.size() == markPartCount) {
            writeAddress = markAddress == 0 ? segmentStart : markAddress;
            return;
        }
        releaseSegment();
        for (int last = parts.size() - 1; last > markPartCount; last--) {
            ReplyPart part = parts.remove(last);
            partBytes -= part.bytes();
            finishedPartsMemoryBytes -= part.memory();
            part.release();
        }
        // If the mark lies inside this part, reopen it as the current segment.
        ReplyPart first = parts.remove(markPartCount);
        partBytes -= first.bytes();
        finishedPartsMemoryBytes -= first.memory();
        if (markAddress != 0 && first instanceof ReplyPart.Text text) {
            openSegment(text.buffer());
            writeAddress = markAddress;
        } else {
            first.release();
        }
    }

    /** The only segment, ready to be sent; null if there are several parts or nothing. */
    @Nullable
    public ByteBuf takeSingleSegment() {
        ByteBuf single = segment;
        if (single == null || !parts.isEmpty()) {
            return null;
        }
        single.writerIndex((int) (writeAddress - segmentStart));
        clearSegment();
        return single;
    }

    /** All parts in order; the caller must release them. */
    public List<ReplyPart> takeParts() {
        closeSegment();
        List<ReplyPart> taken = parts;
        parts = new ArrayList<>();
        partBytes = 0;
        finishedPartsMemoryBytes = 0;
        return taken;
    }

    /** Copies everything to the heap. */
    public byte[] toArray() {
        byte[] array = new byte[Math.toIntExact(bytes())];
        int filled = 0;
        closeSegment();
        for (ReplyPart part : parts) {
            part.copyTo(array, filled);
            filled += (int) part.bytes();
        }
        return array;
    }

    /** Drops everything. */
    public void discard() {
        releaseSegment();
        parts.forEach(ReplyPart::release);
        parts.clear();
        finishedPartsMemoryBytes = 0;
        partBytes = 0;
    }

    private void releaseSegment() {
        ByteBuf dropped = segment;
        if (dropped != null) {
            dropped.release();
            clearSegment();
        }
    }

    private void clearSegment() {
        segment = null;
        segmentStart = 0;
        writeAddress = 0;
        segmentEnd = 0;
    }

    /**
     * Starts a later time slice of a read. The size limit is lifted for a command that has written, so this call keeps
     * other commands' writes from counting as this command's.
     */
    public void beginSlice() {
        sizeLimit.beginCommand();
    }
}
