package io.synap.logs.export;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.SerializerProvider;
import io.synap.extension.text.SnakeCaseJson;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Writes one row per line, either as JSON Lines or as a single JSON document shaped like a list response. Confined to
 * one thread.
 */
final class JsonRowWriter implements ExportRowWriter {
    private final JsonGenerator json;
    private final SerializerProvider serializers = SnakeCaseJson.MAPPER.getSerializerProviderInstance();
    private final boolean isDocument;
    private boolean isFirst = true;

    JsonRowWriter(OutputStream out, boolean isDocument) throws IOException {
        this.isDocument = isDocument;
        json = SnakeCaseJson.MAPPER.createGenerator(out).setRootValueSeparator(null);
        json.writeRaw(isDocument ? "{\"data\":[\n" : "");
    }

    @Override
    public void add(ExportRow row) throws IOException {
        json.writeRaw(isDocument && !isFirst ? ",\n" : "");
        isFirst = false;
        row.json().serialize(json, serializers);
        json.writeRaw(isDocument ? "" : "\n");
    }

    @Override
    public void end(long rows, long missing) throws IOException {
        if (isDocument) {
            json.writeRaw("\n],\"error\":null,\"metadata\":{\"total\":" + rows + ",\"missing\":" + missing + "}}\n");
        }
        json.flush();
    }

    /** Writes the reason as a last line of invalid JSON. */
    @Override
    public void fail(String reason) throws IOException {
        json.writeRaw((isDocument ? "\n" : "") + reason);
        json.flush();
    }
}
