package io.synap.logs.mining.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.parse.DateOrderProbe;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.SynapException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a file, and tells the parser with the first line in which order the file writes day and month. The proof
 * of that order often comes only at midnight, so the lines before it are read ahead and kept compressed. Confined to one
 * thread.
 */
public final class UploadedLineReader {
    /** The limit for the compressed lines that are read ahead. Logs shrink to about a tenth. */
    private static final int AHEAD_BYTES_MAX = 4 << 20;

    private final LogFileReader file;
    private final DateOrderProbe dateOrder;
    private final DataInputStream ahead;
    private long linesAhead;
    private boolean isFirstLine = true;
    private boolean hasEnded;
    /** The failure that ended the reading ahead. It is thrown after the lines before it. */
    private @Nullable Exception failure;

    public UploadedLineReader(LogFileReader file, long nowMillis) throws IOException {
        this.file = file;
        dateOrder = new DateOrderProbe(nowMillis);
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (Deflater deflater = new Deflater(Deflater.BEST_SPEED);
                DataOutputStream out = new DataOutputStream(
                        new BufferedOutputStream(new DeflaterOutputStream(compressed, deflater)))) {
            while (!hasEnded && dateOrder.needsMoreLines() && compressed.size() < AHEAD_BYTES_MAX) {
                readAhead(out);
            }
        }
        ahead = new DataInputStream(
                new BufferedInputStream(new InflaterInputStream(new ByteArrayInputStream(compressed.toByteArray()))));
    }

    private void readAhead(DataOutputStream out) throws IOException {
        String line = null;
        try {
            line = file.next();
        } catch (IOException | SynapException e) {
            failure = e;
        }
        hasEnded = line == null;
        if (line != null) {
            dateOrder.add(line);
            byte[] bytes = line.getBytes(UTF_8);
            out.writeBoolean(file.isRest());
            out.writeInt(bytes.length);
            out.write(bytes);
            linesAhead++;
        }
    }

    /** Returns the next line, or null at the end. */
    public @Nullable RawLogLine next() throws IOException {
        if (linesAhead > 0) {
            boolean isRest = ahead.readBoolean();
            String text = new String(ahead.readNBytes(ahead.readInt()), UTF_8);
            RawLogLine line = isFirstLine
                    ? dateOrder.firstLine(text)
                    : RawLogLine.of(text).asRestIf(isRest);
            isFirstLine = false;
            if (--linesAhead == 0) {
                ahead.close();
            }
            return line;
        }
        if (failure instanceof IOException e) {
            throw e;
        } else if (failure instanceof SynapException e) {
            throw e;
        }
        return hasEnded ? null : file.nextLine();
    }
}
