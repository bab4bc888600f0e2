package io.synap.logs.ingest.upload;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogSourceProgress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A file with its progress. Immutable. */
record UploadedFileStatus(UploadedFileMetadata file, String status, UploadedFileWarnings warnings) {
    /** The error of an upload that has ended without a result. */
    static final String ABANDONED = "the server has stopped or could not write during the upload";

    private static final String RECEIVING = "receiving";
    private static final String PROCESSING = "processing";
    private static final String COMPLETED = "completed";
    private static final String FAILED = "failed";

    static final ListQuerySchema<UploadedFileStatus> FIELDS = ListQuerySchema.<UploadedFileStatus>of(
                    "id", row -> row.file().id())
            .text("name", row -> row.file().name())
            .orderedEnum("status", List.of(RECEIVING, PROCESSING, COMPLETED, FAILED), UploadedFileStatus::status)
            .text("error", row -> row.file().error())
            .integer("bytes", row -> row.file().bytes())
            .integer("lines", UploadedFileStatus::lines)
            .integer("lines_processed", row -> row.progress().lines())
            .time("created_ms", row -> row.file().createdMillis())
            .time("ended_ms", row -> row.file().endedMillis())
            .time("deleted_ms", row -> row.file().deletedMillis())
            .searching("name")
            .orderedBy("created_ms", /* descending= */ true);

    /**
     * @param upload the active upload; null if none runs on this server
     * @param committedOffset the first unprocessed input offset
     */
    static UploadedFileStatus of(
            UploadedFileMetadata file,
            @Nullable LogFileUpload upload,
            boolean isPrimary,
            long committedOffset,
            UploadedFileWarnings warnings) {
        if (file.endedMillis() != 0) {
            String status = committedOffset > file.lastOffset() ? COMPLETED : PROCESSING;
            return new UploadedFileStatus(file, file.error().isEmpty() ? status : FAILED, warnings);
        }
        if (upload != null) {
            return new UploadedFileStatus(
                    file.withResult(upload.bytes(), upload.lines(), -1, "", 0), RECEIVING, warnings);
        }
        return isPrimary
                ? new UploadedFileStatus(
                        file.withResult(
                                /* totalBytes= */ 0,
                                /* totalLines= */ 0,
                                /* offset= */ -1,
                                ABANDONED + (file.isAtomic() ? "; the project's next upload removes its lines" : ""),
                                /* millis= */ 0),
                        FAILED,
                        warnings)
                : new UploadedFileStatus(file, RECEIVING, warnings);
    }

    LogSourceProgress progress() {
        return warnings.progress(file);
    }

    /** The number of stored lines. After a crash only the worker's progress has this count. */
    long lines() {
        return Math.max(file.lines(), progress().lines());
    }

    ObjectNode toJson() {
        LogSourceProgress progress = progress();
        ObjectNode json = SnakeCaseJson.object()
                .put("id", file.id())
                .put("project", file.project())
                .put("name", file.name())
                .put("status", status)
                .put("bytes", file.bytes())
                .put("lines", lines())
                .put("lines_processed", progress.lines())
                .put("entries", progress.entries())
                .put("created_ms", file.createdMillis());
        json.set("formats", SnakeCaseJson.tree(progress.formats()));
        json.set("problems", SnakeCaseJson.tree(progress.problems()));
        warnings.allWarnings(file)
                .forEach(warning -> json.withArrayProperty("warnings").add(warning));
        if (!file.error().isEmpty()) {
            json.put("error", file.error());
        }
        if (file.endedMillis() != 0) {
            json.put("ended_ms", file.endedMillis());
        }
        return file.deletedMillis() == 0 ? json : json.put("deleted_ms", file.deletedMillis());
    }
}
