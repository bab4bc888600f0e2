package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;

/** Another product's ingest protocol, with the responses that its clients expect. Stateless. */
interface IngestProtocol {
    /** The protocol name, which is also the default source id. */
    String name();

    /** Decodes and commits the lines, and returns the response. */
    ExtensionReply.Bytes receive(ExtensionRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch)
            throws IOException;

    /** Builds the error response for a request that failed as a whole. */
    default ExtensionReply.Bytes refuse(ExtensionRequest request, int status, String code, String message) {
        return reply(status, "text/plain; charset=utf-8", (message + "\n").getBytes(UTF_8));
    }

    static boolean isRetryable(int status) {
        return status == 429 || status == 503;
    }

    static ExtensionReply.Bytes reply(int status, String contentType, byte[] body) {
        return new ExtensionReply.Bytes(status, Map.of("Content-Type", contentType), ByteBuffer.wrap(body));
    }
}
