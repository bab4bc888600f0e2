package io.synap.logs.ingest.source;

import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;

/** A source's project, as the sink for its lines and its position. Its methods wait for the server. Thread-safe. */
interface LogSourceSink {
    /** Lines that are committed atomically. Confined to one thread. */
    interface Lines {
        void add(RawLogLine line);

        void count(IngestProblem problem, long lines);

        boolean isBacklogFull();

        /** After a failure the lines may be stored or not, which {@link LogSourceSink#position} tells. */
        void commit(String position);

        /** Repeats a commit that has failed and was not stored. */
        void commitAgain();
    }

    Lines lines();

    /** That of the last commit; empty if there was none. */
    String position();

    static LogSourceSink of(LogProjectStore store, LogSourceDefinition source) {
        // A deleted source with the same id can have left its position.
        String prefix = source.createdMillis() + ":";
        return new LogSourceSink() {
            @Override
            public Lines lines() {
                return new IntakeLines(new LogIngester(store, source.project(), source.id(), source.type()), prefix);
            }

            @Override
            public String position() {
                String stored = store.rooms(source.project()).position(source.id());
                return stored.startsWith(prefix) ? stored.substring(prefix.length()) : "";
            }
        };
    }

    /** @param prefix of its positions */
    record IntakeLines(LogIngester intake, String prefix) implements Lines {
        @Override
        public void add(RawLogLine line) {
            intake.add(line);
        }

        @Override
        public void count(IngestProblem problem, long lines) {
            intake.count(problem, lines);
        }

        @Override
        public boolean isBacklogFull() {
            return intake.isBacklogFull();
        }

        @Override
        public void commit(String position) {
            var _ = intake.commit(prefix + position, false);
        }

        @Override
        public void commitAgain() {
            var _ = intake.commit("", false);
        }
    }
}
