package io.synap.logs.query.semantic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.logs.Loghub;
import io.synap.logs.mining.file.FilePatternMiner;
import io.synap.logs.mining.pattern.PatternSummary;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs queries over the patterns of all samples of Loghub together. {@code -Dsynap.loghub} names their folder, and
 * {@code -Dsynap.model} that of the model.
 */
class SemanticSearchAccuracyTest {
    /** The fraction of queries with a relevant pattern in the top five results, for each ranking method. */
    private record Shares(double bm25, double withSynonyms, double vectors, double fused) {}

    private static final Pattern LABEL = Pattern.compile(",(E\\d+),");
    private static final int FIRST = 5;

    private static final Map<String, PatternSummary> PATTERNS = new HashMap<>();
    private static final Map<String, List<String>> TERMS = new HashMap<>();

    /** Pattern IDs, keyed by Loghub data set and event ID. */
    private static final Map<String, Set<String>> OF_EVENT = new HashMap<>();

    @BeforeAll
    static void mine() throws IOException {
        try (Stream<Path> files = Files.walk(Loghub.folder())) {
            for (Path log :
                    files.filter(each -> each.toString().endsWith("_2k.log")).toList()) {
                mine(log);
            }
        }
    }

    private static void mine(Path log) throws IOException {
        ByteArrayOutputStream csv = new ByteArrayOutputStream();
        try (InputStream in = Files.newInputStream(log)) {
            var _ = FilePatternMiner.mine(in, csv, 16 << 20);
        }
        List<String> rows = csv.toString(UTF_8).lines().toList();
        List<String> labels = Files.readAllLines(Path.of(log + "_structured.csv"));
        for (int i = 1; i < rows.size(); i++) {
            String[] row = rows.get(i).split(",", 3);
            PATTERNS.merge(
                    row[1],
                    PatternFixtures.of(row[1], row[2], 1),
                    (before, one) -> PatternFixtures.of(row[1], row[2], before.count() + 1));
            TERMS.computeIfAbsent(row[1], id -> terms(row[2]));
            String event =
                    LABEL.matcher(labels.get(i)).results().toList().getLast().group(1);
            OF_EVENT.computeIfAbsent(
                            log.getFileName().toString().replace("_2k.log", " ") + event, key -> new HashSet<>())
                    .add(row[1]);
        }
    }

    private static Shares ask(SemanticPatternSearch search, String file) throws IOException {
        List<String> questions;
        try (InputStream in = Objects.requireNonNull(SemanticSearchAccuracyTest.class.getResourceAsStream(file))) {
            questions = new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        }
        assertThat(questions).hasSize(50);
        double[] found = new double[4];
        String encoder = "";
        for (String line : questions) {
            String[] parts = line.split(" ", 3);
            Set<String> right = new HashSet<>();
            Stream.of(parts[1].split(",", -1))
                    .forEach(each -> right.addAll(Objects.requireNonNull(OF_EVENT.get(parts[0] + " " + each))));
            SemanticPatternSearch.Result result = search.find("loghub", parts[2], SemanticPatternSearch.LIMIT_MAX);
            List<SemanticPatternSearch.Match> answers = result.matches().stream()
                    .filter(each -> right.contains(each.id()))
                    .toList();
            found[0] += bm25(parts[2]).anyMatch(right::contains) ? 1 : 0;
            found[1] += answers.stream().anyMatch(each -> isFirst(each.wordsRank())) ? 1 : 0;
            found[2] += answers.stream().anyMatch(each -> isFirst(each.meaningRank())) ? 1 : 0;
            found[3] +=
                    answers.stream().anyMatch(each -> isFirst(result.matches().indexOf(each) + 1)) ? 1 : 0;
            encoder = result.encoder();
        }
        Shares shares = new Shares(
                found[0] / questions.size(),
                found[1] / questions.size(),
                found[2] / questions.size(),
                found[3] / questions.size());
        System.out.println(file + ", " + PATTERNS.size() + " patterns, " + encoder + ": " + shares);
        return shares;
    }

    /** Returns the top patterns by standard BM25, using the same stemmed terms. */
    private static Stream<String> bm25(String question) {
        double average = TERMS.values().stream().mapToInt(List::size).average().orElseThrow();
        Map<String, Double> scores = new TreeMap<>();
        for (String term : Set.copyOf(terms(question))) {
            long having =
                    TERMS.values().stream().filter(each -> each.contains(term)).count();
            double rarity = Math.log(1 + (TERMS.size() - having + 0.5) / (having + 0.5));
            TERMS.forEach((id, terms) -> {
                int times = Collections.frequency(terms, term);
                scores.merge(id, rarity * times / (times + 1.2 * (0.25 + 0.75 * terms.size() / average)), Double::sum);
            });
        }
        return scores.entrySet().stream()
                .filter(each -> each.getValue() > 0)
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .limit(FIRST)
                .map(Map.Entry::getKey);
    }

    private static List<String> terms(String text) {
        return WordStemmer.stems(text).stream()
                .filter(SynonymVocabulary.ENGLISH::isSignificant)
                .toList();
    }

    private static boolean isFirst(@Nullable Integer rank) {
        return rank != null && rank <= FIRST;
    }

    private static Shares measure(String modelFolder) throws IOException {
        try (SemanticPatternSearch search = new SemanticPatternSearch(
                project -> PATTERNS.values().stream(),
                () -> EmbeddingEncoderLoader.load(modelFolder),
                1 << 20,
                Duration.ofHours(1),
                Duration.ofHours(1))) {
            assertThat(search.find("loghub", "any", 1).encoder().equals("built-in"))
                    .isEqualTo(modelFolder.isEmpty());
            var _ = ask(search, "tuning-questions.txt");
            return ask(search, "questions.txt");
        }
    }

    @Test
    void hybridSearchWithBuiltInEncoderOutperformsBm25() throws IOException {
        Shares shares = measure("");

        assertThat(shares.fused()).isGreaterThan(0.65).isGreaterThan(shares.bm25());
    }

    @Test
    @Tag("nightly")
    void hybridSearchWithEmbeddingModelOutperformsBm25() throws IOException {
        String folder = System.getProperty("synap.model", "");
        assumeTrue(!folder.isEmpty(), "The embedding model is missing: name its folder with -Dsynap.model");
        Shares shares = measure(folder);

        assertThat(shares.fused()).isGreaterThanOrEqualTo(0.8).isGreaterThan(shares.bm25());
    }
}
