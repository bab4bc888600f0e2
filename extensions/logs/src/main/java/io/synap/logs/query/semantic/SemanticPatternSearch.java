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
 * Semantic search over a project's patterns, with one instance per node. The encoder is loaded on first use.
 * Thread-safe; methods block.
 */
public final class SemanticPatternSearch implements AutoCloseable {
    /**
     * @param score the fused score; 1 if the pattern is first in both rankings
     * @param wordsRank the 1-based rank by BM25 with synonyms; null if outside the top ranks
     * @param meaningRank the 1-based rank by vector similarity; null if outside the top ranks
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
     * @param matches best first
     * @param encoder the name of the embedding encoder
     * @param patterns the number of patterns searched
     * @param patternsWithoutVector how many of them were ranked by keywords only
     * @param timedOut whether the search timed out before covering all patterns
     */
    public record Result(
            List<Match> matches, String encoder, long patterns, long patternsWithoutVector, boolean timedOut) {
        public static final Result NONE =
                new Result(List.of(), "", /* patterns= */ 0, /* patternsWithoutVector= */ 0, /* timedOut= */ false);
    }

    public static final int LIMIT_MAX = HybridRanker.RANKS_MAX;
    private static final int QUERY_CHARS_MAX = 1000;

    /** The length of the template prefix that is searched. */
    private static final int TEXT_CHARS_MAX = 1000;

    /** A search's time budget for embedding. A background thread computes the remaining vectors. */
    private static final Duration ENCODING_BUDGET = Duration.ofSeconds(2);

    private final Function<String, Stream<PatternSummary>> patterns;
    private final Supplier<Encoder> loader;
    private final long bytesMax;
    private final Duration encodingBudget;
    private final Duration timeout;

    /** Whether a background thread is computing missing vectors. */
    private final AtomicBoolean isComputingVectors = new AtomicBoolean();

    private volatile boolean isClosed;
    private @Nullable Encoder loadedEncoder;
    /** A soft reference, because the vectors can be recomputed after memory pressure. */
    private SoftReference<EmbeddingCache> cacheReference = new SoftReference<>(null);

    public SemanticPatternSearch(LogProjectStore store) {
        this(
                project -> new StoredPatternReader(store.rooms(project)).summaries(),
                () -> EmbeddingEncoderLoader.load(store.settings().meaning().modelFolder()),
                store.settings().meaning().vectorBytesMax(),
                ENCODING_BUDGET,
                store.settings().index().searchTimeMax());
    }

    SemanticPatternSearch(
            Function<String, Stream<PatternSummary>> patterns,
            Supplier<Encoder> loader,
            long bytesMax,
            Duration encodingBudget,
            Duration timeout) {
        this.patterns = patterns;
        this.loader = loader;
        this.bytesMax = bytesMax;
        this.encodingBudget = encodingBudget;
        this.timeout = timeout;
    }

    /**
     * Reads all patterns of the project once, within a time limit. Ignored patterns are not found.
     *
     * @param limit more than {@link #LIMIT_MAX} gives worse matches
     * @throws io.synap.protocol.error.SynapException PROJECT_NOT_FOUND; INVALID_ARGUMENT if the query has no word or is
     * too long
     */
    public Result find(String project, String query, int limit) {
        return search(project, null, query, limit);
    }

    /**
     * Ranks only the given patterns against the query, such as those of an analysis. Limits and errors are as for
     * {@link #find}.
     */
    public Result findAmong(String project, List<PatternSummary> candidates, String query, int limit) {
        return search(project, candidates, query, limit);
    }

    private Result search(String project, @Nullable List<PatternSummary> candidates, String query, int limit) {
        if (query.length() > QUERY_CHARS_MAX || WordStemmer.split(query).isEmpty()) {
            throw ExtensionRequest.invalid(
                    "a question has at least one word, and at most " + QUERY_CHARS_MAX + " characters");
        }
        Iterator<PatternSummary> iterator = candidates == null ? searchablePatterns(project) : candidates.iterator();
        Encoder encoder = encoder();
        byte[] queryVector = encoder.encode(wordsOnly(query));
        HybridRanker ranking = new HybridRanker(new SemanticQuery(query));
        EmbeddingCache embeddingCache = embeddingCache();
        long round = embeddingCache.nextRound();
        long encodingNanosLeft = encodingBudget.toNanos();
        long deadline = System.nanoTime() + timeout.toNanos();
        long count = 0;
        long missing = 0;
        for (; iterator.hasNext() && System.nanoTime() - deadline < 0; count++) {
            PatternSummary pattern = iterator.next();
            String text = textOf(pattern);
            byte[] vector = embeddingCache.get(project, text);
            if (vector == null && encodingNanosLeft > 0) {
                long start = System.nanoTime();
                vector = encoder.encode(text);
                var _ = embeddingCache.put(project, text, vector);
                encodingNanosLeft -= System.nanoTime() - start;
            }
            missing += vector == null ? 1 : 0;
            double similarity = vector == null ? 0 : encoder.similarity(queryVector, vector);
            ranking.add(pattern, text, similarity >= encoder.similarityMin() ? similarity : 0, vector != null);
        }
        boolean timedOut = iterator.hasNext();
        if (!timedOut && candidates == null) {
            // This search visited every current pattern, so cached vectors that it did not use are stale and are
            // dropped.
            embeddingCache.keepUsedSince(project, round);
        }
        if (missing > 0 && isComputingVectors.compareAndSet(false, true)) {
            Thread.ofPlatform()
                    .daemon()
                    .name("synap-logs-vectors")
                    .start(() -> computeMissingVectors(project, encoder, embeddingCache));
        }
        return new Result(ranking.matches(limit), encoder.name(), count, missing, timedOut);
    }

    private Iterator<PatternSummary> searchablePatterns(String project) {
        return patterns.apply(project).filter(pattern -> !pattern.ignored()).iterator();
    }

    private static String textOf(PatternSummary pattern) {
        String text = pattern.name() == null ? pattern.template() : pattern.name() + " " + pattern.template();
        return wordsOnly(text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX)));
    }

    /** Reduces text to its words, because placeholders and punctuation would make all templates similar. */
    private static String wordsOnly(String text) {
        return String.join(" ", WordStemmer.split(text));
    }

    /** Computes a project's missing vectors until the cache is full. */
    private void computeMissingVectors(String project, Encoder encoder, EmbeddingCache embeddingCache) {
        try {
            for (Iterator<PatternSummary> iterator = searchablePatterns(project); !isClosed && iterator.hasNext(); ) {
                String text = textOf(iterator.next());
                if (embeddingCache.get(project, text) == null
                        && !embeddingCache.put(project, text, encoder.encode(text))) {
                    break;
                }
            }
        } catch (RuntimeException e) {
            if (!isClosed) {
                LoggerFactory.getLogger(SemanticPatternSearch.class)
                        .warn(
                                "the vectors of project {} are incomplete until its next search: {}",
                                project,
                                e.toString());
            }
        } finally {
            isComputingVectors.set(false);
        }
    }

    private synchronized EmbeddingCache embeddingCache() {
        EmbeddingCache cache = cacheReference.get();
        if (cache == null) {
            cache = new EmbeddingCache(bytesMax);
            cacheReference = new SoftReference<>(cache);
        }
        return cache;
    }

    /** The encoder of this node. The first call loads it. */
    public synchronized Encoder encoder() {
        if (loadedEncoder == null) {
            loadedEncoder = loader.get();
        }
        return loadedEncoder;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (loadedEncoder != null) {
            loadedEncoder.close();
        }
    }
}
