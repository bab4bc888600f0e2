package io.synap.analysis.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.analysis.command.LogCommandReply;
import io.synap.analysis.command.LogCommandRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;

/** Another product's ingest protocol, with the responses that its clients expect. Stateless. */
interface IngestProtocol {
    /** The source of its lines if the request names none. */
    String name();

    /** Reads the lines, commits them and answers. */
    LogCommandReply.Bytes receive(LogCommandRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch)
            throws IOException;

    /** The answer to a request that has failed as a whole. */
    default LogCommandReply.Bytes refuse(LogCommandRequest request, int status, String code, String message) {
        return reply(status, "text/plain; charset=utf-8", (message + "\n").getBytes(UTF_8));
    }

    static boolean isTemporary(int status) {
        return status == 429 || status == 503;
    }

    static LogCommandReply.Bytes reply(int status, String contentType, byte[] body) {
        return new LogCommandReply.Bytes(status, Map.of("Content-Type", contentType), ByteBuffer.wrap(body));
    }
}
