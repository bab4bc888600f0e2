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
     * @param literal by the same words
     * @param similar also by synonyms and parts of words
     */
    public record Overlap(double literal, double similar) {}

    private static final Pattern SEPARATORS = Pattern.compile("[\\s=,;:()\\[\\]{}\"]+");
    private static final Pattern VALUE = Pattern.compile("[\\d/\\\\@]");
    /** Such as ORA-00060, a status of HTTP, or the name of an exception. */
    private static final Pattern CODE =
            Pattern.compile("[A-Z]+-?\\d{3,6}\\.?|[45]\\d\\d\\.?|[\\w.$]+(Exception|Error)");

    /** Of a word such as "error", which says little about the subject. */
    private static final double GENERAL_WEIGHT = 0.3;
    /** Counts as a word that no text has. Else one general word could be a whole match. */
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
        return SEPARATORS.splitAsStream(text)
                .filter(token ->
                        !VALUE.matcher(token).find() || CODE.matcher(token).matches())
                .flatMap(token -> WordStemmer.split(token).stream())
                .collect(Collectors.joining(" "));
    }

    public String plain() {
        return plain;
    }

    /** The number of its different words, without those such as "the" and "error". */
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

    /** Its words that the other one has too. */
    public List<String> sharedWith(LogMessageTerms other) {
        List<String> sharedTerms = new ArrayList<>(query.terms());
        sharedTerms.retainAll(other.stems);
        return WordStemmer.split(plain).stream()
                .filter(word -> sharedTerms.remove(WordStemmer.stem(word)))
                .toList();
    }
}
