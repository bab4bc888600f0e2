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
 * Ranks patterns for one query by BM25 and by similarity, and fuses the two ranks. It sees each pattern once and keeps
 * only the best. Confined to one thread.
 */
final class HybridRanker {
    /** @param matches how well it has each term of the query */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Candidate(
            PatternSummary pattern, double[] matches, long terms, double similarity, boolean hasVector) {}

    /** Of each of the two rankings. */
    static final int RANKS_MAX = (int) LogPatternDescriptors.PATTERN_LIMIT.max();

    private static final double K1 = 1.2;

    /** Lower than the usual 0.75, with which a template of one word beats one that has most of the query. */
    private static final double B = 0.2;

    /** The usual constant of reciprocal rank fusion. */
    private static final int FUSION_OFFSET = 60;

    private final SemanticQuery query;
    private final double[] patternsWithTerm;
    private final Map<String, Candidate> candidates = new HashMap<>();
    private long patterns;
    private long terms;

    HybridRanker(SemanticQuery query) {
        this.query = query;
        patternsWithTerm = new double[query.size()];
    }

    /** @param similarity 0 if it has no vector, or nothing in common with the query */
    void add(PatternSummary pattern, String text, double similarity, boolean hasVector) {
        List<String> stems = WordStemmer.stems(text);
        double[] matches = query.matches(stems);
        Arrays.setAll(patternsWithTerm, i -> patternsWithTerm[i] + matches[i]);
        long termCount = stems.stream().filter(SynonymVocabulary.ENGLISH::isSignificant).count();
        patterns++;
        terms += termCount;
        candidates.put(pattern.id(), new Candidate(pattern, matches, termCount, similarity, hasVector));
        if (candidates.size() > 10 * RANKS_MAX) {
            // The weights of the terms are those of the patterns so far, which is a sample of thousands.
            List<Candidate> kept = new ArrayList<>(best(this::bm25));
            kept.addAll(best(Candidate::similarity));
            candidates.clear();
            kept.forEach(candidate -> candidates.put(candidate.pattern().id(), candidate));
        }
    }

    List<SemanticPatternSearch.Match> matches(int limit) {
        Map<String, Integer> byWords = ranks(this::bm25);
        Map<String, Integer> byMeaning = ranks(Candidate::similarity);
        return candidates.values().stream()
                .map(candidate -> {
                    Integer wordsRank = byWords.get(candidate.pattern().id());
                    Integer meaningRank = byMeaning.get(candidate.pattern().id());
                    // A missing vector says nothing against a pattern.
                    double score = reciprocalRank(wordsRank) + reciprocalRank(candidate.hasVector() ? meaningRank : wordsRank);
                    return new SemanticPatternSearch.Match(candidate.pattern(), score, wordsRank, meaningRank, candidate.similarity());
                })
                .filter(match -> match.score() > 0)
                .sorted(Comparator.comparingDouble(SemanticPatternSearch.Match::score)
                        .thenComparingDouble(SemanticPatternSearch.Match::similarity)
                        .reversed()
                        .thenComparing(SemanticPatternSearch.Match::id))
                .limit(limit)
                .toList();
    }

    /** One half for the first. */
    private static double reciprocalRank(@Nullable Integer rank) {
        return rank == null ? 0 : 0.5 * (FUSION_OFFSET + 1) / (FUSION_OFFSET + rank);
    }

    private Map<String, Integer> ranks(ToDoubleFunction<Candidate> score) {
        Map<String, Integer> ranks = new HashMap<>();
        best(score).forEach(candidate -> ranks.put(candidate.pattern().id(), ranks.size() + 1));
        return ranks;
    }

    /** Of equal ones, the more frequent comes first. */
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

    /** A term counts once, because a template repeats a word only by chance. */
    private double bm25(Candidate candidate) {
        double sum = 0;
        for (int i = 0; i < patternsWithTerm.length; i++) {
            double idf = Math.log(1 + (patterns - patternsWithTerm[i] + 0.5) / (patternsWithTerm[i] + 0.5));
            sum += idf * candidate.matches()[i];
        }
        return sum == 0 ? 0 : sum / (1 + K1 * (1 - B + B * candidate.terms() * patterns / terms));
    }
}
