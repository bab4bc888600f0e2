package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;

/** Another product's ingest protocol, with the responses that its clients expect. Stateless. */
interface IngestProtocol {
    /** The source of its lines if the request names none. */
    String name();

    /** Reads the lines, commits them and answers. */
    ExtensionReply.Bytes receive(ExtensionRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch)
            throws IOException;

    /** The answer to a request that has failed as a whole. */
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
