package io.synap.logs.ingest.source;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.synap.logs.parse.ExportSplitter;
import io.synap.logs.parse.LogLineReader;
import io.synap.protocol.text.TextEncoding;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A read position in a growing log, with checksums that identify the log even after a rename. Immutable.
 *
 * <p>The caller reads the log in chunks that overlap the bytes already consumed, so that the tail checksum can be
 * verified. A log is either line-oriented or an export: a JSON or CSV document whose entries {@link ExportSplitter}
 * extracts.
 *
 * @param offset the offset of the first unread byte
 * @param head the checksum of the first {@link #CHECKSUM_WINDOW_BYTES} read
 * @param tail the checksum of the last {@link #CHECKSUM_WINDOW_BYTES} read
 * @param insideLine whether the offset is inside a long line, whose remainder is read as further parts
 * @param encoding the charset name; empty if nothing has been read
 * @param export the saved {@link ExportSplitter} state; null for a line-oriented log
 */
@SuppressWarnings("ByteBufferBackingArray") // each chunk starts at index 0 of its array
record LogFileCursor(
        long offset,
        long head,
        long tail,
        @JsonProperty("skipping") boolean insideLine,
        String encoding,
        @Nullable String export) {
    static final LogFileCursor START = new LogFileCursor(
            /* offset= */ 0, /* head= */ 0, /* tail= */ 0, /* insideLine= */ false, "", /* export= */ null);
    static final int CHECKSUM_WINDOW_BYTES = 512;

    /** The most lines per commit. */
    static final int LINES_MAX = 50_000;

    /** The most export characters per commit. Rows grow when their column names are added. */
    static final int EXPORT_CHARS_MAX = 8 << 20;

    interface LineConsumer {
        /**
         * @param isRest whether the text continues the line before it
         * @param isTruncated whether the entry breaks off at the end of an export
         */
        void accept(String text, boolean isRest, boolean isTruncated);

        /** Whether it also gets the fields of the object that wraps the entries of an export. */
        default boolean acceptsEnvelopeFields() {
            return true;
        }
    }

    /** A consumer for a polled response, whose envelope describes the response and changes with each poll. */
    interface EntryConsumer extends LineConsumer {
        @Override
        default boolean acceptsEnvelopeFields() {
            return false;
        }
    }

    /** The offset at which the next chunk must start to include the bytes that {@link #tail} covers. */
    long chunkStart() {
        return Math.max(0, offset - CHECKSUM_WINDOW_BYTES);
    }

    /** Whether nothing or only NUL bytes have been read. Such a cursor cannot identify a log. */
    boolean hasReadNoContent() {
        int length = (int) Math.min(offset, CHECKSUM_WINDOW_BYTES);
        return head == tail && head == checksum(ByteBuffer.allocate(length), 0, length);
    }

    /** Whether the first bytes of a log match the head checksum. */
    boolean matchesHead(ByteBuffer headBytes) {
        int length = (int) Math.min(offset, CHECKSUM_WINDOW_BYTES);
        return headBytes.limit() >= length && checksum(headBytes, 0, length) == head;
    }

    /** @param chunkOffset the offset of the chunk in its log, at most {@link #chunkStart} */
    boolean matchesTail(ByteBuffer chunk, long chunkOffset) {
        return chunkOffset + chunk.limit() >= offset
                && checksum(chunk, (int) (chunkStart() - chunkOffset), (int) (offset - chunkOffset)) == tail;
    }

    /**
     * Reads the complete lines of a chunk that satisfies {@link #matchesTail}, and returns the cursor after them.
     *
     * @param declared the encoding of a log without a byte order mark
     * @param isFinal whether the log ends with this chunk, so that its last line needs no line feed
     */
    LogFileCursor consumeLines(
            ByteBuffer chunk, long chunkOffset, TextEncoding declared, boolean isFinal, LineConsumer consumer) {
        Charset charset =
                offset == 0 ? declared.orMarkOf(chunk.array(), chunk.limit()).charset() : Charset.forName(encoding);
        TranscodedChunk unread =
                new TranscodedChunk(chunk.array(), (int) (offset - chunkOffset), chunk.limit(), charset, isFinal);
        ExportSplitter splitter = export != null
                ? ExportSplitter.restore(export)
                : needsFormatDetection(chunk, chunkOffset, charset) ? detectExport(chunk, charset, isFinal) : null;
        if (splitter != null) {
            splitter.open(unread.text(), unread.start);
            return consumeExportEntries(splitter, unread, chunk, chunkOffset, charset, isFinal, consumer);
        }
        byte[] bytes = unread.bytes;
        int limit = unread.limit;
        int position = unread.start;
        boolean isInsideLine = insideLine;
        for (int lines = 0; lines < LINES_MAX && position < limit; lines++) {
            // Skip NUL bytes. A writer that keeps its file offset after the file is truncated leaves a sparse hole,
            // which reads as zeros.
            while (position < limit && bytes[position] == 0) {
                position++;
            }
            // Find the end of the line: the next line feed, or the start of a sparse hole.
            int end = position;
            int zeros = 0;
            while (end < limit
                    && end - position <= LogLineReader.LINE_BYTES_MAX + zeros
                    && zeros < LogLineReader.HOLE_BYTES
                    && bytes[end] != '\n') {
                zeros = bytes[end] == 0 ? zeros + 1 : 0;
                end++;
            }
            end -= zeros == LogLineReader.HOLE_BYTES ? zeros : 0;
            boolean isLong = end - position > LogLineReader.LINE_BYTES_MAX;
            // Leave an unterminated line for the next read, unless it fills a part or the log has ended.
            if (end == limit && (position == limit || !(isLong || isFinal))) {
                break;
            }
            end = isLong ? LogLineReader.lastCharacterBoundary(bytes, position + LogLineReader.LINE_BYTES_MAX) : end;
            consumer.accept(LogLineReader.text(bytes, position, end - position), isInsideLine, false);
            isInsideLine = isLong;
            position = isLong ? end : Math.min(limit, end + 1);
        }
        return movedTo(unread.originalIndex(position), chunk, chunkOffset, isInsideLine, charset, null);
    }

    private static @Nullable ExportSplitter detectExport(ByteBuffer head, Charset charset, boolean isFinal) {
        return ExportSplitter.detect(new TranscodedChunk(head.array(), 0, head.limit(), charset, isFinal).text());
    }

    /**
     * Whether at most one line has been consumed. Format detection is repeated until then, because a CSV header is
     * recognized only once a data row follows it.
     */
    private boolean needsFormatDetection(ByteBuffer chunk, long chunkOffset, Charset charset) {
        return chunkOffset == 0
                && !insideLine
                && !new String(chunk.array(), 0, (int) offset, charset)
                        .stripTrailing()
                        .contains("\n");
    }

    /**
     * Reads the entries of a JSON or CSV export. The cursor stops before the closing brackets, because a writer
     * overwrites them to append an entry. So an envelope's fields wait for the next entry, or for the end of the log.
     */
    private LogFileCursor consumeExportEntries(
            ExportSplitter splitter,
            TranscodedChunk unread,
            ByteBuffer chunk,
            long chunkOffset,
            Charset charset,
            boolean isFinal,
            LineConsumer consumer) {
        int position = splitter.offset();
        String splitterState = export;
        List<String> envelopeFields = new ArrayList<>();
        for (int entries = 0, chars = 0;
                splitter.hasPendingRest() || (entries < LINES_MAX && chars < EXPORT_CHARS_MAX);
                entries++) {
            String entry = splitter.next();
            boolean isEntry = entry != null && !splitter.isEnvelopeFields();
            if (entry != null && !isEntry && consumer.acceptsEnvelopeFields()) {
                envelopeFields.add(entry);
            }
            boolean endsWithFields = entry == null && isFinal && !envelopeFields.isEmpty();
            // Advance after each entry, and also across an overlong stretch without one, so that the cursor cannot
            // stall.
            if (isEntry || endsWithFields || splitter.offset() - position > LogLineReader.LINE_BYTES_MAX) {
                position = splitter.offset();
                splitterState = splitter.save();
                envelopeFields.forEach(
                        fields -> consumer.accept(fields, /* isRest= */ false, /* isTruncated= */ false));
                envelopeFields.clear();
            }
            if (entry == null) {
                break;
            }
            if (isEntry) {
                consumer.accept(entry, splitter.isRest(), splitter.isTruncated());
            }
            chars += entry.length();
        }
        return movedTo(
                unread.originalIndex(position), chunk, chunkOffset, /* isInsideLine= */ false, charset, splitterState);
    }

    /** Returns a cursor at this index of the chunk, with updated checksums. */
    private LogFileCursor movedTo(
            int position,
            ByteBuffer chunk,
            long chunkOffset,
            boolean isInsideLine,
            Charset charset,
            @Nullable String splitterState) {
        return chunkOffset + position == offset
                ? this
                : new LogFileCursor(
                        chunkOffset + position,
                        chunkOffset == 0 ? checksum(chunk, 0, Math.min(position, CHECKSUM_WINDOW_BYTES)) : head,
                        checksum(chunk, Math.max(0, position - CHECKSUM_WINDOW_BYTES), position),
                        isInsideLine,
                        charset.name(),
                        splitterState);
    }

    /**
     * Returns the cursor after the last complete line of a log.
     *
     * @param headBytes the first bytes of the log
     * @param tailBytes the last bytes of the log
     * @param chunkOffset the offset of {@code tailBytes} in the log; a multiple of 4, so that UTF-16 and UTF-32 stay
     *     aligned
     */
    static LogFileCursor afterLastCompleteLine(
            ByteBuffer headBytes, ByteBuffer tailBytes, long chunkOffset, TextEncoding declared) {
        Charset charset =
                declared.orMarkOf(headBytes.array(), headBytes.limit()).charset();
        // A chunk from the middle of the log can start inside a line. Use its first bytes as the tail checksum, and
        // treat it as the rest of a line.
        int first = chunkOffset == 0 ? 0 : CHECKSUM_WINDOW_BYTES;
        LogFileCursor cursor = chunkOffset == 0
                ? START
                : new LogFileCursor(
                        chunkOffset + first,
                        checksum(headBytes, 0, CHECKSUM_WINDOW_BYTES),
                        checksum(tailBytes, 0, first),
                        /* insideLine= */ true,
                        charset.name(),
                        null);
        // Discard lines until the cursor stops advancing.
        for (LogFileCursor previous = null; !cursor.equals(previous); ) {
            previous = cursor;
            cursor = cursor.consumeLines(tailBytes, chunkOffset, declared, /* isFinal= */ false, (_, _, _) -> {});
        }
        ExportSplitter splitter = chunkOffset == 0 ? null : detectExport(headBytes, charset, /* isFinal= */ false);
        return splitter == null
                ? cursor
                : new LogFileCursor(
                        cursor.offset,
                        cursor.head,
                        cursor.tail,
                        /* insideLine= */ false,
                        cursor.encoding,
                        splitter.save());
    }

    private static long checksum(ByteBuffer bytes, int from, int to) {
        CRC32 sum = new CRC32();
        sum.update(bytes.array(), from, to - from);
        return sum.getValue();
    }
}
