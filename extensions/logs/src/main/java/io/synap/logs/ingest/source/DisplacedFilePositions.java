package io.synap.logs.ingest.source;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A page of a source's positions in the files that newer files have displaced from its tailed set. They are stored
 * apart from the source's position, because they change rarely and every commit repeats that position. Immutable.
 *
 * @param sourceCreatedMillis tells the source from a deleted one with its id
 * @param files the least recently displaced file first
 */
record DisplacedFilePositions(long sourceCreatedMillis, List<LogFileTailer.FilePosition> files) {
    /** A page is one event. It ends after the position that reaches this size, which can have a CSV header. */
    private static final int PAGE_BYTES = 128 << 10;

    private static final ProjectMetadataStore.Kind<DisplacedFilePositions> KIND =
            new ProjectMetadataStore.Kind<>("displaced-files", DisplacedFilePositions.class);

    private static String pageId(LogSourceDefinition source, int page) {
        return page == 0 ? source.id() : source.id() + "/" + page;
    }

    private static List<DisplacedFilePositions> pages(ProjectMetadataStore metadata, LogSourceDefinition source) {
        return Stream.iterate(0, page -> page + 1)
                .map(page -> metadata.find(KIND, source.project(), pageId(source, page)))
                .takeWhile(Optional::isPresent)
                .map(Optional::orElseThrow)
                .toList();
    }

    static List<LogFileTailer.FilePosition> read(ProjectMetadataStore metadata, LogSourceDefinition source) {
        return pages(metadata, source).stream()
                .filter(page -> page.sourceCreatedMillis == source.createdMillis())
                .flatMap(page -> page.files.stream())
                .toList();
    }

    /**
     * Writes the pages that have changed, in ascending order. A position that moves to an earlier page is therefore not
     * lost in a crash, and one that moves to the end is still in the source's own position.
     */
    static void write(
            ProjectMetadataStore metadata, LogSourceDefinition source, List<LogFileTailer.FilePosition> positions) {
        List<DisplacedFilePositions> stored = pages(metadata, source);
        int number = 0;
        for (int from = 0, to = 0; from < positions.size(); from = to, number++) {
            for (int bytes = 0; to < positions.size() && bytes < PAGE_BYTES; to++) {
                bytes += SnakeCaseJson.write(positions.get(to)).length;
            }
            var page = new DisplacedFilePositions(source.createdMillis(), List.copyOf(positions.subList(from, to)));
            if (number >= stored.size() || !page.equals(stored.get(number))) {
                metadata.put(KIND, source.project(), pageId(source, number), page);
            }
        }
        for (int unused = stored.size() - 1; unused >= number; unused--) {
            metadata.remove(KIND, source.project(), pageId(source, unused));
        }
    }
}
