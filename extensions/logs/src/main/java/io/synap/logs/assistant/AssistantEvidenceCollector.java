package io.synap.logs.assistant;

import io.synap.extension.redaction.InvisibleCharacterFilter;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.classify.LogErrorCategory;
import io.synap.logs.analysis.classify.PatternClassification;
import io.synap.logs.analysis.classify.PatternClassifier;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.analysis.report.AnalysisComparisonInput;
import io.synap.logs.analysis.report.AnalysisReport;
import io.synap.logs.analysis.report.AnalysisReport.TopPattern;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.assistant.context.AnalysisPromptContext;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.query.semantic.LogMessageTerms;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.store.LogProjectStore;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the log patterns, findings and knowledge base entries that the assistant needs to answer one query. Keyword
 * regexes detect the question's intent, such as most frequent or earliest. The remaining words are its subject, which
 * is looked up by semantic search. Without a subject, the evidence is an overview of the worst problems (patterns
 * classified as errors). Confined to one thread, which may block.
 *
 * <p>{@link AssistantEvidence.Choice} tells the user how the patterns were selected: as requested (ASKED), by a good or
 * a weak search match (FITTING, LOOSE), or as a fallback (NOTHING_FITS).
 */
final class AssistantEvidenceCollector {

    private static final int PROBLEMS_MAX = 5;
    private static final int SEVERE_MAX = 3;
    private static final int MATCHES_MAX = 3;
    private static final int CANDIDATES_MAX = 20;
    private static final int FINDINGS_MAX = 3;
    private static final int KNOWLEDGE_ENTRIES_MAX = 2;

    /** The number of recent user messages that are searched for a subject. */
    private static final int QUESTIONS_MAX = 3;

    private static final int SEARCH_CHARS_MAX = 1000;

    /** A candidate needs at least this fraction of the best match's similarity. */
    private static final double SIMILARITY_SHARE_MIN = 0.6;

    /** The fraction of a question's words or synonyms that a pattern must contain to be a full match. */
    private static final double WORDS_SHARE_MIN = 0.5;

    private static final Pattern PATTERN_ID = Pattern.compile("\\bp[0-9a-f]{16}\\b");
    private static final Pattern LATENCY_KEYWORDS =
            Pattern.compile("(?i)\\b(?:slow|latenc|bottleneck|duration|performance|so long)\\w*");
    private static final Pattern ANOMALY_KEYWORDS =
            Pattern.compile("(?i)\\b(?:unusual|anomal|spike|burst|strange|changed|sudden)\\w*");
    private static final Pattern CORRELATION_KEYWORDS =
            Pattern.compile("(?i)\\b(?:correlat|related|together|root cause)\\w*");

    private static final Pattern ROOT_CAUSE_KEYWORDS = Pattern.compile("(?i)\\b(?:root cause|changed)\\b");
    private static final Pattern FREQUENCY_KEYWORDS =
            Pattern.compile("(?i)\\b(?:most (?:frequent\\w*|common|often)|top|noisiest)\\b");
    private static final Pattern ONSET_KEYWORDS = Pattern.compile(
            "(?i)\\b(?:when\\b.{0,80}\\b(?:start|beg[aiu]n)\\w*|since when|earliest|(?:came|happened|failed) first)");
    private static final Pattern HEALTH_KEYWORDS = Pattern.compile("(?i)\\b(?:healthy|ok|okay|fine|all right)\\b");
    private static final Pattern SUCCESS_KEYWORDS = Pattern.compile("(?i)\\bsucce");
    private static final Pattern FAILURE_KEYWORDS = Pattern.compile("(?i)\\b(?:why|fail|error|problem|wrong|cause)");

    /** Stop words that do not identify a question's subject. */
    private static final Pattern GENERIC_WORDS = Pattern.compile(
            "(?i)\\b(?:fix|solve|check|happen(?:s|ed|ing)?|explain|summar\\w+|overview|cause[sd]?|mean|should"
                    + "|first|next|logs|log(?! (?:in|on|out)\\b)|analysis|tell|more|please|worst|important|main"
                    + "|wrong|went|going|anything|everything|start(?:ed)?|beg[aiu]n|since|earliest|often|many"
                    + "|look|errors?|warnings|problems?|issues?)\\b");

    private final LogProjectStore store;
    private final SemanticPatternSearch semanticSearch;
    private final KnowledgeSuggester knowledge;
    private final AssistantQuery query;
    private final AnalysisPromptContext context;
    private final PatternClassifier classifier;

    AssistantEvidenceCollector(
            LogProjectStore store,
            SemanticPatternSearch semanticSearch,
            KnowledgeSuggester knowledge,
            AssistantQuery query) {
        this.store = store;
        this.semanticSearch = semanticSearch;
        this.knowledge = knowledge;
        this.query = query;
        context = AnalysisPromptContext.of(
                store, query.project(), query.selectedAnalysis(), /* mayReadRoom= */ _ -> true);
        classifier = PatternClassifier.of(store, query.project());
    }

    AssistantEvidence collectEvidence() {
        // A narrow query is about one pattern id or one pasted log entry.
        if (query.isNarrow()) {
            TopPattern focusPattern = query.text().isEmpty() && query.analysis().isEmpty()
                    ? storedPattern(query.patternId())
                    : query.text().isEmpty() ? patternById(query.patternId()) : classifyPastedEntry();
            return evidenceAbout(List.of(focusPattern), "", AssistantEvidence.Choice.ASKED);
        }
        // A follow-up such as "how do I fix it?" inherits the subject of an earlier question.
        return query.messages().reversed().stream()
                .filter(AiGateway.Message::fromUser)
                .limit(QUESTIONS_MAX)
                .flatMap(
                        message -> evidenceForQuestion(TextTruncation.truncate(
                                        InvisibleCharacterFilter.strip(message.text()), SEARCH_CHARS_MAX))
                                .stream())
                .findFirst()
                .orElseGet(() -> overview(AssistantEvidence.Choice.ASKED));
    }

    /** Empty if the question names no subject. */
    private Optional<AssistantEvidence> evidenceForQuestion(String question) {
        List<String> ids = PATTERN_ID
                .matcher(question)
                .results()
                .map(MatchResult::group)
                .distinct()
                .limit(MATCHES_MAX)
                .toList();
        if (!ids.isEmpty()) {
            return Optional.of(
                    evidenceAbout(ids.stream().map(this::patternById).toList(), "", AssistantEvidence.Choice.ASKED));
        }
        String subject = question;
        for (Pattern words :
                List.of(FREQUENCY_KEYWORDS, HEALTH_KEYWORDS, GENERIC_WORDS, ANOMALY_KEYWORDS, CORRELATION_KEYWORDS)) {
            subject = words.matcher(subject).replaceAll(" ");
        }
        LogMessageTerms terms = new LogMessageTerms(subject);
        List<TopPattern> patterns = terms.plain().isEmpty() ? List.of() : search(subject, terms, question);
        if (patterns.stream().allMatch(candidate -> candidate.category() == LogErrorCategory.NONE)
                && HEALTH_KEYWORDS.matcher(question).find()) {
            return Optional.of(overview(AssistantEvidence.Choice.ASKED));
        }
        if (terms.size() == 0 && FREQUENCY_KEYWORDS.matcher(question).find()) {
            return Optional.of(topProblemsBy(
                    Comparator.comparingLong(candidate -> -candidate.problems()),
                    AssistantEvidence.Choice.MOST_FREQUENT));
        }
        if (terms.size() == 0 && ONSET_KEYWORDS.matcher(question).find()) {
            return Optional.of(
                    topProblemsBy(Comparator.comparingLong(TopPattern::firstMs), AssistantEvidence.Choice.EARLIEST));
        }
        if (terms.size() == 0
                && ROOT_CAUSE_KEYWORDS.matcher(question).find()
                && !context.largestIncidentFindings().isEmpty()) {
            return Optional.of(overview(AssistantEvidence.Choice.ASKED));
        }
        boolean isWeakMatch =
                !patterns.isEmpty() && patterns.stream().noneMatch(candidate -> containsMostWords(terms, candidate));
        AssistantEvidence evidence = evidenceAbout(
                patterns, question, isWeakMatch ? AssistantEvidence.Choice.LOOSE : AssistantEvidence.Choice.FITTING);
        if (Stream.of(evidence.focus(), evidence.anomalies(), evidence.correlations(), evidence.bottlenecks())
                .allMatch(List::isEmpty)) {
            boolean hasSpecificSubject = terms.size() > 0
                    || ANOMALY_KEYWORDS.matcher(question).find()
                    || CORRELATION_KEYWORDS.matcher(question).find();
            return hasSpecificSubject ? Optional.of(overview(AssistantEvidence.Choice.NOTHING_FITS)) : Optional.empty();
        }
        return Optional.of(evidence);
    }

    private static boolean containsMostWords(LogMessageTerms question, TopPattern pattern) {
        return question.overlapWith(new LogMessageTerms(TextTruncation.truncate(pattern.template(), SEARCH_CHARS_MAX)))
                        .similar()
                >= WORDS_SHARE_MIN;
    }

    private List<TopPattern> search(String subject, LogMessageTerms terms, String question) {
        List<SemanticPatternSearch.Match> matches = context.analysis()
                .map(analysis -> semanticSearch.findAmong(
                        query.project(), summaries(analysis), subject, SemanticPatternSearch.LIMIT_MAX))
                .orElseGet(() -> semanticSearch.find(query.project(), subject, SemanticPatternSearch.LIMIT_MAX))
                .matches();
        double similarityMin = matches.isEmpty()
                ? 0
                : SIMILARITY_SHARE_MIN * matches.getFirst().similarity();
        // Exclude errors for questions about success, because a failed login shares most words with a successful one.
        boolean wantsSuccess = SUCCESS_KEYWORDS.matcher(question).find()
                && !FAILURE_KEYWORDS.matcher(question).find();
        // Rank errors first for questions about failures. Otherwise rank by word coverage first.
        Comparator<TopPattern> errorsFirst =
                Comparator.comparing(candidate -> candidate.category() == LogErrorCategory.NONE);
        Comparator<TopPattern> order = FAILURE_KEYWORDS.matcher(question).find()
                ? errorsFirst
                : Comparator.comparing((TopPattern candidate) -> !containsMostWords(terms, candidate))
                        .thenComparing(errorsFirst);
        return matches.stream()
                .filter(candidate -> candidate.similarity() >= similarityMin)
                .limit(wantsSuccess ? CANDIDATES_MAX : 2L * MATCHES_MAX)
                .map(candidate -> patternById(candidate.id()))
                .filter(candidate -> !wantsSuccess || candidate.category() == LogErrorCategory.NONE)
                .sorted(order)
                .limit(MATCHES_MAX)
                .toList();
    }

    private List<PatternSummary> summaries(CompletedAnalysis analysis) {
        return Stream.concat(
                        analysis.report().patterns().stream()
                                .map(candidate -> minimalSummary(
                                        candidate.patternId(),
                                        candidate.template(),
                                        candidate.count(),
                                        LogEntryLevel.UNKNOWN)),
                        analysis.comparisonInput(store).patterns().stream()
                                .map(candidate -> minimalSummary(
                                        candidate.id(),
                                        candidate.template(),
                                        candidate.count(),
                                        LogEntryLevel.UNKNOWN)))
                .distinct()
                .toList();
    }

    /** Creates a minimal pattern summary, without name, timestamps or user edits. */
    private static PatternSummary minimalSummary(String id, String template, long count, LogEntryLevel level) {
        return new PatternSummary(
                id, template, null, count, null, null, level.text(), Map.of(), false, false, null, null);
    }

    private AssistantEvidence topProblemsBy(Comparator<TopPattern> order, AssistantEvidence.Choice choice) {
        List<TopPattern> first = context.errorPatternsBySeverity().stream()
                .sorted(order)
                .limit(PROBLEMS_MAX)
                .toList();
        return evidenceAbout(first, "", first.isEmpty() ? AssistantEvidence.Choice.ASKED : choice);
    }

    /** Returns the findings of the largest incident, if any, followed by the most severe and most frequent problems. */
    private AssistantEvidence overview(AssistantEvidence.Choice choice) {
        List<TopPattern> problems = context.errorPatternsBySeverity();
        // Include the most frequent problems too, because a flood of warnings matters as much as another single error.
        Stream<TopPattern> frequent =
                problems.stream().sorted(Comparator.comparingLong(candidate -> -candidate.problems()));
        List<TopPattern> worst = Stream.concat(problems.stream().limit(SEVERE_MAX), frequent)
                .distinct()
                .limit(PROBLEMS_MAX)
                .toList();
        List<AnomalyFinding> incident =
                context.largestIncidentFindings().stream().limit(PROBLEMS_MAX).toList();
        if (incident.isEmpty()) {
            return evidenceAbout(worst, null, choice);
        }
        Stream<AssistantEvidence.Item> others = worst.stream()
                .filter(pattern -> incident.stream()
                        .noneMatch(candidate -> pattern.patternId().equals(candidate.patternId())
                                || candidate.relatedPatternIds().contains(pattern.patternId())))
                .map(candidate -> withKnowledge(candidate, null));
        return new AssistantEvidence(
                context,
                Stream.concat(
                                incident.stream()
                                        .map(candidate -> withKnowledge(classifyFinding(candidate), candidate)),
                                others)
                        .limit(PROBLEMS_MAX)
                        .toList(),
                selectFindings(
                        AnalysisReport::anomalies, /* includeAll= */ false, candidate -> !incident.contains(candidate)),
                selectFindings(AnalysisReport::correlations, /* includeAll= */ true, _ -> true),
                selectFindings(AnalysisReport::bottlenecks, /* includeAll= */ true, _ -> true),
                choice);
    }

    /**
     * Builds the evidence for these patterns, with their findings.
     *
     * @param question its keywords can request additional findings; null requests all kinds
     */
    private AssistantEvidence evidenceAbout(
            List<TopPattern> patterns, @Nullable String question, AssistantEvidence.Choice choice) {
        List<String> ids =
                patterns.stream().map(TopPattern::patternId).collect(Collectors.toCollection(ArrayList::new));
        Predicate<Pattern> questionMatches =
                words -> question == null || words.matcher(question).find();
        return new AssistantEvidence(
                context,
                patterns.stream().map(item -> withKnowledge(item, null)).toList(),
                selectFindings(
                        AnalysisReport::anomalies,
                        questionMatches.test(ANOMALY_KEYWORDS),
                        item -> ids.contains(item.patternId())),
                selectFindings(
                        AnalysisReport::correlations,
                        questionMatches.test(CORRELATION_KEYWORDS),
                        item -> ids.contains(item.first().patternId())
                                || ids.contains(item.second().patternId())),
                selectFindings(
                        AnalysisReport::bottlenecks,
                        questionMatches.test(LATENCY_KEYWORDS),
                        item -> ids.contains(item.patternId())),
                choice);
    }

    private <T> List<T> selectFindings(
            Function<AnalysisReport, List<T>> kind, boolean includeAll, Predicate<T> isRelevant) {
        return context.analysis().stream()
                .flatMap(candidate -> kind.apply(candidate.report()).stream())
                .filter(candidate -> includeAll || isRelevant.test(candidate))
                .limit(FINDINGS_MAX)
                .toList();
    }

    private AssistantEvidence.Item withKnowledge(TopPattern pattern, @Nullable AnomalyFinding finding) {
        String text = TextTruncation.truncate(
                pattern.example().isBlank() ? pattern.template() : pattern.example(), SEARCH_CHARS_MAX);
        return new AssistantEvidence.Item(
                pattern,
                text.isBlank()
                        ? List.of()
                        : knowledge.suggest(query.project(), pattern.patternId(), text, KNOWLEDGE_ENTRIES_MAX),
                finding);
    }

    /** Classifies the records of a change, which may differ in category from the rest of their pattern. */
    private TopPattern classifyFinding(AnomalyFinding finding) {
        AnomalyFinding.Change change = Objects.requireNonNull(finding.change());
        String id = Objects.requireNonNullElse(finding.patternId(), "");
        String template = Objects.requireNonNullElse(finding.template(), "");
        return AnalysisPromptContext.toTopPattern(
                minimalSummary(id, template, change.records(), LogEntryLevel.of(finding.level())),
                change.evidence(),
                classifier.classify(
                        List.of(id),
                        Objects.requireNonNullElse(change.exception(), template),
                        finding.level(),
                        change.evidence()));
    }

    /** Looks up a pattern in the analysis, falling back to the project's current patterns. */
    private TopPattern patternById(String id) {
        return context.analysis()
                .flatMap(analysis -> analysis.report().patterns().stream()
                        .filter(candidate -> candidate.patternId().equals(id))
                        .findFirst()
                        .or(() -> analysis.comparisonInput(store).patterns().stream()
                                .filter(candidate -> candidate.id().equals(id))
                                .findFirst()
                                .map(this::reconstructRarePattern)))
                .orElseGet(() -> storedPattern(id));
    }

    private TopPattern storedPattern(String id) {
        return AnalysisPromptContext.toTopPattern(
                new StoredPatternReader(store.rooms(query.project())).getWithExample(id), classifier);
    }

    /** Reconstructs a rare pattern, for which the analysis stored only the template, count and category. */
    private TopPattern reconstructRarePattern(AnalysisComparisonInput.Item item) {
        // The real level was not stored. Choose one that makes the classifier agree on whether the pattern is an error.
        LogEntryLevel level =
                item.category().equals(LogErrorCategory.NONE.text()) ? LogEntryLevel.DEBUG : LogEntryLevel.WARN;
        PatternClassification classification = classifier.classify(item.template(), level.text(), "");
        return AnalysisPromptContext.toTopPattern(
                minimalSummary(item.id(), item.template(), item.count(), LogEntryLevel.UNKNOWN), "", classification);
    }

    private TopPattern classifyPastedEntry() {
        String text = InvisibleCharacterFilter.strip(query.text()).strip();
        ParsedLogEntry entry = new LogStreamParser("")
                .parse(text.lines().map(RawLogLine::of).toList(), ZoneOffset.UTC, store.nowMillis())
                .getFirst();
        // Show only the full text, because the message alone may lack the field name that identifies a secret.
        String message = entry.message().lines().findFirst().orElse("");
        PatternClassification classification =
                classifier.classify(message, entry.level().text(), text);
        return AnalysisPromptContext.toTopPattern(minimalSummary("", "", 1, entry.level()), text, classification);
    }
}
