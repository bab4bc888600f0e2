package io.synap.analysis.classify;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.pattern.PatternSummary;
import io.synap.analysis.pattern.SampledPattern;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Classifies stored patterns, with one cache for all projects. Thread-safe. */
public final class PatternClasses {
    /** The fields that {@link Classified#toJson} adds, as a command declares them. */
    public static final String FIELDS = "category:string class_severity:string confidence:any evidence:array";

    private final LogStore store;
    private @Nullable ClassCache cache;

    /** A pattern with its class, which is found when it is needed. Confined to one thread. */
    public final class Classified {
        private final SampledPattern pattern;
        private final Classifier classifier;
        private final long version;
        private @Nullable Classification brief;

        private Classified(SampledPattern pattern, Classifier classifier, long version) {
            this.pattern = pattern;
            this.classifier = classifier;
            this.version = version;
        }

        public PatternSummary summary() {
            return pattern.summary();
        }

        /** Without the evidence, and fast. */
        public Classification brief() {
            if (brief == null) {
                PatternSummary summary = summary();
                // The first example changes only together with the first time or the ids.
                long key = version + Objects.requireNonNullElse(summary.firstSeenMs(), 0L);
                key = ClassCache.hash(ClassCache.hash(key, summary.template()), summary.severity());
                for (String id : pattern.ids()) {
                    key = ClassCache.hash(key, id);
                }
                brief = cache().get(key, () -> classifier.classify(pattern));
            }
            return brief;
        }

        /** With the evidence. It needs no cache. */
        public Classification whole() {
            return classifier.classify(pattern);
        }

        /** The summary and the class. */
        public ObjectNode toJson(boolean withEvidence) {
            Classification found = withEvidence ? whole() : brief();
            ObjectNode json = Json.MAPPER
                    .<ObjectNode>valueToTree(summary())
                    .put("category", found.category().text())
                    .put("class_severity", found.severity().text())
                    .put("confidence", found.confidence());
            return withEvidence ? json.set("evidence", Json.MAPPER.valueToTree(found.evidence())) : json;
        }
    }

    public PatternClasses(LogStore store) {
        this.store = store;
    }

    /** A server that lists no patterns needs no memory for it. */
    private synchronized ClassCache cache() {
        if (cache == null) {
            cache = new ClassCache();
        }
        return cache;
    }

    /**
     * Classifies by the present rules and corrections of a project.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public Function<SampledPattern, Classified> of(String project) {
        ClassRoom.Content content = new ClassRoom(store, project).read();
        Classifier classifier = Classifier.of(content);
        // The time tells the project from an earlier one with its id.
        long version = ClassCache.hash(store.catalogue().project(project).createdMillis(), project + content);
        return pattern -> new Classified(pattern, classifier, version);
    }
}
