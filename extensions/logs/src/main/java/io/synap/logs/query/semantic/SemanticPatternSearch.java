package io.synap.logs.query.semantic;

import io.synap.analysis.meaning.Encoder;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectStore;
import java.lang.ref.SoftReference;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Semantic search over a project's patterns. A node has one. It loads and starts nothing before the first query.
 * Thread-safe; its methods wait.
 */
public final class SemanticPatternSearch implements AutoCloseable {
    /**
     * @param score 1 for a pattern that is the first by its words and by its meaning
     * @param wordsRank by BM25 with synonyms, from 1; null if it is not among the best
     * @param meaningRank by similarity, in the same way
     */
    public record Match(
            PatternSummary pattern,
            double score,
            @Nullable Integer wordsRank,
            @Nullable Integer meaningRank,
            double similarity) {
        public String id() {
            return pattern.id();
        }
    }

    /**
     * @param matches the best first
     * @param encoder the name of the one that has made the vectors
     * @param patterns how many were searched
     * @param patternsWithoutVector how many of them could only be found by their words
     * @param timedOut whether the time has ended before all patterns were searched
     */
    public record Result(
            List<Match> matches, String encoder, long patterns, long patternsWithoutVector, boolean timedOut) {
        public static final Result NONE = new Result(List.of(), "", 0, 0, false);
    }

    public static final int LIMIT_MAX = HybridRanker.RANKS_MAX;
    private static final int QUESTION_CHARS_MAX = 1000;

    /** The rest of a template is not searched. */
    private static final int TEXT_CHARS_MAX = 1000;

    /** A search's time budget for embedding. A thread makes the others afterwards. */
    private static final Duration ENCODING = Duration.ofSeconds(2);

    private final Function<String, Stream<PatternSummary>> patterns;
    private final Supplier<Encoder> loader;
    private final long bytesMax;
    private final Duration encoding;
    private final Duration timeMax;
    private final AtomicBoolean isFilling = new AtomicBoolean();
    private volatile boolean isClosed;
    private @Nullable Encoder loaded;
    /** They can be made again, so they give way if other work needs the heap. */
    private SoftReference<EmbeddingCache> kept = new SoftReference<>(null);

    public SemanticPatternSearch(LogProjectStore store) {
        this(
                project -> new StoredPatternReader(store.rooms(project)).summaries(),
                () -> EmbeddingEncoderLoader.load(store.settings().meaning().modelFolder()),
                store.settings().meaning().vectorBytesMax(),
                ENCODING,
                store.settings().index().searchTimeMax());
    }

    SemanticPatternSearch(
            Function<String, Stream<PatternSummary>> patterns,
            Supplier<Encoder> loader,
            long bytesMax,
            Duration encoding,
            Duration timeMax) {
        this.patterns = patterns;
        this.loader = loader;
        this.bytesMax = bytesMax;
        this.encoding = encoding;
        this.timeMax = timeMax;
    }

    /**
     * Reads all patterns of the project once, within a time limit. Ignored patterns are not found.
     *
     * @param limit more than {@link #LIMIT_MAX} gives worse matches
     * @throws io.synap.protocol.error.SynapException PROJECT_NOT_FOUND; INVALID_ARGUMENT if the query has no word or is
     * too long
     */
    public Result find(String project, String question, int limit) {
        return search(project, null, question, limit);
    }

    /** As {@link #find}, among these patterns, such as those of an analysis. */
    public Result among(String project, List<PatternSummary> given, String question, int limit) {
        return search(project, given, question, limit);
    }

    private Result search(String project, @Nullable List<PatternSummary> given, String question, int limit) {
        if (question.length() > QUESTION_CHARS_MAX
                || WordStemmer.split(question).isEmpty()) {
            throw ExtensionRequest.invalid(
                    "a question has at least one word, and at most " + QUESTION_CHARS_MAX + " characters");
        }
        Iterator<PatternSummary> all = given == null ? searched(project) : given.iterator();
        Encoder encoder = encoder();
        byte[] asked = encoder.encode(plain(question));
        HybridRanker ranking = new HybridRanker(new SemanticQuery(question));
        EmbeddingCache vectors = vectors();
        long round = vectors.nextRound();
        long nanosLeft = encoding.toNanos();
        long deadline = System.nanoTime() + timeMax.toNanos();
        long count = 0;
        long missing = 0;
        for (; all.hasNext() && System.nanoTime() - deadline < 0; count++) {
            PatternSummary pattern = all.next();
            String text = textOf(pattern);
            byte[] vector = vectors.get(project, text);
            if (vector == null && nanosLeft > 0) {
                long start = System.nanoTime();
                vector = encoder.encode(text);
                var _ = vectors.put(project, text, vector);
                nanosLeft -= System.nanoTime() - start;
            }
            missing += vector == null ? 1 : 0;
            double similarity = vector == null ? 0 : encoder.similarity(asked, vector);
            ranking.add(pattern, text, similarity >= encoder.similarityMin() ? similarity : 0, vector != null);
        }
        boolean timedOut = all.hasNext();
        if (!timedOut && given == null) {
            vectors.keepUsedSince(project, round);
        }
        if (missing > 0 && isFilling.compareAndSet(false, true)) {
            Thread.ofPlatform().daemon().name("synap-logs-vectors").start(() -> fill(project, encoder, vectors));
        }
        return new Result(ranking.matches(limit), encoder.name(), count, missing, timedOut);
    }

    private Iterator<PatternSummary> searched(String project) {
        return patterns.apply(project).filter(each -> !each.ignored()).iterator();
    }

    private static String textOf(PatternSummary pattern) {
        String text = pattern.name() == null ? pattern.template() : pattern.name() + " " + pattern.template();
        return plain(text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX)));
    }

    /** Variables and punctuation would make all templates similar. */
    private static String plain(String text) {
        return String.join(" ", WordStemmer.split(text));
    }

    /** Makes the missing vectors of a project, as far as they fit. */
    private void fill(String project, Encoder encoder, EmbeddingCache vectors) {
        try {
            for (Iterator<PatternSummary> all = searched(project); !isClosed && all.hasNext(); ) {
                String text = textOf(all.next());
                if (vectors.get(project, text) == null && !vectors.put(project, text, encoder.encode(text))) {
                    break;
                }
            }
        } catch (RuntimeException failed) {
            if (!isClosed) {
                LoggerFactory.getLogger(SemanticPatternSearch.class)
                        .warn(
                                "the vectors of project {} are incomplete until its next search: {}",
                                project,
                                failed.toString());
            }
        } finally {
            isFilling.set(false);
        }
    }

    private synchronized EmbeddingCache vectors() {
        EmbeddingCache present = kept.get();
        if (present == null) {
            present = new EmbeddingCache(bytesMax);
            kept = new SoftReference<>(present);
        }
        return present;
    }

    /** The encoder of this node. The first call loads it. */
    public synchronized Encoder encoder() {
        if (loaded == null) {
            loaded = loader.get();
        }
        return loaded;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (loaded != null) {
            loaded.close();
        }
    }
}
