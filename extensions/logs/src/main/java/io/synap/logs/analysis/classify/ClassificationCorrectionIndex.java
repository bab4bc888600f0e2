package io.synap.logs.analysis.classify;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The corrections of a project, by pattern and by the words of their templates. Immutable. */
final class ClassificationCorrectionIndex {
    /** The minimum Jaccard similarity of the word sets of two similar templates. */
    private static final double SIMILARITY_MIN = 0.25;

    private static final int SIMILAR_MAX = 3;
    private static final Set<String> STOP_WORDS =
            Set.copyOf(new NormalizedWords("the to of in on at for from with by is was be an and or this").all());

    /** @param similarity the Jaccard similarity of the two templates' word sets */
    record Similar(ClassificationCorrection correction, double similarity, String words) {}

    private final List<ClassificationCorrection> corrections;
    private final List<Set<String>> words;
    private final Map<String, ClassificationCorrection> byId = new HashMap<>();
    private final Map<String, ClassificationCorrection> byTemplate = new HashMap<>();
    private final Map<String, List<Integer>> byWord = new HashMap<>();

    /** @param corrections the oldest first */
    ClassificationCorrectionIndex(List<ClassificationCorrection> corrections) {
        this.corrections = corrections;
        this.words = corrections.stream()
                .map(correction ->
                        wordsOf(new NormalizedWords(correction.template())).keySet())
                .toList();
        for (int i = 0; i < corrections.size(); i++) {
            byId.put(corrections.get(i).patternId(), corrections.get(i));
            byTemplate.put(corrections.get(i).template(), corrections.get(i));
            for (String word : words.get(i)) {
                byWord.computeIfAbsent(word, _ -> new ArrayList<>()).add(i);
            }
        }
    }

    /** Returns the template's significant words, each with its first position. */
    private static Map<String, Integer> wordsOf(NormalizedWords template) {
        Map<String, Integer> positions = new LinkedHashMap<>();
        for (int i = 0; i < template.count(); i++) {
            String word = template.get(i);
            if (word.length() > 1 && !STOP_WORDS.contains(word)) {
                positions.putIfAbsent(word, i);
            }
        }
        return positions;
    }

    List<String> ids() {
        return corrections.stream().map(ClassificationCorrection::patternId).toList();
    }

    /**
     * Returns the corrections for these ids in order, then the correction for the template. The first takes precedence.
     */
    List<ClassificationCorrection> findFor(List<String> ids, String template) {
        return Stream.concat(ids.stream().map(byId::get), Stream.ofNullable(byTemplate.get(template)))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    /** Returns the corrections with similar templates, most similar first. Ties favor the latest. */
    List<Similar> similarTo(NormalizedWords template) {
        if (corrections.isEmpty()) {
            return List.of();
        }
        Map<String, Integer> templateWords = wordsOf(template);
        int[] common = new int[corrections.size()];
        templateWords
                .keySet()
                .forEach(word -> byWord.getOrDefault(word, List.of()).forEach(index -> common[index]++));
        Function<Integer, Double> similarity =
                i -> common[i] / (double) (templateWords.size() + words.get(i).size() - common[i]);
        return IntStream.range(0, common.length)
                .filter(i -> common[i] >= 2 && similarity.apply(i) >= SIMILARITY_MIN)
                .boxed()
                .sorted(Comparator.comparing(similarity).thenComparing(i -> i).reversed())
                .limit(SIMILAR_MAX)
                .map(i -> new Similar(
                        corrections.get(i),
                        similarity.apply(i),
                        templateWords.entrySet().stream()
                                .filter(word -> words.get(i).contains(word.getKey()))
                                .map(word -> template.original(word.getValue(), word.getValue() + 1))
                                .distinct()
                                .collect(Collectors.joining(" "))))
                .toList();
    }
}
