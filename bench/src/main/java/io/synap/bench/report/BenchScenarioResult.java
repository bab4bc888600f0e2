package io.synap.bench.report;

import java.util.List;

/** The result of a row. */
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

        /** Rows do not measure footprints; their stage does. */
        public Measured(String row, List<BenchmarkMetric> figures, List<String> notes, List<LineChartData> curves) {
            this(row, figures, notes, curves, List.of());
        }
    }

    /** A program that the row needs is missing. */
    record Skipped(String row, String reason) implements BenchScenarioResult {}

    /** The row could not be measured, or a check failed. */
    record Failed(String row, String reason) implements BenchScenarioResult {}
}
