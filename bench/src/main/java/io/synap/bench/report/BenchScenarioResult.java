package io.synap.bench.report;

import java.util.List;

/** The result of one benchmark scenario (row). */
public sealed interface BenchScenarioResult {
    String row();

    /** The metrics, all checked, and notes for the reader. */
    record Measured(
            String row,
            List<BenchmarkMetric> figures,
            List<String> notes,
            List<LineChartData> curves,
            List<ResourceFootprint> footprints)
            implements BenchScenarioResult {
        public Measured(String row, List<BenchmarkMetric> figures, List<String> notes) {
            this(row, figures, notes, List.of());
        }

        /** Creates a result without resource footprints, which only the benchmark environment records. */
        public Measured(String row, List<BenchmarkMetric> figures, List<String> notes, List<LineChartData> curves) {
            this(row, figures, notes, curves, List.of());
        }
    }

    /** A program that the row needs is missing. */
    record Skipped(String row, String reason) implements BenchScenarioResult {}

    /** The row could not be measured, or a check failed. */
    record Failed(String row, String reason) implements BenchScenarioResult {}
}
