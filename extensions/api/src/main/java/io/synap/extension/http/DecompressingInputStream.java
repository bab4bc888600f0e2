package io.synap.extension.http;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import java.util.zip.ZipException;

/**
 * Decompresses concatenated gzip members (RFC 1952) or zlib streams (RFC 1950). Trailing data other than zeros and
 * whitespace causes an IOException. Confined to one thread.
 *
 * <p>The JDK streams are unsuitable: they end silently at a corrupt header or preset dictionary, and the gzip stream
 * recurses for each empty member.
 */
public final class DecompressingInputStream extends InputStream {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final String PADDING = "\0 \t\r\n";

    /** The header bytes ID1, ID2 and CM (deflate), in little-endian order. */
    private static final int GZIP_START = 0x088b1f;

    // The flags of a gzip header.
    private static final int FHCRC = 2;
    private static final int FEXTRA = 4;
    private static final int FNAME = 8;
    private static final int FCOMMENT = 16;

    /** MTIME, XFL and OS. */
    private static final int IGNORED_HEADER_BYTES = 6;

    private final InputStream in;
    private final boolean isGzip;
    private final Inflater inflater;
    private final CRC32 checksum = new CRC32();

    /**
     * A plain array, because the web console also runs this class and TeaVM's inflater does not accept a ByteBuffer.
     */
    private final byte[] input = new byte[BUFFER_BYTES];

    private int position;
    private int limit;
    private boolean hasEnded;

    private DecompressingInputStream(InputStream in, boolean isGzip) throws IOException {
        this.in = in;
        this.isGzip = isGzip;
        // Read the header before allocating the inflater, which would leak if the constructor threw.
        if (isGzip) {
            skipHeader();
        }
        this.inflater = new Inflater(isGzip);
    }

    /** Opens a gzip stream and reads its first header immediately. */
    public static InputStream gzip(InputStream in) throws IOException {
        return new DecompressingInputStream(in, /* isGzip= */ true);
    }

    public static InputStream zlib(InputStream in) throws IOException {
        return new DecompressingInputStream(in, /* isGzip= */ false);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        while (!hasEnded && length > 0) {
            if (inflater.finished()) {
                endMember();
            } else if (inflater.needsDictionary()) {
                throw new ZipException("it needs a preset dictionary");
            } else if (!hasInput()) {
                // The stream is truncated, because at least the trailer must follow. TeaVM's inflater fails if called
                // without input.
                throw new EOFException();
            } else {
                int count = inflate(into, offset, length);
                if (count > 0) {
                    checksum.update(into, offset, count);
                    return count;
                }
            }
        }
        return length == 0 ? 0 : -1;
    }

    private int inflate(byte[] into, int offset, int length) throws ZipException {
        try {
            inflater.setInput(input, position, limit - position);
            int count = inflater.inflate(into, offset, length);
            position = limit - inflater.getRemaining();
            return count;
        } catch (DataFormatException e) {
            throw new ZipException(e.getMessage());
        }
    }

    private void startMember() throws IOException {
        if (isGzip) {
            skipHeader();
        }
        checksum.reset();
        inflater.reset();
    }

    private void skipHeader() throws IOException {
        if (readLittleEndian(3) != GZIP_START) {
            throw new ZipException("a gzip header is missing or damaged");
        }
        long flags = readLittleEndian(1);
        skipInput(IGNORED_HEADER_BYTES);
        skipInput((flags & FEXTRA) == 0 ? 0 : readLittleEndian(2));
        // Skip the zero-terminated file name and comment, if present.
        for (int remainingStrings = Long.bitCount(flags & (FNAME | FCOMMENT)); remainingStrings > 0; ) {
            remainingStrings -= readLittleEndian(1) == 0 ? 1 : 0;
        }
        skipInput((flags & FHCRC) == 0 ? 0 : 2);
    }

    private void endMember() throws IOException {
        if (isGzip
                && (readLittleEndian(4) != checksum.getValue()
                        || readLittleEndian(4) != (inflater.getBytesWritten() & 0xffffffffL))) {
            throw new ZipException("a gzip member has a wrong checksum or size");
        }
        while (hasInput()) {
            if (PADDING.indexOf(input[position] & 0xff) < 0) {
                startMember();
                return;
            }
            skipInput(1);
        }
        hasEnded = true;
    }

    private void skipInput(long bytes) throws IOException {
        for (long i = 0; i < bytes; i++) {
            var _ = readLittleEndian(1);
        }
    }

    /** Reads an unsigned little-endian integer. */
    private long readLittleEndian(int bytes) throws IOException {
        long number = 0;
        for (int i = 0; i < bytes; i++) {
            if (!hasInput()) {
                throw new EOFException();
            }
            number |= (input[position++] & 0xffL) << (Byte.SIZE * i);
        }
        return number;
    }

    /** Refills the buffer if it is empty. */
    private boolean hasInput() throws IOException {
        if (position == limit) {
            limit = Math.max(in.read(input), 0);
            position = 0;
        }
        return position < limit;
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        in.close();
    }
}
