package io.synap.analysis.meaning;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The words of operators, from the resource {@code vocabulary.txt}, which explains its format. Immutable. */
final class Vocabulary {
    /** @param name unique, and unlike any stem */
    record Group(String name, double weight) {}

    static final Vocabulary ENGLISH = new Vocabulary();
    static final int PHRASE_WORDS_MAX = 3;

    private final Set<String> ignored = new HashSet<>();
    private final Map<String, List<Group>> groups = new HashMap<>();

    private Vocabulary() {
        for (String line : read().lines().toList()) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            List<String> words = List.of(line.split(" +", -1));
            Group group = new Group(line, Double.parseDouble(words.getFirst()));
            words.stream()
                    .skip(1)
                    .map(each -> String.join(" ", Words.stems(each)))
                    .distinct()
                    .forEach(phrase -> add(phrase, group));
        }
    }

    private void add(String phrase, Group group) {
        if (group.weight() == 0) {
            ignored.add(phrase);
        } else {
            groups.computeIfAbsent(phrase, key -> new ArrayList<>()).add(group);
        }
    }

    private static String read() {
        try (InputStream in = Objects.requireNonNull(Vocabulary.class.getResourceAsStream("vocabulary.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** False for words such as "the". */
    boolean counts(String stem) {
        return !ignored.contains(stem);
    }

    /** The stems of a text that count. */
    List<String> terms(String text) {
        return Words.stems(text).stream().filter(this::counts).toList();
    }

    /** @param phrase stems with blanks between them */
    List<Group> groupsOf(String phrase) {
        return groups.getOrDefault(phrase, List.of());
    }
}
