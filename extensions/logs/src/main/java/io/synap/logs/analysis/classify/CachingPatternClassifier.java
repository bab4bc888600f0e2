package io.synap.logs.analysis.classify;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.PatternWithExample;
import io.synap.logs.store.LogProjectStore;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Classifies stored patterns, with one cache for all projects. Thread-safe. */
public final class CachingPatternClassifier {
    private final LogProjectStore store;
    private @Nullable ClassificationCache cache;

    /** A pattern with its lazily computed classification. Confined to one thread. */
    public final class Classified {
        private final PatternWithExample pattern;
        private final PatternClassifier classifier;
        private final long version;
        private @Nullable PatternClassification cached;

        private Classified(PatternWithExample pattern, PatternClassifier classifier, long version) {
            this.pattern = pattern;
            this.classifier = classifier;
            this.version = version;
        }

        public PatternSummary summary() {
            return pattern.summary();
        }

        /** Returns the cached classification, which omits the evidence. */
        public PatternClassification withoutEvidence() {
            if (cached == null) {
                PatternSummary summary = summary();
                // The key can omit the example, which changes only together with the first-seen time or the ids.
                long key = version + Objects.requireNonNullElse(summary.firstSeenMs(), 0L);
                key = ClassificationCache.hash(ClassificationCache.hash(key, summary.template()), summary.severity());
                for (String id : pattern.ids()) {
                    key = ClassificationCache.hash(key, id);
                }
                cached = cache().get(key, () -> classifier.classify(pattern));
            }
            return cached;
        }

        /** Computes the classification with its evidence, bypassing the cache. */
        public PatternClassification withEvidence() {
            return classifier.classify(pattern);
        }

        /** Returns the pattern summary and its classification as JSON. */
        public ObjectNode toJson(boolean withEvidence) {
            PatternClassification classification = withEvidence ? withEvidence() : withoutEvidence();
            ObjectNode json = SnakeCaseJson.object(summary())
                    .put("category", classification.category().text())
                    .put("class_severity", classification.severity().text())
                    .put("confidence", classification.confidence());
            return withEvidence ? json.set("evidence", SnakeCaseJson.tree(classification.evidence())) : json;
        }
    }

    public CachingPatternClassifier(LogProjectStore store) {
        this.store = store;
    }

    /** Allocates the cache on first use. */
    private synchronized ClassificationCache cache() {
        if (cache == null) {
            cache = new ClassificationCache();
        }
        return cache;
    }

    /**
     * Returns a function that classifies with the project's current rules and corrections.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public Function<PatternWithExample, Classified> of(String project) {
        ClassificationRuleStore.Content content = new ClassificationRuleStore(store, project).read();
        PatternClassifier classifier = PatternClassifier.of(content);
        // The creation time distinguishes a recreated project with the same id.
        long version =
                ClassificationCache.hash(store.metadata().project(project).createdMillis(), project + content);
        return pattern -> new Classified(pattern, classifier, version);
    }
}
