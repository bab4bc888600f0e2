package io.synap.bench.report;

import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The results of one run of a benchmark suite, with one row per scenario. Immutable.
 *
 * @param command the command line, so that the run can be repeated
 * @param earlierRuns the origin of each row that is not from this run
 */
public record BenchSuiteResults(
        MachineInfo machine, String command, List<BenchScenarioResult> rows, Map<String, Run> earlierRuns) {
    /** Where, when and how a row was measured. */
    public record Run(MachineInfo machine, String command) {}

    public BenchSuiteResults(MachineInfo machine, String command, List<BenchScenarioResult> rows) {
        this(machine, command, rows, Map.of());
    }

    public BenchSuiteResults {
        rows = List.copyOf(rows);
        earlierRuns = Map.copyOf(earlierRuns);
    }

    Run runOf(BenchScenarioResult row) {
        return earlierRuns.getOrDefault(row.row(), new Run(machine, command));
    }

    /** Returns results with only this row, and with the machine and command of the run that measured it. */
    BenchSuiteResults only(BenchScenarioResult row) {
        return new BenchSuiteResults(runOf(row).machine(), runOf(row).command(), List.of(row));
    }

    public Stream<BenchmarkMetric> metrics() {
        return rows.stream()
                .flatMap(row -> row instanceof BenchScenarioResult.Measured measured
                        ? measured.figures().stream()
                        : Stream.of());
    }

    Stream<LineChartData> curves() {
        return rows.stream()
                .flatMap(row -> row instanceof BenchScenarioResult.Measured measured
                        ? measured.curves().stream()
                        : Stream.of());
    }

    /**
     * Merges in the rows of a later run, which replace rows of the same name.
     *
     * @throws IOException if that run used a different processor or core count
     */
    BenchSuiteResults updatedBy(BenchSuiteResults later) throws IOException {
        if (!machine.processor().equals(later.machine.processor()) || machine.cores() != later.machine.cores()) {
            throw new IOException("results of one suite from different machines cannot be combined");
        }
        Map<String, BenchScenarioResult> byName = new LinkedHashMap<>();
        rows.forEach(row -> byName.put(row.row(), row));
        // A row named "ROW with PEER" records the failure of a compared server. It is obsolete once ROW is measured
        // again.
        later.rows.forEach(row -> byName.keySet().removeIf(name -> name.startsWith(row.row() + " with ")));
        later.rows.forEach(row -> byName.put(row.row(), row));
        Map<String, Run> runs = new HashMap<>(later.earlierRuns);
        byName.values().stream()
                .filter(row -> !later.rows.contains(row))
                .forEach(row -> runs.put(row.row(), runOf(row)));
        return new BenchSuiteResults(later.machine, later.command, List.copyOf(byName.values()), runs);
    }

    /** The names of the other servers, in the order of their first metric. */
    public List<String> peers() {
        return metrics()
                .filter(metric -> !metric.theirs().samples().isEmpty())
                .map(BenchmarkMetric::peer)
                .distinct()
                .toList();
    }

    public Optional<BenchmarkMetric> metric(String id) {
        return metrics().filter(metric -> metric.id().equals(id)).findFirst();
    }

    public boolean failed() {
        return rows.stream().anyMatch(BenchScenarioResult.Failed.class::isInstance);
    }
}
