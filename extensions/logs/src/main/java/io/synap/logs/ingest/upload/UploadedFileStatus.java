package io.synap.logs.ingest.upload;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogSourceProgress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A file with its progress. Immutable. */
record UploadedFileStatus(UploadedFileMetadata file, String status, UploadedFileWarnings warnings) {
    private static final String RECEIVING = "receiving";
    private static final String PROCESSING = "processing";
    private static final String COMPLETED = "completed";
    private static final String FAILED = "failed";

    static final ListQuerySchema<UploadedFileStatus> FIELDS = ListQuerySchema.<UploadedFileStatus>of(
                    "id", row -> row.file().id())
            .text("name", row -> row.file().name())
            .ranked("status", List.of(RECEIVING, PROCESSING, COMPLETED, FAILED), UploadedFileStatus::status)
            .text("error", row -> row.file().error())
            .integer("bytes", row -> row.file().bytes())
            .integer("lines", UploadedFileStatus::lines)
            .integer("lines_processed", row -> row.state().lines())
            .time("created_ms", row -> row.file().createdMillis())
            .time("ended_ms", row -> row.file().endedMillis())
            .time("deleted_ms", row -> row.file().deletedMillis())
            .searching("name")
            .orderedBy("created_ms", true);

    /**
     * @param upload null if it does not run on this server
     * @param committed the first offset of the input that is not processed
     */
    static UploadedFileStatus of(
            UploadedFileMetadata file,
            @Nullable LogFileUpload upload,
            boolean isPrimary,
            long committed,
            UploadedFileWarnings warnings) {
        if (file.endedMillis() != 0) {
            String status = committed > file.lastOffset() ? COMPLETED : PROCESSING;
            return new UploadedFileStatus(file, file.error().isEmpty() ? status : FAILED, warnings);
        }
        if (upload != null) {
            return new UploadedFileStatus(file.ended(upload.bytes(), upload.lines(), -1, "", 0), RECEIVING, warnings);
        }
        return isPrimary
                ? new UploadedFileStatus(
                        file.ended(0, 0, -1, "the server has stopped or could not write during the upload", 0),
                        FAILED,
                        warnings)
                : new UploadedFileStatus(file, RECEIVING, warnings);
    }

    LogSourceProgress state() {
        return warnings.state(file);
    }

    /** After a crash only the worker knows how many were kept. */
    long lines() {
        return Math.max(file.lines(), state().lines());
    }

    ObjectNode json() {
        LogSourceProgress state = state();
        ObjectNode json = SnakeCaseJson.object()
                .put("id", file.id())
                .put("project", file.project())
                .put("name", file.name())
                .put("status", status)
                .put("bytes", file.bytes())
                .put("lines", lines())
                .put("lines_processed", state.lines())
                .put("entries", state.entries())
                .put("created_ms", file.createdMillis());
        json.set("formats", SnakeCaseJson.tree(state.formats()));
        json.set("problems", SnakeCaseJson.tree(state.problems()));
        warnings.all(file).forEach(each -> json.withArrayProperty("warnings").add(each));
        if (!file.error().isEmpty()) {
            json.put("error", file.error());
        }
        if (file.endedMillis() != 0) {
            json.put("ended_ms", file.endedMillis());
        }
        return file.deletedMillis() == 0 ? json : json.put("deleted_ms", file.deletedMillis());
    }
}
