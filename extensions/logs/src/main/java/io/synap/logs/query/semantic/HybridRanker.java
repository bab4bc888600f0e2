package io.synap.logs.query.semantic;

import io.synap.logs.descriptor.LogPatternDescriptors;
import io.synap.logs.mining.pattern.PatternSummary;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Ranks patterns for one query by BM25 and by vector similarity, and combines the rankings with reciprocal rank fusion
 * (Cormack et al., 2009). It makes one pass and retains only the top candidates. Confined to one thread.
 */
final class HybridRanker {
    /**
     * @param matches the match strength for each query term
     * @param terms the pattern's length in words, excluding stop words
     */
    @SuppressWarnings("ArrayRecordComponent") // Candidates are never compared with equals.
    private record Candidate(
            PatternSummary pattern, double[] matches, long terms, double similarity, boolean hasVector) {}

    /** The length of each of the two rankings. */
    static final int RANKS_MAX = (int) LogPatternDescriptors.PATTERN_LIMIT.max();

    /** BM25's term frequency saturation parameter. */
    private static final double K1 = 1.2;

    /**
     * BM25's length normalization. With the usual 0.75, a one-word template outranks one that matches most of the
     * query.
     */
    private static final double B = 0.2;

    /** The usual constant of reciprocal rank fusion. */
    private static final int FUSION_OFFSET = 60;

    private final SemanticQuery query;

    /** The document frequency of each query term, weighted by match strength. */
    private final double[] patternsWithTerm;

    private final Map<String, Candidate> candidates = new HashMap<>();
    private long patternCount;
    private long terms;

    HybridRanker(SemanticQuery query) {
        this.query = query;
        patternsWithTerm = new double[query.size()];
    }

    /** @param similarity the vector similarity to the query; 0 if the pattern has no vector or is unrelated */
    void add(PatternSummary pattern, String text, double similarity, boolean hasVector) {
        List<String> stems = WordStemmer.stems(text);
        double[] matches = query.matches(stems);
        Arrays.setAll(patternsWithTerm, i -> patternsWithTerm[i] + matches[i]);
        long termCount =
                stems.stream().filter(SynonymVocabulary.ENGLISH::isSignificant).count();
        patternCount++;
        terms += termCount;
        candidates.put(pattern.id(), new Candidate(pattern, matches, termCount, similarity, hasVector));
        if (candidates.size() > 10 * RANKS_MAX) {
            // Prune with the IDF weights of the patterns seen so far, which are a large enough sample.
            List<Candidate> topCandidates = new ArrayList<>(best(this::bm25));
            topCandidates.addAll(best(Candidate::similarity));
            candidates.clear();
            topCandidates.forEach(
                    candidate -> candidates.put(candidate.pattern().id(), candidate));
        }
    }

    List<SemanticPatternSearch.Match> matches(int limit) {
        Map<String, Integer> bm25Ranks = ranks(this::bm25);
        Map<String, Integer> vectorRanks = ranks(Candidate::similarity);
        return candidates.values().stream()
                .map(candidate -> {
                    Integer bm25Rank = bm25Ranks.get(candidate.pattern().id());
                    Integer vectorRank = vectorRanks.get(candidate.pattern().id());
                    // Do not penalize a pattern for a missing vector.
                    double score =
                            reciprocalRank(bm25Rank) + reciprocalRank(candidate.hasVector() ? vectorRank : bm25Rank);
                    return new SemanticPatternSearch.Match(
                            candidate.pattern(), score, bm25Rank, vectorRank, candidate.similarity());
                })
                .filter(match -> match.score() > 0)
                .sorted(Comparator.comparingDouble(SemanticPatternSearch.Match::score)
                        .thenComparingDouble(SemanticPatternSearch.Match::similarity)
                        .reversed()
                        .thenComparing(SemanticPatternSearch.Match::id))
                .limit(limit)
                .toList();
    }

    /** The reciprocal rank score, scaled so that rank 1 gives 0.5. */
    private static double reciprocalRank(@Nullable Integer rank) {
        return rank == null ? 0 : 0.5 * (FUSION_OFFSET + 1) / (FUSION_OFFSET + rank);
    }

    private Map<String, Integer> ranks(ToDoubleFunction<Candidate> score) {
        Map<String, Integer> ranks = new HashMap<>();
        best(score).forEach(candidate -> ranks.put(candidate.pattern().id(), ranks.size() + 1));
        return ranks;
    }

    /** Returns the top candidates by score. The more frequent pattern wins a tie. */
    private List<Candidate> best(ToDoubleFunction<Candidate> score) {
        record Scored(Candidate candidate, double score) {}
        return candidates.values().stream()
                .map(item -> new Scored(item, score.applyAsDouble(item)))
                .filter(item -> item.score() > 0)
                .sorted(Comparator.comparingDouble(Scored::score)
                        .thenComparingLong(item -> item.candidate().pattern().count())
                        .thenComparing(item -> item.candidate().pattern().id())
                        .reversed())
                .limit(RANKS_MAX)
                .map(Scored::candidate)
                .toList();
    }

    /** BM25 with term frequency capped at 1, because repeated words in a template are incidental. */
    private double bm25(Candidate candidate) {
        double sum = 0;
        for (int i = 0; i < patternsWithTerm.length; i++) {
            double idf = Math.log(1 + (patternCount - patternsWithTerm[i] + 0.5) / (patternsWithTerm[i] + 0.5));
            sum += idf * candidate.matches()[i];
        }
        return sum == 0 ? 0 : sum / (1 + K1 * (1 - B + B * candidate.terms() * patternCount / terms));
    }
}
