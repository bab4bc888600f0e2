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

    /** A pattern with its class, which is found when it is needed. Confined to one thread. */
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

        /** Without the evidence, and fast. */
        public PatternClassification withoutEvidence() {
            if (cached == null) {
                PatternSummary summary = summary();
                // The first example changes only together with the first time or the ids.
                long key = version + Objects.requireNonNullElse(summary.firstSeenMs(), 0L);
                key = ClassificationCache.hash(ClassificationCache.hash(key, summary.template()), summary.severity());
                for (String id : pattern.ids()) {
                    key = ClassificationCache.hash(key, id);
                }
                cached = cache().get(key, () -> classifier.classify(pattern));
            }
            return cached;
        }

        /** With the evidence. It needs no cache. */
        public PatternClassification withEvidence() {
            return classifier.classify(pattern);
        }

        /** The summary and the class. */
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

    /** A server that lists no patterns needs no memory for it. */
    private synchronized ClassificationCache cache() {
        if (cache == null) {
            cache = new ClassificationCache();
        }
        return cache;
    }

    /**
     * Classifies by the present rules and corrections of a project.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public Function<PatternWithExample, Classified> of(String project) {
        ClassificationRuleStore.Content content = new ClassificationRuleStore(store, project).read();
        PatternClassifier classifier = PatternClassifier.of(content);
        // The time tells the project from an earlier one with its id.
        long version =
                ClassificationCache.hash(store.metadata().project(project).createdMillis(), project + content);
        return pattern -> new Classified(pattern, classifier, version);
    }
}
