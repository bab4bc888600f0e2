package io.synap.bench.report;

import java.util.List;
import java.util.Optional;

/**
 * The columns of a table. If there is only one other server, its column has its name; with
 * several, the title of each metric contains the name. Immutable.
 */
record BenchResultColumns(Optional<String> onlyPeer) {
    private static final int OWN_COLUMNS = 4;
    private static final int COMPARED_COLUMNS = 7;

    static BenchResultColumns of(BenchSuiteResults results) {
        List<String> peers = results.peers();
        return new BenchResultColumns(peers.size() == 1 ? Optional.of(peers.getFirst()) : Optional.empty());
    }

    List<String> header() {
        return List.of("metric", "unit", "Synap", "", onlyPeer.orElse("peer"), "", "ratio", "target", "");
    }

    List<String> cells(BenchmarkMetric metric) {
        return List.of(
                title(metric),
                metric.unit(),
                NumberFormatter.show(metric.ours()),
                NumberFormatter.showSpread(metric.ours().spread()),
                NumberFormatter.show(metric.theirs()),
                NumberFormatter.showSpread(metric.theirs().spread()),
                NumberFormatter.showRatio(metric.ratio()),
                metric.target().show(metric.better()),
                metric.mark().sign());
    }

    BenchResultTable table(List<BenchmarkMetric> metrics) {
        return new BenchResultTable(
                2, header(), metrics.stream().map(this::cells).toList());
    }

    /** Without the targets, and without the columns of a peer if there is none. */
    BenchResultTable pageTable(List<BenchmarkMetric> metrics) {
        int count =
                metrics.stream().allMatch(metric -> metric.theirs().samples().isEmpty())
                        ? OWN_COLUMNS
                        : COMPARED_COLUMNS;
        return new BenchResultTable(
                2,
                header().subList(0, count),
                metrics.stream().map(metric -> cells(metric).subList(0, count)).toList());
    }

    String title(BenchmarkMetric metric) {
        boolean named = onlyPeer.isEmpty() && !metric.theirs().samples().isEmpty();
        return named ? metric.title() + " vs " + metric.peer() : metric.title();
    }
}
