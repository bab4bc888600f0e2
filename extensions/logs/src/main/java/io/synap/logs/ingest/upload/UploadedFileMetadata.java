package io.synap.logs.ingest.upload;

import io.synap.logs.store.ProjectMetadataStore;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An uploaded file, as the metadata store has it. Its content is kept only as records. Immutable.
 *
 * @param bytes as they were sent; 0 until the upload has ended
 * @param lines that are in the input of the project; 0 until the upload has ended
 * @param lastOffset of its last batch in the input; -1 if that is not known
 * @param error why the upload has failed; empty if it has not
 * @param endedMillis when the upload has ended; 0 while it runs, and if the server has stopped during it
 * @param deletedMillis when it was deleted softly; 0 if it was not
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
        long deletedMillis) {
    public static final ProjectMetadataStore.Kind<UploadedFileMetadata> KIND =
            new ProjectMetadataStore.Kind<>("file", UploadedFileMetadata.class);

    /** The files of a project that are deleted softly, and whose records are therefore hidden. */
    public static Set<String> deletedIds(ProjectMetadataStore metadata, String project) {
        return metadata.list(KIND, project).stream()
                .filter(file -> file.deletedMillis() != 0)
                .map(UploadedFileMetadata::id)
                .collect(Collectors.toSet());
    }

    UploadedFileMetadata withResult(long totalBytes, long totalLines, long offset, String errorMessage, long millis) {
        return new UploadedFileMetadata(
                project, id, name, totalBytes, totalLines, offset, errorMessage, createdMillis, millis, deletedMillis);
    }

    UploadedFileMetadata withDeletedMillis(long millis) {
        return new UploadedFileMetadata(
                project, id, name, bytes, lines, lastOffset, error, createdMillis, endedMillis, millis);
    }
}
