package io.synap.logs.query.semantic;

import io.synap.extension.text.ClasspathResources;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Synonym groups and stop words for operations terms, loaded from {@code vocabulary.txt}, which documents its format.
 * Immutable.
 */
final class SynonymVocabulary {
    /** @param name unique, and unlike any stem */
    record Group(String name, double weight, List<List<String>> phrases) {}

    /**
     * A phrase in a text that belongs to a synonym group.
     *
     * @param groupCount the number of groups that contain the phrase
     */
    record Occurrence(List<String> stems, Group group, int groupCount) {}

    static final SynonymVocabulary ENGLISH = new SynonymVocabulary();
    private static final int PHRASE_WORDS_MAX = 3;

    private final Set<String> stopWords = new HashSet<>();
    private final Map<List<String>, List<Group>> groups = new HashMap<>();

    private SynonymVocabulary() {
        for (String line : ClasspathResources.text(SynonymVocabulary.class, "vocabulary.txt")
                .lines()
                .toList()) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            List<String> words = List.of(line.split(" +", -1));
            List<List<String>> phrases =
                    words.stream().skip(1).map(WordStemmer::stems).distinct().toList();
            Group group = new Group(line, Double.parseDouble(words.getFirst()), phrases);
            phrases.forEach(phrase -> add(phrase, group));
        }
    }

    private void add(List<String> phrase, Group group) {
        if (group.weight() == 0) {
            stopWords.addAll(phrase);
        } else {
            groups.computeIfAbsent(phrase, key -> new ArrayList<>()).add(group);
        }
    }

    /** Returns false for stop words such as "the". */
    boolean isSignificant(String stem) {
        return !stopWords.contains(stem);
    }

    /** True for "error" and its synonyms, which fit most subjects. */
    boolean isGeneral(String stem) {
        return groups.getOrDefault(List.of(stem), List.of()).stream()
                .anyMatch(group -> group.phrases().contains(List.of("error")));
    }

    List<Occurrence> occurrences(List<String> stems) {
        List<Occurrence> occurrences = new ArrayList<>();
        for (int start = 0; start < stems.size(); start++) {
            for (int end = start + 1; end <= Math.min(stems.size(), start + PHRASE_WORDS_MAX); end++) {
                List<String> phrase = stems.subList(start, end);
                List<Group> phraseGroups = groups.getOrDefault(phrase, List.of());
                phraseGroups.forEach(group -> occurrences.add(new Occurrence(phrase, group, phraseGroups.size())));
            }
        }
        return occurrences;
    }
}
