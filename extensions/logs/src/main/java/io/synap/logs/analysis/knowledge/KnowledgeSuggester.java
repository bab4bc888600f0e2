package io.synap.logs.analysis.knowledge;

import io.synap.analysis.meaning.Encoder;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.analysis.classify.CachingPatternClassifier;
import io.synap.logs.descriptor.KnowledgeDescriptors;
import io.synap.logs.mining.pattern.PatternWithExample;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.query.semantic.LexicalEmbeddingEncoder;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Suggests entries of the knowledge base. Their vectors choose a few candidates, and a {@link KnowledgeMatcher} scores each of
 * those. It loads and starts nothing while there are no entries. Thread-safe; its methods wait.
 */
public final class KnowledgeSuggester implements AutoCloseable {
    /**
     * @param kind pattern, template, words or meaning, with the score that this alone gives; or feedback, with what it adds
     */
    public record Reason(String kind, double score, String detail) {
        public Reason {
            score = rounded(score);
        }
    }

    /**
     * An entry that fits. Users have written its texts, possibly those of another project.
     *
     * @param id by which the asking project can read it
     * @param own false for a public entry of another project
     * @param score from 0 to 1
     */
    public record Suggestion(
            String id,
            boolean own,
            double score,
            List<Reason> reasons,
            String title,
            String cause,
            String solution,
            List<String> tags,
            List<String> links) {}

    /** @param entriesWithoutVector how many of the entries could not be compared by the model yet */
    record Result(List<Suggestion> suggestions, String encoder, long entries, long entriesWithoutVector) {}

    public static final int LIMIT_MAX = (int) KnowledgeDescriptors.KNOWLEDGE_LIMIT.max();

    /** Of each way to choose them. */
    private static final int CANDIDATES_MAX = 40;
    /** A suggestion's time budget for model embeddings. A thread makes the others afterwards. */
    private static final Duration ENCODING = Duration.ofSeconds(1);

    private static final Encoder WORDS = new LexicalEmbeddingEncoder();

    private final LogProjectStore store;
    private final KnowledgeStore knowledgeStore;
    private final Supplier<Encoder> encoders;
    private final AtomicBoolean isFilling = new AtomicBoolean();
    private volatile boolean isClosed;

    /** @param encoders gives the node's encoder, as {@link SemanticPatternSearch#encoder} does */
    public KnowledgeSuggester(LogProjectStore store, Supplier<Encoder> encoders) {
        this.store = store;
        this.knowledgeStore = new KnowledgeStore(store);
        this.encoders = encoders;
    }

    KnowledgeStore knowledgeStore() {
        return knowledgeStore;
    }

    /**
     * The entries of a project and the public ones that fit a pattern, a text or both; the best first. The caller checks that
     * its client may read the project.
     *
     * @param patternId null or empty for none, as is {@code text}. It can be that of a pattern that no longer exists
     * @param limit at most {@link #LIMIT_MAX}
     * @throws SynapException PROJECT_NOT_FOUND; PATTERN_NOT_FOUND for a malformed id; INVALID_ARGUMENT without an id and a text
     */
    public List<Suggestion> suggest(String project, @Nullable String patternId, @Nullable String text, int limit) {
        return find(project, patternId == null ? "" : patternId, text == null ? "" : text, limit)
                .suggestions();
    }

    /** The same among the project's own public entries, for readers outside of the server, to which no other project has agreed. */
    public List<Suggestion> suggestPublic(String project, String patternId, String text, int limit) {
        return find(project, patternId, text, limit, true).suggestions();
    }

    Result find(String project, String patternId, String text, int limit) {
        return find(project, patternId, text, limit, false);
    }

    private Result find(String project, String patternId, String text, int limit, boolean onlyPublic) {
        LogProjectRooms rooms = store.rooms(project);
        if (patternId.isEmpty() && text.isBlank()) {
            throw ExtensionRequest.invalid("a suggestion needs pattern_id or text");
        }
        List<KnowledgeEntrySummary> cards = knowledgeStore.visibleTo(project).stream()
                .filter(entrySummary -> !onlyPublic || (entrySummary.isPublic && entrySummary.project.equals(project)))
                .toList();
        if (cards.isEmpty()) {
            return new Result(List.of(), "", 0, 0);
        }
        KnowledgeMatcher probe = probe(rooms, patternId, text);
        Encoder encoder = encoders.get();
        boolean hasModel = !(encoder instanceof LexicalEmbeddingEncoder);
        cards.stream()
                .filter(entrySummary -> entrySummary.words == null)
                .forEach(entrySummary -> entrySummary.words = vector(WORDS, entrySummary));
        long missing = hasModel ? makeVectors(encoder, cards) : 0;
        List<byte[]> words = probe.plain().stream().map(WORDS::encode).toList();
        List<byte[]> meanings =
                hasModel ? probe.plain().stream().map(encoder::encode).toList() : List.of();
        ToDoubleFunction<KnowledgeEntrySummary> byModel =
                entrySummary -> similarity(encoder, meanings, entrySummary.meaning);
        // Public entries of other projects cannot displace the project's own from the candidates.
        List<Suggestion> found = Stream.of(true, false)
                .map(own -> cards.stream()
                        .filter(entrySummary -> entrySummary.project.equals(project) == own)
                        .toList())
                .flatMap(some -> Stream.of(
                        best(
                                some,
                                entrySummary -> probe.patternAmong(entrySummary.patternIds)
                                                .isPresent()
                                        ? 1
                                        : 0),
                        best(some, entrySummary -> similarity(WORDS, words, entrySummary.words)),
                        best(some, byModel)))
                .flatMap(List::stream)
                .distinct()
                .flatMap(entrySummary ->
                        judge(project, probe, entrySummary, byModel.applyAsDouble(entrySummary)).stream())
                .sorted(Comparator.comparingDouble(Suggestion::score)
                        .thenComparing(Suggestion::own)
                        .reversed()
                        .thenComparing(Suggestion::id))
                .limit(limit)
                .toList();
        return new Result(found, encoder.name(), cards.size(), missing);
    }

    /** A pattern stands for all ids that lead to it, for the pattern that it was split from, and for its template. */
    private KnowledgeMatcher probe(LogProjectRooms rooms, String patternId, String text) {
        Optional<PatternWithExample> found =
                patternId.isEmpty() ? Optional.empty() : new StoredPatternReader(rooms).find(patternId);
        if (found.isEmpty()) {
            return new KnowledgeMatcher(Set.of(patternId), List.of(text), "", false);
        }
        PatternWithExample pattern = found.get();
        Set<String> ids = new HashSet<>(pattern.ids());
        Optional.ofNullable(pattern.summary().splitFrom()).ifPresent(ids::add);
        boolean isRoutine = text.isBlank()
                && !new CachingPatternClassifier(store)
                        .of(rooms.project())
                        .apply(pattern)
                        .whole()
                        .reportsError();
        return new KnowledgeMatcher(
                ids,
                List.of(text, pattern.summary().template()),
                pattern.example().get(),
                isRoutine);
    }

    /** From 0 for texts that have nothing in common, to 1. */
    private static double similarity(Encoder encoder, List<byte[]> asked, byte @Nullable [] vector) {
        double best = encoder.similarityMin();
        for (int i = 0; vector != null && i < asked.size(); i++) {
            best = Math.max(best, encoder.similarity(asked.get(i), vector));
        }
        return (best - encoder.similarityMin()) / (1 - encoder.similarityMin());
    }

    private static List<KnowledgeEntrySummary> best(
            List<KnowledgeEntrySummary> cards, ToDoubleFunction<KnowledgeEntrySummary> score) {
        record Scored(KnowledgeEntrySummary card, double score) {}
        return cards.stream()
                .map(entrySummary -> new Scored(entrySummary, score.applyAsDouble(entrySummary)))
                .filter(each -> each.score() > 0)
                .sorted(Comparator.comparingDouble(Scored::score)
                        .thenComparingLong(each -> each.card().offset())
                        .reversed())
                .limit(CANDIDATES_MAX)
                .map(Scored::card)
                .toList();
    }

    private Optional<Suggestion> judge(
            String project, KnowledgeMatcher probe, KnowledgeEntrySummary entrySummary, double similarity) {
        return knowledgeStore.read(entrySummary).flatMap(entry -> {
            KnowledgeContent content = entry.content();
            List<Reason> reasons = new ArrayList<>(probe.reasons(content, similarity));
            if (reasons.isEmpty()) {
                return Optional.empty();
            }
            double relevance = reasons.getFirst().score();
            double feedback = KnowledgeMatcher.feedback(relevance, entry.count(true), entry.count(false));
            if (!entry.votes().isEmpty()) {
                reasons.add(new Reason(
                        "feedback", feedback, entry.count(true) + " helpful, " + entry.count(false) + " not helpful"));
            }
            boolean own = entry.project().equals(project);
            return Optional.of(new Suggestion(
                    own ? entry.id() : entry.publicId(),
                    own,
                    rounded(relevance + feedback),
                    List.copyOf(reasons),
                    content.title(),
                    content.cause(),
                    content.solution(),
                    content.tags(),
                    content.links()));
        });
    }

    private static double rounded(double value) {
        return Math.round(value * 1000) / 1000.0;
    }

    private byte @Nullable [] vector(Encoder encoder, KnowledgeEntrySummary entrySummary) {
        return knowledgeStore
                .read(entrySummary)
                .map(entry -> encoder.encode(KnowledgeMatcher.plain(entry.content())))
                .orElse(null);
    }

    /** Returns how many are left to the thread. */
    private long makeVectors(Encoder model, List<KnowledgeEntrySummary> cards) {
        if (!isFilling.get()) {
            fill(model, cards, ENCODING.toNanos());
        }
        long missing = cards.stream()
                .filter(entrySummary -> entrySummary.meaning == null)
                .count();
        if (missing > 0 && isFilling.compareAndSet(false, true)) {
            Thread.ofPlatform().daemon().name("synap-logs-knowledge").start(() -> fillAll(model, cards));
        }
        return missing;
    }

    private void fill(Encoder model, List<KnowledgeEntrySummary> cards, long nanosMax) {
        long start = System.nanoTime();
        cards.stream()
                .filter(entrySummary -> entrySummary.meaning == null)
                .takeWhile(_ -> !isClosed && System.nanoTime() - start < nanosMax)
                .forEach(entrySummary -> entrySummary.meaning = vector(model, entrySummary));
    }

    private void fillAll(Encoder model, List<KnowledgeEntrySummary> cards) {
        try {
            fill(model, cards, Long.MAX_VALUE);
        } catch (RuntimeException failed) {
            if (!isClosed) {
                LoggerFactory.getLogger(KnowledgeSuggester.class)
                        .warn("the vectors of entries are incomplete until the next suggestion: {}", failed.toString());
            }
        } finally {
            isFilling.set(false);
        }
    }

    /** Removes the entries of a project that is marked as deleted. */
    public void forget(String project) {
        knowledgeStore.removeAll(project);
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
