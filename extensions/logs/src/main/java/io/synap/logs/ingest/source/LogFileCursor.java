package io.synap.logs.ingest.source;

import io.synap.logs.parse.EncodedText;
import io.synap.logs.parse.ExportSplitter;
import io.synap.logs.parse.LogLineReader;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A position in a growing log, with checksums that identify the log under any name. Immutable.
 *
 * @param offset of the first byte that is not read
 * @param head the checksum of the first {@link #CHECKED_BYTES} that are read
 * @param tail that of the last ones
 * @param skipping whether the offset is in a line that was cut
 * @param encoding empty if nothing is read
 * @param export the saved {@link ExportSplitter}; null for a log of lines
 */
@SuppressWarnings("ByteBufferBackingArray") // each part starts at the start of its array
record LogFileCursor(
        long offset,
        long head,
        long tail,
        boolean skipping,
        String encoding,
        @Nullable String export) {
    static final LogFileCursor START = new LogFileCursor(0, 0, 0, false, "", null);
    static final int CHECKED_BYTES = 512;

    /** So many fit into one commit. */
    static final int LINES_MAX = 50_000;

    /** Of one commit. The rows of an export grow by the names of their columns. */
    static final int EXPORT_CHARS_MAX = 8 << 20;

    interface Receiver {
        void line(String text, boolean cut);
    }

    /** Where a part must start, so that it has the bytes of {@link #tail}. */
    long partStart() {
        return Math.max(0, offset - CHECKED_BYTES);
    }

    /** Whether only zeros are read, or nothing. Such a position does not tell one log from another. */
    boolean isBlank() {
        int length = (int) Math.min(offset, CHECKED_BYTES);
        return head == tail && head == checksum(ByteBuffer.allocate(length), 0, length);
    }

    /** Whether a log that starts with these bytes starts as this one. */
    boolean hasHead(ByteBuffer start) {
        int length = (int) Math.min(offset, CHECKED_BYTES);
        return start.limit() >= length && checksum(start, 0, length) == head;
    }

    /** @param base the offset of the part in its log, at most {@link #partStart} */
    boolean hasTail(ByteBuffer part, long base) {
        return base + part.limit() >= offset
                && checksum(part, (int) (partStart() - base), (int) (offset - base)) == tail;
    }

    /**
     * Reads the complete lines of a part for which {@link #hasTail} holds, and returns the position after them.
     *
     * @param ends whether the log ends with this part, so that its last line needs no line feed
     */
    LogFileCursor read(ByteBuffer part, long base, boolean ends, Receiver receiver) {
        byte[] bytes = part.array();
        Charset charset = offset == 0 ? LogLineReader.charsetOf(bytes, part.limit()) : Charset.forName(encoding);
        EncodedText text = new EncodedText(bytes, part.limit(), charset, ends);
        ExportSplitter splitter = export != null
                ? ExportSplitter.restore(export)
                : isUndetected(bytes, base) ? ExportSplitter.detect(text) : null;
        if (splitter != null) {
            splitter.open(text, (int) (offset - base));
            return readExport(splitter, part, base, charset, receiver);
        }
        byte[] feed = "\n".getBytes(charset);
        int limit = part.limit() - (int) ((base + part.limit()) % feed.length);
        int at = (int) (offset - base);
        boolean skips = skipping;
        for (int lines = 0; lines < LINES_MAX && at < limit; lines++) {
            // A program that keeps its offset when its file is truncated leaves a hole of zeros.
            while (at < limit && bytes[at] == 0 && bytes[at + feed.length - 1] == 0) {
                at += feed.length;
            }
            int end = at;
            int zeros = 0;
            while (end < limit
                    && zeros < LogLineReader.HOLE_BYTES
                    && (bytes[end] != feed[0] || bytes[end + feed.length - 1] != feed[feed.length - 1])) {
                zeros = bytes[end] == 0 && bytes[end + feed.length - 1] == 0 ? zeros + feed.length : 0;
                end += feed.length;
            }
            end -= zeros == LogLineReader.HOLE_BYTES ? zeros : 0;
            boolean cut = end - at > LogLineReader.LINE_BYTES_MAX;
            if (end == limit && (at == limit || !(cut || skips || ends))) {
                break;
            }
            if (!skips) {
                receiver.line(
                        LogLineReader.text(bytes, at, Math.min(end - at, LogLineReader.LINE_BYTES_MAX), charset), cut);
            }
            skips = end == limit && (cut || skips);
            at = Math.min(limit, end + feed.length);
        }
        return movedTo(at, part, base, skips, charset, null);
    }

    /** Whether at most one line is read. A header row is recognized only with a row below it. */
    private boolean isUndetected(byte[] bytes, long base) {
        // A line feed has two bytes in UTF-16.
        return base == 0 && !skipping && IntStream.range(0, (int) offset - 2).noneMatch(at -> bytes[at] == '\n');
    }

    /** It stays before the closing brackets, because a writer replaces them to add an entry. */
    private LogFileCursor readExport(
            ExportSplitter splitter, ByteBuffer part, long base, Charset charset, Receiver receiver) {
        int at = splitter.offset();
        String saved = export;
        for (int entries = 0, chars = 0; entries < LINES_MAX && chars < EXPORT_CHARS_MAX; entries++) {
            String entry = splitter.next();
            if (entry != null || splitter.offset() - at > LogLineReader.LINE_BYTES_MAX) {
                at = splitter.offset();
                saved = splitter.save();
            }
            if (entry == null) {
                break;
            }
            receiver.line(entry, splitter.isCut());
            chars += entry.length();
        }
        return movedTo(at, part, base, false, charset, saved);
    }

    private LogFileCursor movedTo(
            int at, ByteBuffer part, long base, boolean skips, Charset charset, @Nullable String saved) {
        return base + at == offset
                ? this
                : new LogFileCursor(
                        base + at,
                        base == 0 ? checksum(part, 0, Math.min(at, CHECKED_BYTES)) : head,
                        checksum(part, Math.max(0, at - CHECKED_BYTES), at),
                        skips,
                        charset.name(),
                        saved);
    }

    /**
     * The position after the last complete line of a log.
     *
     * @param start its first bytes
     * @param last its last bytes, from an even offset {@code base} on
     */
    static LogFileCursor atEnd(ByteBuffer start, ByteBuffer last, long base) {
        Charset charset = LogLineReader.charsetOf(start.array(), start.limit());
        int first = base == 0 ? 0 : CHECKED_BYTES;
        LogFileCursor at = base == 0
                ? START
                : new LogFileCursor(
                        base + first,
                        checksum(start, 0, CHECKED_BYTES),
                        checksum(last, 0, first),
                        true,
                        charset.name(),
                        null);
        for (LogFileCursor before = null; !at.equals(before); ) {
            before = at;
            at = at.read(last, base, false, (text, cut) -> {});
        }
        ExportSplitter splitter =
                base == 0 ? null : ExportSplitter.detect(new EncodedText(start.array(), start.limit(), charset, false));
        return splitter == null
                ? at
                : new LogFileCursor(at.offset, at.head, at.tail, false, at.encoding, splitter.save());
    }

    private static long checksum(ByteBuffer bytes, int from, int to) {
        CRC32 sum = new CRC32();
        sum.update(bytes.array(), from, to - from);
        return sum.getValue();
    }
}
