package io.synap.logs.query.semantic;

import io.synap.analysis.meaning.Encoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The built-in encoder. The dimensions of a vector are the stems of the text, their runs of four letters, and the groups of the
 * {@link SynonymVocabulary} that they belong to. Stateless.
 *
 * <p>A vector has four bytes for each dimension that is not zero, in ascending order: three of a hash and one of the value.
 */
public final class LexicalEmbeddingEncoder implements Encoder {
    private static final double STEM_WEIGHT = 0.6;

    /** Of all runs of a stem together. They find misspelt, shortened and joined words. */
    private static final double NGRAMS_WEIGHT = 0.6;

    /**
     * Each text counts as if it had about eight more words that no other has. Else the shortest would be similar to
     * most queries.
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
            // A word with many meanings says less about each.
            add(values, occurrence.group().name(), occurrence.group().weight() / Math.sqrt(Math.sqrt(occurrence.groupCount())));
        }
        double length = Math.sqrt(NORM_PADDING
                + values.values().stream().mapToDouble(weight -> weight * weight).sum());
        ByteBuffer vector = ByteBuffer.allocate(values.size() * Integer.BYTES);
        values.forEach((dimension, value) -> vector.putInt(dimension << 8 | (int) Math.round(VALUE_MAX * value / length)));
        return vector.array();
    }

    private static void addStem(Map<Integer, Double> values, String stem) {
        if (!SynonymVocabulary.ENGLISH.isSignificant(stem)) {
            return;
        }
        add(values, stem, STEM_WEIGHT);
        String marked = "<" + stem + ">";
        int ngrams = Character.isDigit(stem.charAt(0)) ? 0 : marked.length() - NGRAM_CHARS + 1;
        for (int i = 0; i < ngrams; i++) {
            add(values, "~" + marked.substring(i, i + NGRAM_CHARS), NGRAMS_WEIGHT / Math.sqrt(ngrams));
        }
    }

    private static void add(Map<Integer, Double> values, String feature, double weight) {
        values.merge((int) (EmbeddingCache.hash(feature) >> 40), weight, Math::max);
    }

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
