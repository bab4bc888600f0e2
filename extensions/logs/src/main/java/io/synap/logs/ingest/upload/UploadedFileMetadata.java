package io.synap.logs.ingest.upload;

import io.synap.logs.store.ProjectMetadataStore;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The stored metadata of an uploaded file. The content is kept only as log records. Immutable.
 *
 * @param bytes the size as sent; 0 until the upload ends
 * @param lines the lines appended to the project's input; 0 until the upload ends
 * @param lastOffset the input offset of the last batch; -1 if unknown
 * @param error why the upload failed; empty otherwise
 * @param endedMillis when the upload ended; 0 while it runs, or if the server stopped during it
 * @param deletedMillis when the file was soft-deleted; 0 otherwise
 * @param isAtomic whether the lines are removed if the upload fails; stored files that lack the field keep them
 * @param firstId the id of the first file of its request, if that is another file
 */
public record UploadedFileMetadata(
        String project,
        String id,
        String name,
        long bytes,
        long lines,
        long lastOffset,
        String error,
        long createdMillis,
        long endedMillis,
        long deletedMillis,
        boolean isAtomic,
        @Nullable String firstId) {
    public static final ProjectMetadataStore.Kind<UploadedFileMetadata> KIND =
            new ProjectMetadataStore.Kind<>("file", UploadedFileMetadata.class);

    /** Returns the ids of a project's soft-deleted files, whose records are hidden. */
    public static Set<String> deletedIds(ProjectMetadataStore metadata, String project) {
        return metadata.list(KIND, project).stream()
                .filter(file -> file.deletedMillis() != 0)
                .map(UploadedFileMetadata::id)
                .collect(Collectors.toSet());
    }

    /** Identifies the request that has uploaded the file. */
    String request() {
        return firstId == null ? id : firstId;
    }

    UploadedFileMetadata withResult(long totalBytes, long totalLines, long offset, String errorMessage, long millis) {
        return new UploadedFileMetadata(
                project,
                id,
                name,
                totalBytes,
                totalLines,
                offset,
                errorMessage,
                createdMillis,
                millis,
                deletedMillis,
                isAtomic,
                firstId);
    }

    UploadedFileMetadata withDeletedMillis(long millis) {
        return new UploadedFileMetadata(
                project,
                id,
                name,
                bytes,
                lines,
                lastOffset,
                error,
                createdMillis,
                endedMillis,
                millis,
                isAtomic,
                firstId);
    }
}
