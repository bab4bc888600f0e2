package io.synap.bench.guard;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.bench.report.BenchSamples;
import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of the performance regression check, as a table, as Markdown and as JSON. There is one row per workload
 * ("family"). A slowdown is measured against the reference build; drift is measured against the stored CPU ratios to
 * other servers ("peers").
 *
 * @param against the name of the reference build
 */
record RegressionReport(
        String suite, String against, MachineInfo machine, List<RegressionVerdict> verdicts, List<String> notes) {
    /** The exit code if no workload could be compared with the reference build. */
    static final int NOT_COMPARED = 5;

    private static final int REASON_CHARACTERS_MAX = 500;
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> HEADER = List.of(
            "family", "µs CPU before", "µs CPU now", "CPU in each run", "time in each run", "beside peers", "result");

    RegressionSeverity severity() {
        return verdicts.stream()
                .map(RegressionVerdict::severity)
                .max(Comparator.naturalOrder())
                .orElse(RegressionSeverity.FINE);
    }

    int exitCode() {
        boolean compared =
                verdicts.stream().anyMatch(verdict -> !verdict.successfulRuns().isEmpty());
        return compared || severity() != RegressionSeverity.FINE ? severity().exitCode() : NOT_COMPARED;
    }

    private String title() {
        String result = exitCode() == NOT_COMPARED
                ? "not compared"
                : severity() == RegressionSeverity.FINE
                        ? "no regression"
                        : severity().label();
        return "Regression guard, " + suite + " suite: " + result;
    }

    String table() {
        List<List<String>> rows = Stream.concat(
                        Stream.of(HEADER), verdicts.stream().map(RegressionReport::cells))
                .toList();
        int[] widths = new int[HEADER.size()];
        rows.forEach(row -> Arrays.setAll(
                widths, column -> Math.max(widths[column], row.get(column).length())));
        StringBuilder text = new StringBuilder();
        for (List<String> row : verdicts.isEmpty() ? List.<List<String>>of() : rows) {
            StringBuilder line = new StringBuilder();
            for (int column = 0; column < widths.length; column++) {
                line.append(row.get(column))
                        .repeat(' ', widths[column] + 2 - row.get(column).length());
            }
            text.append(line.toString().stripTrailing()).append('\n');
        }
        remarks().forEach(remark -> text.append(remark).append('\n'));
        return text + title() + ", against " + against + "\n";
    }

    String markdown() {
        StringBuilder text = new StringBuilder("### " + title() + "\n\n");
        text.append("Against ")
                .append(codeSpan(against))
                .append(". A factor of 1.30 means 1.3 times the cost of an operation.\n\n");
        text.append("| ").append(String.join(" | ", HEADER)).append(" |\n|---|--:|--:|---|---|---|---|\n");
        verdicts.forEach(verdict ->
                text.append("| ").append(String.join(" | ", cells(verdict))).append(" |\n"));
        text.append('\n');
        remarks().forEach(remark -> text.append("- ").append(codeSpan(remark)).append('\n'));
        return text + "- " + codeSpan(machine.line()) + "\n";
    }

    /** Wraps text in a code span, so that branch names and server output cannot render as links, mentions or HTML. */
    private static String codeSpan(String text) {
        return "`" + text.replace('`', '\'').replaceAll("\\s+", " ") + "`";
    }

    private List<String> remarks() {
        List<String> remarks = new ArrayList<>(notes);
        for (RegressionVerdict verdict : verdicts) {
            verdict.runs().stream()
                    .filter(RegressionTrialResult.Failed.class::isInstance)
                    .map(run -> verdict.family() + ": " + describe(run))
                    .distinct()
                    .forEach(remarks::add);
        }
        return remarks;
    }

    /**
     * Returns the table row of a workload. In each paired result, the first server is the reference build and the
     * second is the current build.
     */
    private static List<String> cells(RegressionVerdict verdict) {
        List<PairedRun.Result> results = verdict.successfulRuns().stream()
                .map(RegressionTrialResult.Measured::builds)
                .toList();
        List<String> peerRatios = new ArrayList<>();
        verdict.ratios().forEach((name, ratio) -> {
            Double stored = verdict.stored().get(name);
            peerRatios.add(formatNumber(ratio) + " × " + name
                    + (stored == null ? "" : " (baseline " + formatNumber(stored) + ")"));
        });
        return List.of(
                verdict.family(),
                median(results, PairedRun.Result::firstMicros),
                median(results, PairedRun.Result::secondMicros),
                formatCostRatios(results, PairedRun.Result::cpu),
                formatCostRatios(results, PairedRun.Result::time),
                String.join(", ", peerRatios),
                resultLabel(verdict));
    }

    private static String resultLabel(RegressionVerdict verdict) {
        if (verdict.severity() == RegressionSeverity.FINE) {
            return verdict.successfulRuns().isEmpty() ? "not compared" : "fine";
        }
        return verdict.severity().label() + (verdict.slowdown() == verdict.severity() ? "" : ": drift");
    }

    private static String median(List<PairedRun.Result> results, Function<PairedRun.Result, Double> value) {
        OptionalDouble median = new BenchSamples(results.stream().map(value).toList()).median();
        return median.isPresent() ? formatNumber(median.getAsDouble()) : "–";
    }

    private static String formatCostRatios(
            List<PairedRun.Result> results, Function<PairedRun.Result, CostRatioEstimate> measure) {
        return results.stream()
                .map(measure)
                .map(RegressionReport::formatEstimate)
                .collect(Collectors.joining(", "));
    }

    private static String formatNumber(double value) {
        return String.format(Locale.ROOT, value < 1 ? "%.3f" : "%.2f", value);
    }

    private static String formatEstimate(CostRatioEstimate estimate) {
        return String.format(Locale.ROOT, "%.2f (%.2f-%.2f)", estimate.factor(), estimate.low(), estimate.high());
    }

    /** Summarizes a run in one line. */
    static String describe(RegressionTrialResult run) {
        return switch (run) {
            case RegressionTrialResult.Measured(PairedRun.Result builds, var _) ->
                "CPU " + formatEstimate(builds.cpu()) + ", time " + formatEstimate(builds.time());
            case RegressionTrialResult.Failed(boolean isCurrentBuild, String reason) ->
                (isCurrentBuild ? "this build failed: " : "the other build failed: ")
                        + reason.substring(0, Math.min(reason.length(), REASON_CHARACTERS_MAX));
        };
    }

    String json() throws IOException {
        ObjectNode root = JSON.createObjectNode()
                .put("suite", suite)
                .put("against", against)
                .put("severity", name(severity()))
                .put("exit_code", exitCode());
        root.set("machine", JSON.valueToTree(machine));
        root.set("notes", JSON.valueToTree(notes));
        ArrayNode families = root.putArray("families");
        for (RegressionVerdict verdict : verdicts) {
            ObjectNode family = families.addObject()
                    .put("family", verdict.family())
                    .put("slowdown", name(verdict.slowdown()))
                    .put("drift", name(verdict.drift()));
            family.set("baseline", JSON.valueToTree(verdict.stored()));
            ArrayNode runs = family.putArray("runs");
            verdict.runs().forEach(run -> write(run, runs.addObject()));
        }
        return JSON.writerWithDefaultPrettyPrinter().writeValueAsString(root) + "\n";
    }

    private static void write(RegressionTrialResult run, ObjectNode node) {
        switch (run) {
            case RegressionTrialResult.Measured(PairedRun.Result builds, Map<String, CostRatioEstimate> peerRatios) -> {
                node.put("cpu_micros_before", builds.firstMicros()).put("cpu_micros_now", builds.secondMicros());
                node.set("cpu", JSON.valueToTree(builds.cpu()));
                node.set("time", JSON.valueToTree(builds.time()));
                node.set("peers", JSON.valueToTree(peerRatios));
            }
            case RegressionTrialResult.Failed(boolean isCurrentBuild, String reason) ->
                node.put(isCurrentBuild ? "failed" : "other_build_failed", reason);
        }
    }

    private static String name(RegressionSeverity severity) {
        return severity.name().toLowerCase(Locale.ROOT);
    }
}
