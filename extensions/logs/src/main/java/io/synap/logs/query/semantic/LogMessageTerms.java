package io.synap.logs.query.semantic;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The words of a message without its values, for the comparison with one other text. Immutable. */
public final class LogMessageTerms {
    /**
     * The term overlap with another text, from 0 to 1.
     *
     * @param literal counting identical stems only
     * @param similar also counting synonyms and partial words
     */
    public record Overlap(double literal, double similar) {}

    private static final Pattern SEPARATORS = Pattern.compile("[\\s=,;:()\\[\\]{}\"]+");
    private static final Pattern VALUE = Pattern.compile("[\\d/\\\\@]");
    /** Matches error codes such as ORA-00060, HTTP statuses and exception names. */
    private static final Pattern CODE =
            Pattern.compile("[A-Z]+-?\\d{3,6}\\.?|[45]\\d\\d\\.?|[\\w.$]+(Exception|Error)");

    /** The weight of a generic word such as "error". */
    private static final double GENERAL_WEIGHT = 0.3;
    /** A smoothing weight that nothing matches. Otherwise one generic word could be a perfect match. */
    private static final double PADDING = 0.5;

    private final String plain;
    private final List<String> stems;
    private final SemanticQuery query;

    public LogMessageTerms(String text) {
        plain = plain(text);
        stems = WordStemmer.stems(plain);
        query = new SemanticQuery(plain);
    }

    /** The words of a text with blanks between them, without numbers, ids, addresses and paths. */
    public static String plain(String text) {
        return SEPARATORS
                .splitAsStream(text)
                .filter(token ->
                        !VALUE.matcher(token).find() || CODE.matcher(token).matches())
                .flatMap(token -> WordStemmer.split(token).stream())
                .collect(Collectors.joining(" "));
    }

    public String plain() {
        return plain;
    }

    /** The number of distinct terms, excluding stop words and generic words such as "error". */
    public int size() {
        return (int) query.terms().stream()
                .filter(term -> !SynonymVocabulary.ENGLISH.isGeneral(term))
                .count();
    }

    public Overlap overlapWith(LogMessageTerms other) {
        double[] matches = query.matches(other.stems);
        double totalWeight = PADDING;
        double literal = 0;
        double similar = 0;
        for (int i = 0; i < matches.length; i++) {
            double weight = SynonymVocabulary.ENGLISH.isGeneral(query.terms().get(i)) ? GENERAL_WEIGHT : 1;
            totalWeight += weight;
            literal += matches[i] == 1 ? weight : 0;
            similar += matches[i] * weight;
        }
        return new Overlap(literal / totalWeight, similar / totalWeight);
    }

    /** Returns the words that also occur in the other text. */
    public List<String> sharedWith(LogMessageTerms other) {
        List<String> sharedTerms = new ArrayList<>(query.terms());
        sharedTerms.retainAll(other.stems);
        return WordStemmer.split(plain).stream()
                .filter(word -> sharedTerms.remove(WordStemmer.stem(word)))
                .toList();
    }
}
