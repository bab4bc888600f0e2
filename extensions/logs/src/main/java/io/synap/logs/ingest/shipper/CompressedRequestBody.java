package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.extension.http.DecompressingInputStream;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.function.LongConsumer;

/**
 * A request body that may be compressed. A first decompression pass only measures the size, so a decompression bomb is
 * rejected before heap is allocated for it. Confined to one thread.
 */
public final class CompressedRequestBody {
    private static final int CHUNK_BYTES = 16 << 10;

    private final byte[] rawBody;
    private final boolean isZlib;
    private final long bytesMax;
    private final LongConsumer reserveHeap;
    private final int size;

    /**
     * @param encoding the Content-Encoding; gzip is also detected without it
     * @param reserveHeap called with the size of each array before it is allocated
     * @throws SynapException UNSUPPORTED_MEDIA_TYPE, MALFORMED, BODY_TOO_LARGE
     */
    CompressedRequestBody(byte[] rawBody, String encoding, long bytesMax, LongConsumer reserveHeap) {
        this.rawBody = rawBody;
        this.bytesMax = Math.min(bytesMax, Integer.MAX_VALUE / 2);
        this.reserveHeap = reserveHeap;
        this.isZlib = switch (encoding.strip().toLowerCase(Locale.ROOT)) {
            // Loki's protobuf decoder handles Snappy itself, but some clients also declare it in this header.
            case "", "identity", "snappy" -> false;
            case "deflate" -> true;
            case "gzip", "x-gzip" -> {
                if (rawBody.length > 0 && !isGzip(rawBody)) {
                    throw malformed("the Content-Encoding is gzip, but the body is not");
                }
                yield false;
            }
            default ->
                throw new SynapException(
                        ErrorCode.UNSUPPORTED_MEDIA_TYPE, "the Content-Encoding must be gzip or deflate");
        };
        this.size = isCompressed() ? measureDecompressedSize() : checkLength(rawBody.length);
    }

    private static boolean isGzip(byte[] bytes) {
        return bytes.length > 1 && bytes[0] == 0x1f && bytes[1] == (byte) 0x8b;
    }

    private boolean isCompressed() {
        return isZlib || isGzip(rawBody);
    }

    private int measureDecompressedSize() {
        byte[] chunk = new byte[CHUNK_BYTES];
        try (InputStream in = open()) {
            int total = in.readNBytes(chunk, 0, 2);
            // Reject nested gzip, which the line reader would decompress without a size limit.
            if (isGzip(chunk)) {
                throw malformed("the body is compressed twice");
            }
            for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
                total = checkLength(total + count);
            }
            return total;
        } catch (IOException e) {
            // An EOFException can lack a message.
            String reason = e instanceof EOFException ? "it is incomplete" : e.getMessage();
            throw malformed("the body cannot be decompressed: " + reason);
        }
    }

    /** @throws SynapException BODY_TOO_LARGE if the length exceeds the limit */
    int checkLength(long length) {
        if (length > bytesMax) {
            throw new SynapException(
                    ErrorCode.BODY_TOO_LARGE,
                    "the body has more than " + bytesMax + " bytes when it is decompressed (logs.request_bytes_max)");
        }
        return (int) length;
    }

    /** The content, as a stream that must be closed. */
    InputStream open() throws IOException {
        InputStream in = new ByteArrayInputStream(rawBody);
        return isGzip(rawBody) ? DecompressingInputStream.gzip(in) : isZlib ? DecompressingInputStream.zlib(in) : in;
    }

    /** The start of the content. */
    byte[] head(int lengthMax) throws IOException {
        byte[] head = new byte[Math.min(size, lengthMax)];
        try (InputStream in = open()) {
            in.readNBytes(head, 0, head.length);
        }
        return head;
    }

    /** The whole content. */
    public byte[] bytes() throws IOException {
        if (!isCompressed()) {
            return rawBody;
        }
        reserveHeap.accept(size);
        return head(size);
    }

    /** Returns the content in UTF-8. The size limit applies to the result too. */
    CompressedRequestBody toUtf8(TextEncoding encoding) throws IOException {
        byte[] text;
        try (InputStream in = encoding.toUtf8(open())) {
            text = allocate(checkLength(in.transferTo(OutputStream.nullOutputStream())));
        }
        try (InputStream in = encoding.toUtf8(open())) {
            in.readNBytes(text, 0, text.length);
        }
        return new CompressedRequestBody(text, "", bytesMax, reserveHeap);
    }

    /** Reserves heap for an array and allocates it, for callers that use another compression codec. */
    byte[] allocate(int length) {
        reserveHeap.accept(length);
        return new byte[length];
    }
}
