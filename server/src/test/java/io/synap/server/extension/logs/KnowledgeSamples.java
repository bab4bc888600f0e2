package io.synap.server.extension.logs;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The entries and questions of {@code knowledge.txt}. The microbenchmarks use them too. Confined to one thread. */
final class KnowledgeSamples {
    /** @param entry the id of the right one; empty if there is none */
    record Question(boolean isHeldOut, String text, String entry) {}

    final List<Map<String, String>> entries = new ArrayList<>();
    final List<Question> questions = new ArrayList<>();

    KnowledgeSamples() throws IOException {
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("knowledge.txt"))) {
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .forEach(this::read);
        }
    }

    private void read(String line) {
        String[] parts = line.split(" \\| ", -1);
        if (parts.length == 3) {
            entries.add(Map.of(
                    "id", "e" + (entries.size() + 1), "title", parts[0], "template", parts[1], "cause", parts[2]));
        } else {
            String entry = Character.isLowerCase(line.charAt(0)) ? "e" + entries.size() : "";
            questions.add(new Question(Character.toLowerCase(line.charAt(0)) == 'h', line.substring(2), entry));
        }
    }

    /** Loads entries that consist of random words from the questions. */
    void loadTenThousand(KnowledgeBaseFixture base, Random random) {
        List<String> words = questions.stream()
                .flatMap(each -> List.of(each.text().split("[^A-Za-z]+", -1)).stream())
                .filter(word -> word.length() > 2)
                .distinct()
                .toList();
        for (int batch = 0; batch < 10; batch++) {
            base.load(IntStream.range(batch * 1000, batch * 1000 + 1000)
                    .mapToObj(i -> Map.of(
                            "id",
                            "made" + i,
                            "title",
                            sentence(words, random, 5),
                            "template",
                            sentence(words, random, 9) + " <*>",
                            "solution",
                            sentence(words, random, 100)))
                    .toList());
        }
    }

    private static String sentence(List<String> words, Random random, int length) {
        return random.ints(length, 0, words.size()).mapToObj(words::get).collect(Collectors.joining(" "));
    }
}
