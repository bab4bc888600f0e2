package io.synap.bench.suite;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.CompetitorSelection;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Measures the rows of a suite one after another. If a row fails, the others are still measured. If a peer fails, its
 * row is measured again without it. Confined to the measuring thread.
 */
public record BenchSuiteRunner(
        ChildProcessRegistry children, SuitePlan.Ours ours, BenchRunSettings runSettings, PrintWriter progress) {
    /**
     * The results of a suite.
     *
     * @param versions the peer versions, for the machine description
     */
    public record Outcome(List<BenchScenarioResult> rows, String versions) {}

    /**
     * Measures the given rows of a suite.
     *
     * @param rows names from {@link SuitePlan#rows}
     */
    public Outcome run(BenchSuiteRegistry.Entry suite, List<String> rows, CompetitorSelection competitorSelection)
            throws InterruptedException {
        SuitePlan plan = suite.plan(children, ours, competitorSelection);
        plan.notes().forEach(this::printProgress);
        List<String> versions = new ArrayList<>();
        for (BenchServerProvider peer : plan.usedPeers().values()) {
            versions.add(version(peer));
        }
        List<BenchScenarioResult> results = new ArrayList<>();
        for (String row : rows) {
            printProgress(suite.name() + ": " + row);
            measure(suite, row, competitorSelection, results);
        }
        return new Outcome(results, versions.isEmpty() ? "no peers" : String.join(", ", versions));
    }

    private String version(BenchServerProvider peer) throws InterruptedException {
        try {
            return peer.version();
        } catch (IOException | MeasurementException e) {
            printProgress(peer.name() + " does not tell its version: " + e.getMessage());
            return peer.name() + " of unknown version";
        }
    }

    /** Adds the result of the row, and one failure for each peer that has failed in it. */
    private void measure(
            BenchSuiteRegistry.Entry suite,
            String name,
            CompetitorSelection competitorSelection,
            List<BenchScenarioResult> results)
            throws InterruptedException {
        SuitePlan plan = suite.plan(children, ours, competitorSelection);
        BenchmarkEnvironment env = plan.environment(suite.settings(runSettings), progress);
        BenchmarkScenario benchmarkScenario = plan.rows().get(name);
        BenchScenarioResult result = benchmarkScenario == null
                ? new BenchScenarioResult.Skipped(name, "it needs a peer")
                : measure(name, benchmarkScenario, env);
        Optional<String> peer = env.activeServer().filter(plan.usedPeers()::containsKey);
        if (result instanceof BenchScenarioResult.Failed failed && peer.isPresent()) {
            printProgress("  " + peer.get() + " has failed, so the row is measured without it: " + failed.reason());
            measure(suite, name, competitorSelection.without(peer.get()), results);
            results.add(new BenchScenarioResult.Failed(name + " with " + peer.get(), failed.reason()));
        } else {
            results.add(result);
        }
    }

    private static BenchScenarioResult measure(
            String name, BenchmarkScenario benchmarkScenario, BenchmarkEnvironment env) throws InterruptedException {
        try {
            return env.measure(name, benchmarkScenario);
        } catch (MeasurementException e) {
            return new BenchScenarioResult.Failed(name, String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            // The client libraries of peers throw unchecked exceptions.
            return new BenchScenarioResult.Failed(name, e.toString());
        }
    }

    private void printProgress(String line) {
        progress.println(line);
        progress.flush();
    }
}
