package io.synap.logs.parse;

import io.synap.extension.http.DecompressingInputStream;
import io.synap.protocol.text.InvalidTextCounter;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log file as {@link LogLineReader} does, or the entries of a JSON or CSV export as a line each. The file is
 * UTF-8, and can be compressed with gzip. Confined to one thread.
 */
public final class LogFileReader {
    private final InputStream in;
    private final InvalidTextCounter invalidText = new InvalidTextCounter();
    /** Exactly one of {@code lines} and {@code export} is null. */
    private final @Nullable LogLineReader lines;

    private final @Nullable ExportSplitter export;
    /** Grows until it holds the lookahead of the splitter. */
    private byte[] buffer;

    private boolean ended;
    private long truncatedEntries;

    /** Reads the start of the input to detect its format. */
    public LogFileReader(InputStream input) throws IOException {
        in = decompressed(input);
        buffer = LogLineReader.readHead(in);
        ended = buffer.length < LogLineReader.LINE_BYTES_MAX;
        EncodedText start = new EncodedText(buffer, buffer.length, ended);
        export = ExportSplitter.detect(start);
        if (export == null) {
            PushbackInputStream rewound = new PushbackInputStream(in, buffer.length + 1);
            rewound.unread(buffer);
            lines = new LogLineReader(rewound);
        } else {
            export.open(start, 0);
            lines = null;
        }
    }

    /** Decompresses the input if it is gzip. */
    public static InputStream decompressed(InputStream input) throws IOException {
        PushbackInputStream in = new PushbackInputStream(input, 2);
        byte[] start = in.readNBytes(2);
        in.unread(start);
        return Arrays.equals(start, new byte[] {0x1f, (byte) 0x8b}) ? DecompressingInputStream.gzip(in) : in;
    }

    /** Whether a JSON object in UTF-8 is an envelope around an array of entries. */
    public static boolean isEnvelope(byte[] json, int from, int to) {
        return JsonExportSplitter.isEnvelope(
                new EncodedText(json, to, /* isLastChunk= */ true),
                from,
                Math.min(to, from + LogLineReader.LINE_BYTES_MAX));
    }

    public boolean isExport() {
        return export != null;
    }

    /** Returns the next line or entry, or null at the end. */
    public @Nullable String next() throws IOException {
        String text = export == null ? Objects.requireNonNull(lines).next() : nextEntry(export);
        if (text != null) {
            invalidText.add(text, isRest());
        }
        return text;
    }

    private @Nullable String nextEntry(ExportSplitter export) throws IOException {
        String entry = export.next();
        while (entry == null && !ended) {
            int unconsumed = buffer.length - export.offset();
            byte[] next = unconsumed > buffer.length / 2 ? new byte[2 * buffer.length] : buffer;
            System.arraycopy(buffer, export.offset(), next, 0, unconsumed);
            buffer = next;
            int limit = unconsumed + in.readNBytes(buffer, unconsumed, buffer.length - unconsumed);
            ended = limit < buffer.length;
            export.open(new EncodedText(buffer, limit, ended), 0);
            entry = export.next();
        }
        truncatedEntries += export.isTruncated() ? 1 : 0;
        return entry;
    }

    /** Whether the last result of {@link #next} continues the line or entry before it. */
    public boolean isRest() {
        return export == null ? Objects.requireNonNull(lines).isRest() : export.isRest();
    }

    /** Returns the result of {@link #next} as a line, which is marked if it continues the one before it. */
    public @Nullable RawLogLine nextLine() throws IOException {
        String text = next();
        return text == null ? null : RawLogLine.of(text).asRestIf(isRest());
    }

    /** The number of entries that break off at the end of an export. */
    public long cutLines() {
        return truncatedEntries;
    }

    /** The number of lines or entries so far that {@link InvalidTextCounter} counts. */
    public long invalidLines() {
        return invalidText.lines();
    }
}
