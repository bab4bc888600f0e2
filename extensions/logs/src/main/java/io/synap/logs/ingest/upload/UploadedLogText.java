package io.synap.logs.ingest.upload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.LogLineReader;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/** The text of an uploaded file: decompressed, limited in size, and checked for its type. Confined to one thread. */
public final class UploadedLogText implements AutoCloseable {
    private static final int SAMPLE_BYTES = 8 << 10;
    /** Random bytes have about 11 % of control characters. */
    private static final int CONTROL_PERCENT_MAX = 5;

    private static final int CONTROLS_ALWAYS_ALLOWED = 4;
    private static final String TEXT_CONTROLS = "\t\r\f\b\u0007\u001b";
    private static final String GZIP = "\u001f\u008b";

    /** @param magic bytes as the characters of ISO 8859-1 */
    private record Signature(String kind, int offset, String magic) {}

    private static final List<Signature> SIGNATURES = List.of(
            new Signature("a PNG image", 0, "\u0089PNG"),
            new Signature("a JPEG image", 0, "\u00ff\u00d8\u00ff"),
            new Signature("a GIF image", 0, "GIF87a"),
            new Signature("a GIF image", 0, "GIF89a"),
            new Signature("a PDF document", 0, "%PDF-"),
            new Signature("a ZIP archive", 0, "PK\u0003\u0004"),
            new Signature("a tar archive", 257, "ustar\0"),
            new Signature("a tar archive", 257, "ustar  \0"),
            new Signature("a 7-Zip archive", 0, "7z\u00bc\u00af"),
            new Signature("compressed with bzip2", 4, "1AY&SY"),
            new Signature("compressed with xz", 0, "\u00fd7zXZ"),
            new Signature("compressed with Zstandard", 0, "(\u00b5/\u00fd"),
            new Signature("compressed with gzip more than once", 0, GZIP),
            new Signature("an executable", 0, "\u007fELF"),
            new Signature("an executable", 0, "MZ\u0090\0"),
            new Signature("a binary journal of systemd", 0, "LPKSHHRH"),
            new Signature("a binary event log of Windows", 0, "ElfFile\0"));

    private final InputStream content;

    /** @param bytesMax reading more, before or after the decompression, throws BODY_TOO_LARGE */
    public UploadedLogText(InputStream file, long bytesMax) throws IOException {
        BufferedInputStream in = new BufferedInputStream(file);
        this.content = new String(peek(in, GZIP.length()), ISO_8859_1).equals(GZIP)
                ? LimitedInputStream.gunzip(in, bytesMax)
                : new LimitedInputStream(in, bytesMax);
    }

    /**
     * @param toUtf8 converts the decompressed content from its encoding
     * @throws SynapException UNSUPPORTED_MEDIA_TYPE if the start of the file is not text; INVALID_ARGUMENT if it is empty
     */
    public LogFileReader lines(UnaryOperator<InputStream> toUtf8) throws IOException {
        BufferedInputStream encoded = new BufferedInputStream(content, SAMPLE_BYTES);
        String start = new String(peek(encoded, SAMPLE_BYTES), ISO_8859_1);
        if (start.isEmpty()) {
            throw ExtensionRequest.invalid("the file is empty");
        }
        for (Signature signature : SIGNATURES) {
            if (start.startsWith(signature.magic(), signature.offset())) {
                throw refusal(signature.kind());
            }
        }
        BufferedInputStream in = new BufferedInputStream(toUtf8.apply(encoded), SAMPLE_BYTES);
        skipHole(in);
        byte[] sample = peek(in, SAMPLE_BYTES);
        // The reader would decompress gzip that follows a hole without a size limit.
        if (sample.length == 0 || new String(sample, ISO_8859_1).startsWith(GZIP) || isBinary(sample)) {
            throw refusal("binary, or UTF-16 without a byte order mark, which needs the encoding UTF-16LE or UTF-16BE");
        }
        return new LogFileReader(in);
    }

    /** Skips leading NUL bytes, which appear if a log was truncated while being written. */
    private static void skipHole(InputStream in) throws IOException {
        int zeros = SAMPLE_BYTES;
        while (zeros == SAMPLE_BYTES) {
            int firstNonZero = Arrays.mismatch(peek(in, SAMPLE_BYTES), new byte[SAMPLE_BYTES]);
            zeros = firstNonZero < 0 ? SAMPLE_BYTES : firstNonZero;
            in.skipNBytes(zeros);
        }
    }

    private static boolean isBinary(byte[] sample) throws IOException {
        LogLineReader lines = new LogLineReader(new ByteArrayInputStream(sample));
        long chars = 0;
        long controls = 0;
        for (String line = lines.next(); line != null; line = lines.next()) {
            chars += line.length() + 1;
            controls += line.chars()
                    .filter(c -> c < ' ' && TEXT_CONTROLS.indexOf(c) < 0)
                    .count();
        }
        return controls > CONTROLS_ALWAYS_ALLOWED && controls * 100 > chars * CONTROL_PERCENT_MAX;
    }

    private static byte[] peek(InputStream in, int length) throws IOException {
        in.mark(length);
        byte[] start = in.readNBytes(length);
        in.reset();
        return start;
    }

    private static SynapException refusal(String kind) {
        return new SynapException(
                ErrorCode.UNSUPPORTED_MEDIA_TYPE,
                "the file is " + kind + "; a log must be text, which can be compressed with gzip");
    }

    @Override
    public void close() throws IOException {
        content.close();
    }
}
