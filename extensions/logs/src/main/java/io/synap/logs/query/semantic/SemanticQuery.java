package io.synap.logs.query.semantic;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A query's terms and their synonyms. Immutable. */
final class SemanticQuery {
    /** A phrase that counts as a weighted match of a query term. */
    private record Synonym(List<String> stems, int term, double weight) {}

    private static final double SYNONYM_WEIGHT = 0.7;

    /** The weight of a prefix or suffix match, such as "usb" in "usbcore". */
    private static final double PART_WEIGHT = 0.5;

    private static final int PART_CHARS_MIN = 3;

    /** The most terms used for keyword matching. Further terms affect only the vector. */
    private static final int TERMS_MAX = 32;

    private final List<String> terms;

    /** The synonym phrases, keyed by their first stem. */
    private final Map<String, List<Synonym>> synonyms = new HashMap<>();

    SemanticQuery(String text) {
        List<String> stems = WordStemmer.stems(text);
        terms = stems.stream()
                .filter(SynonymVocabulary.ENGLISH::isSignificant)
                .distinct()
                .limit(TERMS_MAX)
                .toList();
        for (SynonymVocabulary.Occurrence occurrence : SynonymVocabulary.ENGLISH.occurrences(stems)) {
            for (String stem : occurrence.stems()) {
                if (terms.contains(stem)) {
                    occurrence
                            .group()
                            .phrases()
                            .forEach(phrase -> synonyms.computeIfAbsent(phrase.getFirst(), key -> new ArrayList<>())
                                    .add(new Synonym(
                                            phrase,
                                            terms.indexOf(stem),
                                            SYNONYM_WEIGHT * occurrence.group().weight())));
                }
            }
        }
    }

    List<String> terms() {
        return terms;
    }

    int size() {
        return terms.size();
    }

    /** Returns each term's match strength in a text, from 0 to 1. */
    double[] matches(List<String> stems) {
        double[] matches = new double[terms.size()];
        for (int position = 0; position < stems.size(); position++) {
            String stem = stems.get(position);
            for (int i = 0; i < matches.length; i++) {
                matches[i] = Math.max(matches[i], match(terms.get(i), stem));
            }
            for (Synonym synonym : synonyms.getOrDefault(stem, List.of())) {
                if (stems.subList(
                                position,
                                Math.min(
                                        stems.size(), position + synonym.stems().size()))
                        .equals(synonym.stems())) {
                    matches[synonym.term()] = Math.max(matches[synonym.term()], synonym.weight());
                }
            }
        }
        return matches;
    }

    private static double match(String term, String stem) {
        if (term.equals(stem)) {
            return 1;
        }
        boolean isPart = term.length() >= PART_CHARS_MIN
                && !Character.isDigit(term.charAt(0))
                && (stem.startsWith(term) || stem.endsWith(term));
        return isPart ? PART_WEIGHT : 0;
    }
}
