package io.synap.logs.ingest.source;

import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;

/** Stores a source's lines and read position in its project. Methods block. Thread-safe. */
interface LogSourceSink {
    /** Lines that are committed atomically. Confined to one thread. */
    interface Batch {
        void add(RawLogLine line);

        void count(IngestProblem problem, long lines);

        boolean isBacklogFull();

        /**
         * Commits the lines with the position. After a failure the outcome is unknown; {@link LogSourceSink#position}
         * shows whether they were stored.
         */
        void commit(String position);

        /** Repeats a commit that has failed and was not stored. */
        void retryCommit();
    }

    Batch newBatch();

    /** The last committed position; empty if nothing has been committed. */
    String position();

    /** The last stored positions of displaced files. */
    List<LogFileTailer.FilePosition> displacedPositions();

    /** Replaces the positions of displaced files durably. All lines before them must be committed. */
    void storeDisplacedPositions(List<LogFileTailer.FilePosition> positions);

    static LogSourceSink of(LogProjectStore store, LogSourceDefinition source) {
        // The prefix keeps a source from inheriting the position of a deleted source with the same id.
        String positionPrefix = source.createdMillis() + ":";
        ProjectMetadataStore metadata = store.metadata();
        return new LogSourceSink() {
            @Override
            public Batch newBatch() {
                return new IngesterBatch(
                        new LogIngester(store, source.project(), source.id(), source.type()), positionPrefix);
            }

            @Override
            public String position() {
                String stored = store.rooms(source.project()).readResumePosition(source.id());
                return stored.startsWith(positionPrefix) ? stored.substring(positionPrefix.length()) : "";
            }

            @Override
            public List<LogFileTailer.FilePosition> displacedPositions() {
                return DisplacedFilePositions.read(metadata, source);
            }

            @Override
            public void storeDisplacedPositions(List<LogFileTailer.FilePosition> positions) {
                metadata.addToProject(
                        source.project(), () -> DisplacedFilePositions.write(metadata, source, positions));
            }
        };
    }

    /** @param positionPrefix prepended to each committed position */
    record IngesterBatch(LogIngester ingester, String positionPrefix) implements Batch {
        @Override
        public void add(RawLogLine line) {
            ingester.add(line);
        }

        @Override
        public void count(IngestProblem problem, long lines) {
            ingester.countProblem(problem, lines);
        }

        @Override
        public boolean isBacklogFull() {
            return ingester.isBacklogFull();
        }

        @Override
        public void commit(String position) {
            var _ = ingester.commit(positionPrefix + position, /* last= */ false);
        }

        @Override
        public void retryCommit() {
            var _ = ingester.commit("", /* last= */ false);
        }
    }
}
