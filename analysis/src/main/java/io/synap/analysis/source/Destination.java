package io.synap.analysis.source;

import io.synap.analysis.ingest.Intake;
import io.synap.analysis.parse.Received;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.Problem;
import io.synap.analysis.store.Source;

/** A source's project, as the sink for its lines and its position. Its methods wait for the server. Thread-safe. */
interface Destination {
    /** Lines that are committed atomically. Confined to one thread. */
    interface Lines {
        void add(Received line);

        void count(Problem problem, long lines);

        boolean isBacklogFull();

        /** After a failure the lines may be stored or not, which {@link Destination#position} tells. */
        void commit(String position);

        /** Repeats a commit that has failed and was not stored. */
        void commitAgain();
    }

    Lines lines();

    /** That of the last commit; empty if there was none. */
    String position();

    static Destination of(LogStore store, Source source) {
        // A deleted source with the same id can have left its position.
        String prefix = source.createdMillis() + ":";
        return new Destination() {
            @Override
            public Lines lines() {
                return new IntakeLines(new Intake(store, source.project(), source.id(), source.type()), prefix);
            }

            @Override
            public String position() {
                String stored = store.rooms(source.project()).position(source.id());
                return stored.startsWith(prefix) ? stored.substring(prefix.length()) : "";
            }
        };
    }

    /** @param prefix of its positions */
    record IntakeLines(Intake intake, String prefix) implements Lines {
        @Override
        public void add(Received line) {
            intake.add(line);
        }

        @Override
        public void count(Problem problem, long lines) {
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
