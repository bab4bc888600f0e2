package io.synap.logs.assistant;

import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.AnomalyTextFormat;
import io.synap.logs.analysis.classify.LogErrorCategory;
import io.synap.logs.analysis.correlation.CorrelationFinding;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.analysis.report.AnalysisReport;
import io.synap.logs.analysis.report.AnalysisReport.TopPattern;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.parse.LogEntryLevel;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The answer of the rules and the knowledge base, as redacted text. Confined to one thread. */
final class RuleBasedAnswer {
    private static final int OTHER_INCIDENTS_MAX = 3;

    private static final int LINE_TOKENS_MAX = 160;
    private static final int ENTRY_TOKENS_MAX = 400;
    private static final Pattern COUNTING =
            Pattern.compile("(?i)\\b(?:how many|who|which (?:ip|address|user|host)\\w*)\\b");

    private final AssistantEvidence evidence;
    private final TextRedactor redaction;
    private final StringBuilder text = new StringBuilder();
    /** The advice already given, with its pattern's number. */
    private final Map<Object, Integer> said = new HashMap<>();

    private RuleBasedAnswer(AssistantEvidence evidence, TextRedactor redaction) {
        this.evidence = evidence;
        this.redaction = redaction;
    }

    static String of(AssistantQuery query, AssistantEvidence evidence, TextRedactor redaction) {
        RuleBasedAnswer briefing = new RuleBasedAnswer(evidence, redaction);
        evidence.focus().forEach(each -> redaction.learn(each.pattern().example()));
        if (!query.isNarrow()) {
            briefing.onset();
            briefing.summary();
        }
        for (int i = 0; i < evidence.focus().size(); i++) {
            briefing.explain(evidence.focus().get(i), query.isNarrow() ? 0 : i + 1);
        }
        briefing.findings();
        if (COUNTING.matcher(query.question()).find() && !evidence.focus().isEmpty()) {
            briefing.text.append("\nThese counts are of whole patterns. To count or list values, such as users or"
                    + " addresses, search the records.");
        }
        return briefing.text.toString().strip();
    }

    private void onset() {
        List<AnomalyFinding> incident = evidence.context().incident();
        long listed =
                evidence.focus().stream().filter(each -> each.finding() != null).count();
        if (listed > 0 || (!incident.isEmpty() && evidence.choice() == AssistantEvidence.Choice.EARLIEST)) {
            text.append("An incident " + span(incident) + ".")
                    .append(listed > 0 ? " What changed comes first, from the probable cause to its symptoms." : "")
                    .append(
                            listed > 0 && listed < evidence.focus().size()
                                    ? " Other problems follow from item " + (listed + 1) + " on.\n"
                                    : "\n");
            otherIncidents();
        }
    }

    /** The largest incident need not be the one that the reader looks for. */
    private void otherIncidents() {
        evidence.context().analysis().stream()
                .flatMap(each -> each.report().anomalies().stream())
                .filter(each -> each.change() != null && each.change().incident() > 1)
                .collect(Collectors.groupingBy(each -> changeOf(each).incident()))
                .values()
                .stream()
                .sorted(Comparator.comparingLong(each -> -endOf(each)))
                .limit(OTHER_INCIDENTS_MAX)
                .forEach(each -> text.append("A smaller one " + span(each) + ": " + heading(each.getFirst()) + ".\n"));
    }

    private static AnomalyFinding.Change changeOf(AnomalyFinding finding) {
        return Objects.requireNonNull(finding.change());
    }

    /** A silence ends only with the next record, which can come long after the repair. */
    private static long endOf(List<AnomalyFinding> incident) {
        return incident.stream()
                .filter(each -> each.kind() != Kind.SILENCE || each.equals(incident.getFirst()))
                .mapToLong(AnomalyFinding::toMs)
                .max()
                .orElseThrow();
    }

    private static String span(List<AnomalyFinding> incident) {
        return "began at " + time(changeOf(incident.getFirst()).beganMs())
                + (incident.stream().anyMatch(each -> changeOf(each).ongoing())
                        ? " and lasts until the end of the records"
                        : " and ended at about " + time(endOf(incident)));
    }

    private String heading(AnomalyFinding finding) {
        AnomalyFinding.Change change = changeOf(finding);
        redaction.learn(change.evidence());
        String subject = change.exception() != null
                ? change.exception()
                : finding.template() != null ? finding.template() : change.route();
        return (subject == null ? "" : line(subject) + " - ") + finding.title() + " in " + line(change.service());
    }

    private void change(AssistantEvidence.Item item, AnomalyFinding finding, AnomalyFinding.Change change, int number) {
        text.append("\n" + number + ". " + heading(finding))
                .append("\nWhat happened: From " + time(finding.fromMs())
                        + (change.resolutionMs() > 1000
                                ? " (to within " + AnomalyTextFormat.duration((double) change.resolutionMs()) + ")"
                                : "")
                        + ", " + line(finding.explanation())
                        + (finding.patternId() == null ? "" : " Pattern " + finding.patternId() + ".") + "\n");
        String label = finding.kind() == Kind.SILENCE ? "Last record: " : "First evidence: ";
        for (String each : redaction.apply(change.evidence()).lines().toList()) {
            detail(label + cut(each));
            label = "  ";
        }
        if (change.origin() != null) {
            detail("Origin: " + line(change.origin()));
        }
        change.precededBy().forEach(each -> detail("Just before: " + line(each)));
        TopPattern pattern = item.pattern();
        if (finding.kind() != Kind.SILENCE && finding.kind() != Kind.LATENCY && pattern.confidence() > 0) {
            advise(TroubleshootingAdvice.of(pattern), number, basis(pattern, redaction.apply(pattern.example())));
        }
        item.knowledge().forEach(entry -> quote(entry, number));
    }

    private void summary() {
        text.append(evidence.context()
                .analysis()
                .map(this::summary)
                .orElse("The project has no completed analysis, so this is about its patterns alone."));
        text.append(evidence.choice().sentence).append('\n');
        if (!evidence.focus().isEmpty()
                && evidence.focus().stream()
                        .allMatch(
                                each -> each.finding() == null && each.pattern().category() == LogErrorCategory.NONE)) {
            text.append("None of the following patterns reports a problem; others can.\n");
        }
    }

    private String summary(CompletedAnalysis analysis) {
        AnalysisReport.Summary all = analysis.report().summary();
        long problems =
                all.classes().values().stream().mapToLong(count -> count).sum();
        return "The analysis " + analysis.id() + " has " + records(all.records())
                + (all.firstMs() == null || all.lastMs() == null ? "" : during(all.firstMs(), all.lastMs())) + ". "
                + (problems == 0
                        ? "None reports a problem."
                        : "Of those, " + problems + " report problems ("
                                + all.classes().entrySet().stream()
                                        .map(each -> each.getKey() + " " + each.getValue())
                                        .collect(Collectors.joining(", "))
                                + ").")
                + (all.partial() == null ? "" : " It is partial: " + all.partial() + ".")
                + all.limitsReached().stream().map(each -> " " + line(each)).collect(Collectors.joining());
    }

    /** @param number in a list; 0 if it is alone */
    private void explain(AssistantEvidence.Item item, int number) {
        AnomalyFinding finding = item.finding();
        if (finding != null && finding.change() != null) {
            change(item, finding, finding.change(), number);
            return;
        }
        TopPattern pattern = item.pattern();
        String example = redaction.apply(pattern.example());
        String template = redaction.apply(pattern.template());
        boolean isProblem = pattern.category() != LogErrorCategory.NONE;
        text.append('\n').append(number == 0 ? "" : number + ". ").append(cut(template.isEmpty() ? example : template));
        text.append("\nWhat happened: ")
                .append(
                        pattern.patternId().isEmpty()
                                ? "An entry"
                                : (isProblem && pattern.problems() < pattern.count() ? pattern.problems() + " of " : "")
                                        + records(pattern.count()) + " of the pattern " + pattern.patternId())
                .append(
                        pattern.level().equals(LogEntryLevel.UNKNOWN.text())
                                ? ""
                                : " with the level " + pattern.level())
                .append(pattern.lastMs() == 0 ? "" : during(pattern.firstMs(), pattern.lastMs()))
                .append(
                        isProblem
                                ? ". Severity " + pattern.severity().text() + ", category "
                                        + pattern.category().text()
                                : "")
                .append(".\n");
        if (!template.isEmpty() && !example.isEmpty() && !cut(example).equals(cut(template))) {
            detail("Example: " + cut(example));
        }
        example.lines()
                .skip(1)
                .filter(line -> line.startsWith("Caused by:"))
                .reduce((_, last) -> last)
                .ifPresent(line -> detail(cut(line)));
        TroubleshootingAdvice advice = TroubleshootingAdvice.of(pattern);
        if (isProblem || number == 0) {
            advise(advice, number, basis(pattern, template + example));
        }
        item.knowledge().forEach(entry -> quote(entry, number));
    }

    private void advise(TroubleshootingAdvice advice, int number, String basis) {
        Integer earlier = said.putIfAbsent(advice, number);
        if (earlier != null) {
            text.append("Likely cause and what to check: as for ")
                    .append(earlier)
                    .append(".\n");
            return;
        }
        text.append("Likely cause: ").append(advice.cause()).append(basis).append("\nWhat to check:\n");
        advice.checks().forEach(each -> detail("- " + each));
    }

    /** The words that have decided the category. Those that the redaction has removed are not named. */
    private static String basis(TopPattern pattern, String shown) {
        if (pattern.category() == LogErrorCategory.NONE) {
            return "";
        }
        return pattern.evidence().stream()
                .filter(each -> each.category() == pattern.category())
                .findFirst()
                .map(each -> each.rule().contains(":")
                        ? " The category comes from a user's correction."
                        : " (Rule " + each.rule()
                                + (each.matched().isEmpty() || !shown.contains(each.matched())
                                        ? ""
                                        : ", for \"" + cut(each.matched()) + '"')
                                + "; confidence " + AnomalyTextFormat.number(pattern.confidence()) + ".)")
                .orElse(" (This is a guess: no rule fits.)");
    }

    private void quote(KnowledgeSuggester.Suggestion entry, int number) {
        text.append(entry.own() ? "Knowledge base: " : "Public entry of another project: ")
                .append(line(entry.title()))
                .append(" (" + entry.id() + ", score " + AnomalyTextFormat.number(entry.score()) + ")\n");
        if (said.putIfAbsent(entry.id(), number) == null) {
            paragraph("Cause: ", entry.cause());
            paragraph("Solution: ", entry.solution());
            paragraph("Links: ", String.join(" ", entry.links()));
        }
    }

    private void paragraph(String label, String content) {
        if (!content.isBlank()) {
            detail(label
                    + LlmTokenEstimator.cut(redaction.apply(content), ENTRY_TOKENS_MAX)
                            .strip()
                            .replace("\n", "\n    "));
        }
    }

    private void findings() {
        list(
                "Unusual",
                evidence.anomalies(),
                each -> time(each.fromMs()) + ", "
                        + line(Objects.requireNonNullElse(
                                each.template(),
                                each.change() != null
                                        ? each.title()
                                        : Objects.requireNonNullElse(each.source(), "all records")))
                        + ": " + line(each.explanation()));
        list(
                "Occurring together (this does not prove a cause)",
                evidence.correlations(),
                each -> party(each.first()) + " and " + party(each.second()) + ": " + line(each.explanation()));
        list(
                "Taking the most time",
                evidence.bottlenecks(),
                each -> line(each.template()) + ": median "
                        + AnomalyTextFormat.duration(each.p50Ms()) + ", p95 " + AnomalyTextFormat.duration(each.p95Ms())
                        + " in "
                        + records(each.count())
                        + "; trend " + each.trend().direction() + ".");
    }

    private <T> void list(String heading, List<T> items, Function<T, String> sentence) {
        text.append(items.isEmpty() ? "" : "\n" + heading + ":\n");
        items.stream().map(sentence).distinct().forEach(each -> detail("- " + each));
    }

    private String party(CorrelationFinding.Subject party) {
        return '"' + line(Objects.requireNonNullElse(party.template(), party.project())) + '"';
    }

    private void detail(String line) {
        text.append("  ").append(line).append('\n');
    }

    private String line(String original) {
        return cut(redaction.apply(original));
    }

    /** One line, so that a record cannot add a heading of its own. */
    private static String cut(String redacted) {
        return LlmTokenEstimator.cut(redacted.lines().findFirst().orElse(""), LINE_TOKENS_MAX);
    }

    private static String records(long count) {
        return count + (count == 1 ? " record" : " records");
    }

    private static String during(long from, long to) {
        return time(from).equals(time(to)) ? " at " + time(from) : " from " + time(from) + " to " + time(to);
    }

    private static String time(long millis) {
        return Instant.ofEpochSecond(Math.floorDiv(millis, 1000)).toString();
    }
}
