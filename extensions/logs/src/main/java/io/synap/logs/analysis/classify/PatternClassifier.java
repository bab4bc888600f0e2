package io.synap.logs.analysis.classify;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.analysis.classify.PatternClassification.Evidence;
import io.synap.logs.mining.pattern.PatternWithExample;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.store.LogProjectStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Assigns an error category and severity to log patterns (message templates), using a snapshot of a project's rules and
 * corrections (users' overrides for single patterns). Matching rules and corrections contribute weighted evidence, and
 * the highest-scoring category wins unless the pattern's own correction sets one. Immutable, thread-safe.
 */
public final class PatternClassifier {
    /**
     * A rule of at least this weight identifies a cause, so its match indicates a failure even at INFO or without a
     * level.
     */
    private static final int CAUSE_RULE_WEIGHT_MIN = 7;

    private static final double CORRECTION_WEIGHT = 100;

    /** The weight of a correction for a similar template, scaled by the square of the similarity. */
    private static final double SIMILAR_CORRECTION_WEIGHT = 36;

    /** The minimum similarity for inheriting a corrected severity, which overrides the log level. */
    private static final double SEVERITY_SIMILARITY_MIN = 0.5;

    /**
     * The minimum similarity for deciding whether a pattern is an error at all. Templates may differ only in "opened"
     * and "failed".
     */
    private static final double CLOSE_SIMILARITY = 0.75;

    /** Added to the denominator, so that weak evidence yields low confidence. */
    private static final double CONFIDENCE_SMOOTHING = 2;

    private static final int EVIDENCE_MAX = 8;
    private static final int MATCHED_CHARS_MAX = 200;

    /** A classifier with only the built-in rules. */
    public static final PatternClassifier BUILT_IN = new PatternClassifier(List.of(), List.of());

    private final ClassificationRuleSet rules;
    private final ClassificationCorrectionIndex corrections;

    PatternClassifier(List<ClassificationRule> projectRules, List<ClassificationCorrection> corrections) {
        this.rules = ClassificationRuleSet.withBuiltIns(projectRules);
        this.corrections = new ClassificationCorrectionIndex(corrections);
    }

    /**
     * Reads the rules and the corrections of a project. Use the result for many patterns.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public static PatternClassifier of(LogProjectStore store, String project) {
        return of(new ClassificationRuleStore(store, project).read());
    }

    static PatternClassifier of(ClassificationRuleStore.Content content) {
        return new PatternClassifier(ClassificationRuleParser.read(content.rules()), content.corrections());
    }

    /**
     * Classifies a pattern, looking up its correction by template.
     *
     * @param level the highest log level of the pattern's entries
     * @param example a complete entry with its stack trace; may be empty
     */
    public PatternClassification classify(String template, String level, String example) {
        return classify(List.of(), template, level, example);
    }

    /** Returns the ids of the corrected patterns, which may include former ids. */
    public List<String> correctedPatternIds() {
        return corrections.ids();
    }

    /** Classifies a stored pattern by its ids, template, level and example. */
    public PatternClassification classify(PatternWithExample pattern) {
        return classify(
                pattern.ids(),
                pattern.summary().template(),
                pattern.summary().severity(),
                pattern.example().get());
    }

    /**
     * @param ids the pattern's ids, current id first; they locate its correction even after the template has
     *     changed
     */
    public PatternClassification classify(List<String> ids, String template, String level, String example) {
        LogEntryLevel entryLevel = LogEntryLevel.of(level);
        List<LogEntryExcerpt> excerpts = LogEntryExcerpt.of(template, example);
        List<Evidence> evidence = new ArrayList<>();
        boolean isError = entryLevel.compareTo(LogEntryLevel.WARN) >= 0;
        List<ClassificationCorrection> directCorrections = corrections.findFor(ids, template);
        if (!directCorrections.isEmpty()) {
            ClassificationCorrection first = directCorrections.getFirst();
            evidence.add(new Evidence(
                    "correction:" + first.patternId(), first.category(), first.severity(), "", CORRECTION_WEIGHT));
            isError = true;
        }
        for (ClassificationCorrectionIndex.Similar similar :
                corrections.similarTo(excerpts.getFirst().words())) {
            boolean isClose = similar.similarity() >= CLOSE_SIMILARITY;
            if (!directCorrections.contains(similar.correction())
                    && (isClose || similar.correction().category() != LogErrorCategory.NONE)) {
                evidenceFromSimilarCorrection(similar).ifPresent(evidence::add);
                isError |= isClose && similar.correction().category() != null;
            }
        }
        for (ClassificationRuleSet.Match match : rules.match(excerpts)) {
            boolean reportsFailure = reportsFailure(match, entryLevel);
            if (match.rule().category() != null || match.rule().severity() != null || (reportsFailure && !isError)) {
                evidence.add(evidenceFromRule(match, entryLevel));
            }
            isError |= reportsFailure;
        }
        return isError
                ? chooseCategoryAndSeverity(
                        evidence,
                        entryLevel,
                        directCorrections.isEmpty()
                                ? null
                                : directCorrections.getFirst().category())
                : PatternClassification.NO_ERROR;
    }

    /**
     * Whether the match marks an INFO entry, or one without a level, as an error. The match's weight factor tells in
     * which part of the entry it was found: a cause must match in a part that weighs more than the line header, and a
     * generic failure phrase in one that weighs at least as much as the template.
     */
    private static boolean reportsFailure(ClassificationRuleSet.Match match, LogEntryLevel level) {
        ClassificationRule rule = match.rule();
        boolean namesCause = rule.category() != null
                && rule.weight() >= CAUSE_RULE_WEIGHT_MIN
                && match.weightFactor() > LogEntryExcerpt.HEADER;
        return level == LogEntryLevel.UNKNOWN
                ? namesCause || (rule.failure() && match.weightFactor() >= LogEntryExcerpt.TEMPLATE)
                : namesCause && level == LogEntryLevel.INFO;
    }

    private static Optional<Evidence> evidenceFromSimilarCorrection(ClassificationCorrectionIndex.Similar similar) {
        ClassificationCorrection correction = similar.correction();
        LogErrorSeverity severity = similar.similarity() >= SEVERITY_SIMILARITY_MIN ? correction.severity() : null;
        double weight = roundToHundredths(SIMILAR_CORRECTION_WEIGHT * similar.similarity() * similar.similarity());
        return correction.category() == null && severity == null
                ? Optional.empty()
                : Optional.of(new Evidence(
                        "similar:" + correction.patternId(),
                        correction.category(),
                        severity,
                        TextTruncation.truncate(similar.words(), MATCHED_CHARS_MAX),
                        weight));
    }

    private static Evidence evidenceFromRule(ClassificationRuleSet.Match match, LogEntryLevel level) {
        ClassificationRule rule = match.rule();
        // A FATAL log level overrides the severity of a built-in rule.
        boolean isOverruled = level == LogEntryLevel.FATAL
                && ClassificationRuleSet.BUILT_IN.rules().contains(rule);
        double weight = rule.category() == null && rule.severity() == null ? 0 : match.weight();
        return new Evidence(
                rule.id(),
                rule.category(),
                isOverruled ? null : rule.severity(),
                TextTruncation.truncate(match.words(), MATCHED_CHARS_MAX),
                roundToHundredths(weight));
    }

    /**
     * Picks the category and severity, and lists supporting evidence first. Confidence falls with the runner-up's
     * score.
     *
     * @param correctedCategory the category that a user has set, or null
     */
    private static PatternClassification chooseCategoryAndSeverity(
            List<Evidence> evidence, LogEntryLevel level, @Nullable LogErrorCategory correctedCategory) {
        evidence.sort(Comparator.comparingDouble(Evidence::weight).reversed());
        Map<LogErrorCategory, Double> scores = scoreCategories(evidence);
        LogErrorCategory category = correctedCategory != null
                ? correctedCategory
                : scores.entrySet().stream()
                        .max(Map.Entry.comparingByValue())
                        .map(Map.Entry::getKey)
                        .orElse(LogErrorCategory.CODE);
        double score = scores.getOrDefault(category, 0.0);
        scores.remove(category);
        double runnerUpScore = scores.values().stream().max(Double::compare).orElse(0.0);
        double confidence = correctedCategory != null
                ? 1
                : roundToHundredths(score / (score + runnerUpScore + CONFIDENCE_SMOOTHING));

        Map<Boolean, List<Evidence>> bySupport = evidence.stream()
                .collect(Collectors.partitioningBy(item -> item.category() == null || item.category() == category));
        List<Evidence> ordered = new ArrayList<>(bySupport.getOrDefault(true, List.of()));
        Optional<LogErrorSeverity> explicitSeverity = ordered.stream()
                .map(Evidence::severity)
                .filter(Objects::nonNull)
                .findFirst();
        LogErrorSeverity severity =
                category == LogErrorCategory.NONE ? LogErrorSeverity.NONE : explicitSeverity.orElse(severityOf(level));
        if (explicitSeverity.isEmpty() && category != LogErrorCategory.NONE) {
            ordered.add(new Evidence("level", null, severity, level.text(), 0));
        }
        ordered.addAll(bySupport.getOrDefault(false, List.of()));
        return new PatternClassification(
                category,
                severity,
                confidence,
                ordered.stream().limit(EVIDENCE_MAX).toList());
    }

    /**
     * Sums the evidence per category, halving the factor for each successive item, so that many weak matches cannot
     * outweigh a strong one.
     */
    private static Map<LogErrorCategory, Double> scoreCategories(List<Evidence> strongestFirst) {
        Map<LogErrorCategory, Double> scores = new EnumMap<>(LogErrorCategory.class);
        for (Evidence item : strongestFirst.reversed()) {
            if (item.category() != null) {
                scores.merge(item.category(), item.weight(), (weaker, weight) -> weight + weaker / 2);
            }
        }
        return scores;
    }

    private static LogErrorSeverity severityOf(LogEntryLevel level) {
        return switch (level) {
            case FATAL -> LogErrorSeverity.CRITICAL;
            case ERROR -> LogErrorSeverity.HIGH;
            case WARN, UNKNOWN -> LogErrorSeverity.MEDIUM;
            case INFO, DEBUG, TRACE -> LogErrorSeverity.LOW;
        };
    }

    private static double roundToHundredths(double value) {
        return Math.round(value * 100) / 100.0;
    }
}
