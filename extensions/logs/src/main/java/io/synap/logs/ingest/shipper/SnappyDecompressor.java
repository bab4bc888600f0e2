package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.airlift.compress.v3.MalformedInputException;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.synap.protocol.error.SynapException;

/** Decompresses a request body in Snappy's block format, within the size limit of the request. Stateless. */
final class SnappyDecompressor {
    /** The maximum compression ratio: a three-byte copy element produces at most 64 bytes. */
    private static final int EXPANSION_MAX = 22;

    private static final String NOT_SNAPPY = "the body is neither JSON nor in Snappy's block format";

    private SnappyDecompressor() {}

    /**
     * @param payload limits the size of the result
     * @throws SynapException MALFORMED, BODY_TOO_LARGE
     */
    static byte[] decompress(byte[] compressed, CompressedRequestBody payload) {
        SnappyJavaDecompressor snappy = new SnappyJavaDecompressor();
        try {
            int length = payload.checkLength(snappy.getUncompressedLength(compressed, 0));
            if (length > (long) EXPANSION_MAX * compressed.length) {
                throw malformed(NOT_SNAPPY);
            }
            byte[] plain = payload.allocate(length);
            var _ = snappy.decompress(compressed, 0, compressed.length, plain, 0, length);
            return plain;
        } catch (MalformedInputException _) {
            throw malformed(NOT_SNAPPY);
        }
    }
}
