package io.synap.logs.mining.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.synap.logs.mining.pattern.LogPattern;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/**
 * Spools each line's pattern to temporary files. The last line of a log can change the pattern of the first, so nothing
 * can be printed before the end. Confined to one thread.
 */
final class PatternAssignmentSpool implements Closeable {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int CACHED_ROWS = 1_024;
    /** A spreadsheet would execute a field that starts with one of these. */
    private static final String FORMULA_STARTS = "=+-@";

    /** The number of each line's pattern. */
    private final FileChannel lines = openTemporaryFile();
    /**
     * Fixed-size entries, indexed by pattern number: the offset and length of the pattern's row in {@link #rows}. A
     * merged pattern instead has the number of the pattern it was merged into, and a length of 0.
     */
    private final FileChannel index = openTemporaryFile();
    /** Each pattern's CSV row, without the leading line number. */
    private final FileChannel rows = openTemporaryFile();

    private final DataOutputStream lineOutput =
            new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(lines), BUFFER_BYTES));
    private final long[] cachedPatterns = new long[CACHED_ROWS];
    private final byte[] @Nullable [] cachedRows = new byte[CACHED_ROWS][];
    private long lineCount;
    private long rowsEnd;

    PatternAssignmentSpool() throws IOException {}

    private static FileChannel openTemporaryFile() throws IOException {
        return FileChannel.open(Files.createTempFile("synap-logs", null), READ, WRITE, DELETE_ON_CLOSE);
    }

    void addLine(long pattern) throws IOException {
        lineOutput.writeLong(pattern);
        lineCount++;
    }

    /** Stores a pattern that can no longer change. */
    void addFinalPattern(LogPattern pattern) {
        long successor = pattern.current().number();
        byte[] row = successor == pattern.number()
                ? ("," + pattern.id() + "," + escapeField(pattern.template()) + "\n").getBytes(UTF_8)
                : new byte[0];
        ByteBuffer entry =
                newIndexEntry().putLong(row.length == 0 ? successor : rowsEnd).putInt(row.length);
        try {
            write(index, pattern.number() * entry.capacity(), entry.flip());
            write(rows, rowsEnd, ByteBuffer.wrap(row));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        rowsEnd += row.length;
    }

    private static ByteBuffer newIndexEntry() {
        return ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
    }

    /** Escapes a field according to RFC 4180, and guards against formula injection. */
    private static String escapeField(String text) {
        String safe = !text.isEmpty() && FORMULA_STARTS.indexOf(text.charAt(0)) >= 0 ? "'" + text : text;
        // Spreadsheets of many countries split at semicolons.
        boolean needsQuotes = safe.contains(",") || safe.contains("\"") || safe.contains(";");
        return needsQuotes ? '"' + safe.replace("\"", "\"\"") + '"' : safe;
    }

    /** Writes the CSV once all patterns are final, and returns the number of lines. */
    long writeTo(OutputStream csv) throws IOException {
        lineOutput.flush();
        DataInputStream patterns =
                new DataInputStream(new BufferedInputStream(Channels.newInputStream(lines.position(0)), BUFFER_BYTES));
        OutputStream out = new BufferedOutputStream(csv, BUFFER_BYTES);
        out.write("line,pattern_id,template\n".getBytes(UTF_8));
        for (long line = 1; line <= lineCount; line++) {
            out.write(Long.toString(line).getBytes(UTF_8));
            out.write(row(patterns.readLong()));
        }
        out.flush();
        return lineCount;
    }

    private byte[] row(long pattern) throws IOException {
        int slot = (int) (pattern % CACHED_ROWS);
        byte[] row = cachedRows[slot];
        if (row == null || cachedPatterns[slot] != pattern) {
            long target = pattern;
            int length = 0;
            // Follow the merge chain. The target is a pattern number until the last step, which yields the row offset.
            while (length == 0) {
                ByteBuffer entry = newIndexEntry();
                read(index, target * entry.capacity(), entry);
                target = entry.getLong(0);
                length = entry.getInt(Long.BYTES);
            }
            row = new byte[length];
            read(rows, target, ByteBuffer.wrap(row));
            cachedPatterns[slot] = pattern;
            cachedRows[slot] = row;
        }
        return row;
    }

    private static void write(FileChannel file, long offset, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            file.write(bytes, offset + bytes.position());
        }
    }

    private static void read(FileChannel file, long offset, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (file.read(bytes, offset + bytes.position()) < 0) {
                throw new EOFException("a temporary file is too short");
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (lines;
                index;
                rows) {
            lineOutput.flush();
        }
    }
}
