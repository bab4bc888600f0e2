package io.synap.logs.analysis.classify;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.Loghub;
import io.synap.logs.mining.pattern.LogPattern;
import io.synap.logs.mining.pattern.PatternMiner;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the categories with model-labelled ones for the samples of Loghub (https://github.com/logpai/loghub). Its data is not
 * part of this project: {@code -Dsynap.loghub} names its folder. {@code -Dsynap.wrong=BGL,Linux} prints the mistakes in these sets.
 */
class ClassificationAccuracyTest {
    private static final PatternClassifier BUILT_IN = new PatternClassifier(List.of(), List.of());
    private static final List<Sample> SAMPLES = new ArrayList<>();
    private static final int ROUNDS = 20;

    private record Label(String set, int line, LogErrorCategory a, LogErrorCategory b) {
        boolean agrees() {
            return a == b;
        }
    }

    private record Sample(
            Label label, String template, LogEntryLevel level, String example, PatternClassification found) {
        boolean isRight() {
            return found.category() == label.a() || found.category() == label.b();
        }

        Sample classifiedBy(PatternClassifier classifier) {
            return new Sample(label, template, level, example, classifier.classify(template, level.text(), example));
        }
    }

    @BeforeAll
    static void classifyTheSamples() throws IOException {
        List<Label> labels;
        try (InputStream in =
                Objects.requireNonNull(ClassificationAccuracyTest.class.getResourceAsStream("labels.tsv"))) {
            labels = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split("\t", -1))
                    .map(row -> new Label(
                            row[0],
                            Integer.parseInt(row[1]),
                            LogErrorCategory.of(row[2]).orElseThrow(),
                            LogErrorCategory.of(row[3]).orElseThrow()))
                    .toList();
        }
        for (Map.Entry<String, List<Label>> set : groups(labels, Label::set).entrySet()) {
            mine(set.getKey(), set.getValue());
        }
    }

    private static void mine(String set, List<Label> labels) throws IOException {
        // The first column of BGL is a label of Loghub, and not part of the log.
        List<RawLogLine> lines = Files.readAllLines(Loghub.folder().resolve(set).resolve(set + "_2k.log")).stream()
                .map(line -> RawLogLine.of(set.equals("BGL") ? line.replaceFirst("\\S+", "-") : line))
                .toList();
        PatternMiner miner = new PatternMiner(Long.MAX_VALUE, _ -> {});
        List<Map.Entry<ParsedLogEntry, LogPattern>> mined = new ArrayList<>();
        for (ParsedLogEntry entry : new LogStreamParser("").parse(lines, ZoneOffset.UTC, System.currentTimeMillis())) {
            mined.addAll(Collections.nCopies(entry.lines(), Map.entry(entry, miner.add(entry.message(), 0))));
        }
        Map<LogPattern, LogEntryLevel> levels = new HashMap<>();
        mined.forEach(each -> levels.merge(
                each.getValue().current(),
                each.getKey().level(),
                (one, other) -> one.compareTo(other) > 0 ? one : other));
        for (Label label : labels) {
            Map.Entry<ParsedLogEntry, LogPattern> line = mined.get(label.line() - 1);
            LogPattern pattern = line.getValue().current();
            LogEntryLevel level = Objects.requireNonNull(levels.get(pattern));
            SAMPLES.add(
                    new Sample(label, pattern.template(), level, line.getKey().body(), PatternClassification.NO_ERROR)
                            .classifiedBy(BUILT_IN));
        }
    }

    private static <T> Map<String, List<T>> groups(List<T> all, Function<T, String> name) {
        return all.stream().collect(Collectors.groupingBy(name, TreeMap::new, Collectors.toList()));
    }

    private static List<Sample> where(List<Sample> samples, Predicate<Sample> wanted) {
        return samples.stream().filter(wanted).toList();
    }

    private static double share(List<Sample> samples, Predicate<Sample> wanted) {
        return where(samples, wanted).size() / (double) samples.size();
    }

    private static void report(String name, List<Sample> samples) {
        List<Sample> agreed = where(samples, each -> each.label().agrees());
        System.out.printf(
                Locale.ROOT,
                "%-26s agreed %3d %.3f | all %3d A %.3f B %.3f either %.3f%n",
                name,
                agreed.size(),
                share(agreed, Sample::isRight),
                samples.size(),
                share(samples, each -> each.found().category() == each.label().a()),
                share(samples, each -> each.found().category() == each.label().b()),
                share(samples, Sample::isRight));
    }

    @Test
    void theTwoSetsOfReferenceLabelsAgreeFarMoreOftenThanByChance() {
        double agreement = share(SAMPLES, each -> each.label().agrees());
        double chance = Stream.of(LogErrorCategory.values())
                .mapToDouble(category -> share(SAMPLES, each -> each.label().a() == category)
                        * share(SAMPLES, each -> each.label().b() == category))
                .sum();
        double kappa = (agreement - chance) / (1 - chance);

        System.out.printf(Locale.ROOT, "agreement of the passes %.3f, Cohen's kappa %.3f%n", agreement, kappa);
        assertThat(kappa).isGreaterThan(0.6);
    }

    @Test
    void over85PercentOfUnambiguouslyLabeledSamplesGetTheRightErrorCategory() {
        Set<String> tuned = Set.of("Android", "BGL", "Hadoop", "Linux");
        groups(SAMPLES, each -> each.label().set()).forEach(ClassificationAccuracyTest::report);
        groups(SAMPLES, each -> "A says " + each.label().a().text()).forEach(ClassificationAccuracyTest::report);
        groups(SAMPLES, each -> "found " + each.found().category().text()).forEach(ClassificationAccuracyTest::report);
        groups(SAMPLES, each -> tuned.contains(each.label().set()) ? "the four tuning sets" : "the other sets")
                .forEach(ClassificationAccuracyTest::report);
        groups(
                        where(SAMPLES, each -> each.found().reportsError()),
                        each -> each.found().confidence() < 0.6 ? "confidence below 0.6" : "confidence from 0.6")
                .forEach(ClassificationAccuracyTest::report);
        report(
                "errors by both passes",
                where(
                        SAMPLES,
                        each -> each.label().a() != LogErrorCategory.NONE
                                && each.label().b() != LogErrorCategory.NONE));
        report("all", SAMPLES);
        List<String> shown = List.of(System.getProperty("synap.wrong", "").split(",", -1));
        where(SAMPLES, each -> !each.isRight() && shown.contains(each.label().set()))
                .forEach(System.out::println);

        assertThat(share(where(SAMPLES, each -> each.label().agrees()), Sample::isRight))
                .isGreaterThan(0.85);
    }

    /**
     * Simulates a user who corrects some patterns in each data set with the labels of labeling pass A. Accuracy is
     * measured on the other patterns only.
     */
    @ParameterizedTest
    @ValueSource(ints = {3, 10})
    void correctingAFewLogPatternsImprovesClassificationOfTheOthers(int corrections) {
        long seed = 1;
        Random random = new Random(seed);
        Predicate<Sample> isAsA =
                each -> each.found().category() == each.label().a();
        List<Sample> before = new ArrayList<>();
        List<Sample> after = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            for (List<Sample> set : groups(SAMPLES, each -> each.label().set()).values()) {
                List<Sample> wrong = new ArrayList<>(where(set, isAsA.negate()));
                Collections.shuffle(wrong, random);
                List<Sample> corrected = wrong.stream().limit(corrections).toList();
                PatternClassifier learned = new PatternClassifier(
                        List.of(),
                        corrected.stream()
                                .map(each -> new ClassificationCorrection(
                                        "p" + each.label().line(),
                                        each.template(),
                                        each.label().a(),
                                        null,
                                        0))
                                .toList());
                List<Sample> others = where(set, each -> !corrected.contains(each));
                before.addAll(others);
                others.forEach(each -> after.add(each.classifiedBy(learned)));
            }
        }

        System.out.printf(
                Locale.ROOT,
                "up to %d corrections a set, seed %d: the other patterns from %.3f to %.3f%n",
                corrections,
                seed,
                share(before, isAsA),
                share(after, isAsA));
        assertThat(share(after, isAsA)).isGreaterThan(share(before, isAsA));
    }
}
