package io.synap.logs.query.semantic;

import io.synap.analysis.meaning.Encoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The built-in encoder. It builds sparse vectors by feature hashing of word stems, their character 4-grams, and their
 * {@link SynonymVocabulary} groups. Stateless.
 *
 * <p>Each non-zero dimension takes four bytes, three for the hash and one for the value, in ascending hash order.
 */
public final class LexicalEmbeddingEncoder implements Encoder {
    private static final double STEM_WEIGHT = 0.6;

    /** The combined weight of a stem's n-grams, which match misspelt, abbreviated and compound words. */
    private static final double NGRAMS_WEIGHT = 0.6;

    /**
     * Added to the squared norm, as if each text had about eight extra unique words. Otherwise the shortest texts would
     * be similar to most queries.
     */
    private static final double NORM_PADDING = 15;

    private static final int NGRAM_CHARS = 4;
    private static final int VALUE_MAX = 255;

    @Override
    public String name() {
        return "built-in";
    }

    @Override
    public double similarityMin() {
        return 0.012;
    }

    @Override
    public byte[] encode(String text) {
        Map<Integer, Double> values = new TreeMap<>();
        List<String> stems = WordStemmer.stems(text);
        stems.forEach(stem -> addStem(values, stem));
        for (SynonymVocabulary.Occurrence occurrence : SynonymVocabulary.ENGLISH.occurrences(stems)) {
            // A word in many synonym groups gets less weight in each.
            add(
                    values,
                    occurrence.group().name(),
                    occurrence.group().weight() / Math.sqrt(Math.sqrt(occurrence.groupCount())));
        }
        double length = Math.sqrt(NORM_PADDING
                + values.values().stream()
                        .mapToDouble(weight -> weight * weight)
                        .sum());
        ByteBuffer vector = ByteBuffer.allocate(values.size() * Integer.BYTES);
        values.forEach(
                (dimension, value) -> vector.putInt(dimension << 8 | (int) Math.round(VALUE_MAX * value / length)));
        return vector.array();
    }

    private static void addStem(Map<Integer, Double> values, String stem) {
        if (!SynonymVocabulary.ENGLISH.isSignificant(stem)) {
            return;
        }
        add(values, stem, STEM_WEIGHT);
        String stemWithBoundaries = "<" + stem + ">";
        int ngrams = Character.isDigit(stem.charAt(0)) ? 0 : stemWithBoundaries.length() - NGRAM_CHARS + 1;
        for (int i = 0; i < ngrams; i++) {
            add(values, "~" + stemWithBoundaries.substring(i, i + NGRAM_CHARS), NGRAMS_WEIGHT / Math.sqrt(ngrams));
        }
    }

    private static void add(Map<Integer, Double> values, String feature, double weight) {
        // The top 24 bits of the feature's hash are its dimension.
        values.merge((int) (EmbeddingCache.hash(feature) >> 40), weight, Math::max);
    }

    /** Returns the dot product of two sparse vectors, by merging their sorted dimensions. */
    @Override
    public double similarity(byte[] first, byte[] second) {
        ByteBuffer left = ByteBuffer.wrap(first);
        ByteBuffer right = ByteBuffer.wrap(second);
        long sum = 0;
        for (int i = 0, j = 0; i < first.length && j < second.length; ) {
            int a = left.getInt(i);
            int b = right.getInt(j);
            sum += a >> 8 == b >> 8 ? (long) (a & VALUE_MAX) * (b & VALUE_MAX) : 0;
            i += a >> 8 <= b >> 8 ? Integer.BYTES : 0;
            j += b >> 8 <= a >> 8 ? Integer.BYTES : 0;
        }
        return (double) sum / (VALUE_MAX * VALUE_MAX);
    }
}
