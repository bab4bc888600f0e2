package io.synap.logs.ingest.shipper;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.Sha256;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.util.List;

/** GELF over HTTP: one message, an array of messages, or messages separated by line feeds or NUL bytes. Stateless. */
final class GelfHttpProtocol implements IngestProtocol {
    @Override
    public String name() {
        return "gelf";
    }

    @Override
    public ExtensionReply.Bytes receive(
            ExtensionRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch) throws IOException {
        byte[] body = payload.bytes();
        boolean isSingleValue = isSingleJsonValue(body);
        for (int position = 0; position < body.length; ) {
            int from = position;
            int to = isSingleValue ? body.length : LazyJsonValue.lineEnd(body, position);
            ingestBatch.readGroup(() -> read(body, from, to, ingestBatch));
            position = to + 1;
        }
        LogIngestBatch.Receipt receipt = ingestBatch.commit();
        return receipt.accepted() == 0 && receipt.rejected() > 0
                ? refuse(request, 400, "", receipt.explanation())
                : IngestProtocol.reply(202, "application/json", SnakeCaseJson.write(receipt));
    }

    /** Whether the body is one JSON object or array, which may span several lines. */
    private static boolean isSingleJsonValue(byte[] body) {
        try {
            int end = LazyJsonValue.parseFirstValue(body, 0, body.length)
                    .validateShallow()
                    .end();
            return LazyJsonValue.skipBlanks(body, end, body.length) == body.length;
        } catch (SynapException e) {
            return false;
        }
    }

    private static void read(byte[] body, int from, int to, LogIngestBatch ingestBatch) {
        for (int position = LazyJsonValue.skipBlanks(body, from, to); position < to; ) {
            LazyJsonValue value = LazyJsonValue.parseFirstValue(body, position, to);
            for (LazyJsonValue message : value.isArray() ? value.elements() : List.of(value)) {
                ingestBatch.read(() -> {
                    RawLogLine line = GelfDecoder.decode(message);
                    ingestBatch.deduplicateIfTimesDiffer(line::timeNanos, () -> Sha256.hex(body));
                    return line;
                });
            }
            position = LazyJsonValue.skipBlanks(body, value.end(), to);
        }
    }
}
