package io.synap.logs.ingest.source;

import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;

/**
 * The positions of a source in the files that newer files have displaced from its tailed set. They are stored apart
 * from the source's position, because they change rarely and every commit repeats that position. Immutable.
 *
 * @param sourceCreatedMillis tells the source from a deleted one with its id
 * @param files the least recently displaced file first
 */
record DisplacedFilePositions(long sourceCreatedMillis, List<LogFileTailer.FilePosition> files) {
    static final ProjectMetadataStore.Kind<DisplacedFilePositions> KIND =
            new ProjectMetadataStore.Kind<>("displaced-files", DisplacedFilePositions.class);
}
