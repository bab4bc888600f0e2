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
 * <p>Text is written to pooled direct segments by address. Values that are too large to be copied under a shard's lock are
 * kept as {@link ReplyPart.LargeRange} between segments, and are copied when the socket can take them.
 */
public abstract sealed class ReplyBuffer permits RespReplyEncoder {
    public static final int SEGMENT_BYTES = 16 * 1024;
    private static final int SEGMENT_BYTES_MAX = 64 * 1024;
    /** The maximum length of a header: a type, a number, CR LF. */
    public static final int HEADER_BYTES_MAX = 1 + RespText.LONG_DIGITS_MAX + 2;

    private static final int LEVELS_MAX = 8;

    public final ByteBufAllocator allocator;
    public final ReplySizeLimit guard;
    private List<ReplyPart> parts = new ArrayList<>();
    private @Nullable ByteBuf segment;
    private long segmentStart;
    /** The address of the next byte. */
    long at;

    private long limit;
    private long partBytes;
    private long memory;
    private long bytesMax = Long.MAX_VALUE;
    private long memoryMax = Long.MAX_VALUE;

    private int markParts;
    private long markAt;
    /** The marks of enclosing commands, see {@link #enter}. */
    private final long[] outerMarks = new long[2 * LEVELS_MAX];

    private int levels;

    ReplyBuffer(ByteBufAllocator allocator, ReplySizeLimit guard) {
        this.guard = guard;
        this.allocator = allocator;
    }

    /** Sets the memory that the reply of one command may take. */
    public void limit(long commandBytesMax) {
        bytesMax = commandBytesMax;
    }

    /** Applies the {@link #limit} to a command that begins. */
    public void beginCommand() {
        guard.beginCommand();
        bound();
    }

    /** Applies the {@link #limit} from here on, until {@link #unbound}. */
    void bound() {
        memoryMax = memory + (limit - segmentStart) + bytesMax;
    }

    public void unbound() {
        memoryMax = Long.MAX_VALUE;
    }

    /** The memory of the complete parts. */
    public long memory() {
        return memory;
    }

    public long limit() {
        return bytesMax;
    }

    /** The number of bytes so far, including large values. */
    public long bytes() {
        return partBytes + (at - segmentStart);
    }

    /** An address where this number of bytes can be written, at most {@link #SEGMENT_BYTES}; see {@link #wrote}. */
    public long reserve(int bytes) {
        if (limit - at < bytes) {
            nextSegment(bytes);
        }
        return at;
    }

    /** Ends a write that began with {@link #reserve}, at this address. */
    public void wrote(long end) {
        at = end;
    }

    void raw(byte[] bytes) {
        for (int from = 0; from < bytes.length; ) {
            int slice = Math.min(bytes.length - from, SEGMENT_BYTES);
            RawMemory.copy(bytes, from, reserve(slice), slice);
            at += slice;
            from += slice;
        }
    }

    public void raw(long address, int length) {
        for (int from = 0; from < length; ) {
            int slice = Math.min(length - from, SEGMENT_BYTES);
            RawMemory.copy(address + from, reserve(slice), slice);
            at += slice;
            from += slice;
        }
    }

    private void nextSegment(int needed) {
        // Often only a header follows a large value.
        int bytes = segment != null
                ? Math.min(SEGMENT_BYTES_MAX, 4 * segment.capacity())
                : parts.isEmpty() ? SEGMENT_BYTES : 0;
        closeSegment();
        if (memory > memoryMax) {
            guard.exceeded();
        }
        // A segment has space for the largest value that is copied, with its header and end.
        open(MallocBuffer.allocate(allocator, Math.max(needed, bytes + 2 * HEADER_BYTES_MAX), memory));
    }

    private void open(ByteBuf buffer) {
        segment = buffer;
        segmentStart = DirectBufferAddresses.of(buffer);
        at = segmentStart;
        limit = segmentStart + buffer.capacity();
    }

    private void closeSegment() {
        ByteBuf full = segment;
        if (full != null) {
            full.writerIndex((int) (at - segmentStart));
            add(new ReplyPart.Text(full));
        }
    }

    private void add(ReplyPart part) {
        parts.add(part);
        partBytes += part.bytes();
        memory += part.memory();
        forgetSegment();
    }

    /** Appends a part that is written when the socket can take it. */
    public void append(ReplyPart part) {
        closeSegment();
        add(part);
    }

    /** Appends the content of another reply, and empties that. */
    public void append(ReplyBuffer other) {
        closeSegment();
        other.take().forEach(this::add);
    }

    /** Remembers this position for {@link #rewind}. */
    public void mark() {
        markParts = parts.size();
        markAt = at;
    }

    /** Begins the reply of a command within another one: sets the mark, until {@link #leave} restores the earlier one. */
    public void enter() {
        outerMarks[2 * levels] = markParts;
        outerMarks[2 * levels + 1] = markAt;
        levels++;
        mark();
    }

    public void leave() {
        levels--;
        markParts = (int) outerMarks[2 * levels];
        markAt = outerMarks[2 * levels + 1];
    }

    public long bytesSinceMark() {
        long bytes = at - segmentStart - bytesBeforeMark();
        for (int i = markParts; i < parts.size(); i++) {
            bytes += parts.get(i).bytes();
        }
        return bytes;
    }

    /** The offset of the mark in its segment. */
    private long bytesBeforeMark() {
        if (markAt == 0) {
            return 0;
        }
        boolean closed = markParts < parts.size();
        return markAt
                - (closed ? DirectBufferAddresses.of(((ReplyPart.Text) parts.get(markParts)).buffer()) : segmentStart);
    }

    /** Copies the {@link #bytesSinceMark}. */
    public void copySinceMark(long target) {
        long to = target;
        long skipped = bytesBeforeMark();
        for (int i = markParts; i < parts.size(); i++) {
            ReplyPart part = parts.get(i);
            switch (part) {
                case ReplyPart.Text text ->
                    RawMemory.copy(DirectBufferAddresses.of(text.buffer()) + skipped, to, text.bytes() - skipped);
                case ReplyPart.LargeRange range -> range.value().copy(range.from(), range.length(), to);
                case ReplyPart.Streamed _ ->
                    throw new IllegalStateException("only a connection gets a reply in chunks");
            }
            to += part.bytes() - skipped;
            skipped = 0;
        }
        RawMemory.copy(segmentStart + skipped, to, at - segmentStart - skipped);
    }

    /** Drops everything since {@link #mark}. */
    public void rewind() {
        if (parts.size() == markParts) {
            at = markAt == 0 ? segmentStart : markAt;
            return;
        }
        releaseSegment();
        for (int last = parts.size() - 1; last > markParts; last--) {
            ReplyPart part = parts.remove(last);
            partBytes -= part.bytes();
            memory -= part.memory();
            part.release();
        }
        ReplyPart first = parts.remove(markParts);
        partBytes -= first.bytes();
        memory -= first.memory();
        if (markAt != 0 && first instanceof ReplyPart.Text text) {
            open(text.buffer());
            at = markAt;
        } else {
            first.release();
        }
    }

    /** The only segment, ready to be sent; null if there are several parts or nothing. */
    @Nullable
    public ByteBuf takeOnly() {
        ByteBuf only = segment;
        if (only == null || !parts.isEmpty()) {
            return null;
        }
        only.writerIndex((int) (at - segmentStart));
        forgetSegment();
        return only;
    }

    /** All parts in order; the caller must release them. */
    public List<ReplyPart> take() {
        closeSegment();
        List<ReplyPart> taken = parts;
        parts = new ArrayList<>();
        partBytes = 0;
        memory = 0;
        return taken;
    }

    /** Copies everything to the heap. */
    public byte[] toArray() {
        byte[] all = new byte[Math.toIntExact(bytes())];
        int filled = 0;
        closeSegment();
        for (ReplyPart part : parts) {
            part.copyTo(all, filled);
            filled += (int) part.bytes();
        }
        return all;
    }

    /** Drops everything. */
    public void discard() {
        releaseSegment();
        parts.forEach(ReplyPart::release);
        parts.clear();
        memory = 0;
        partBytes = 0;
    }

    private void releaseSegment() {
        ByteBuf dropped = segment;
        if (dropped != null) {
            dropped.release();
            forgetSegment();
        }
    }

    private void forgetSegment() {
        segment = null;
        segmentStart = 0;
        at = 0;
        limit = 0;
    }

    /** Starts a later slice of a read. Writes of other commands since its start do not lift the size limit. */
    public void beginSlice() {
        guard.beginCommand();
    }
}
