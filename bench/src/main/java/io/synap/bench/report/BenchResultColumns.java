package io.synap.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The columns of a table. If there is only one other server, its column has its name; with
 * several, the title of each metric contains the name. Immutable.
 */
record BenchResultColumns(Optional<String> onlyPeer) {
    private static final int SYNAP_ONLY_COLUMNS = 4;
    private static final int COMPARED_COLUMNS = 7;
    private static final int SYNAP_COLUMN = 2;
    private static final int PEER_COLUMN = 4;
    private static final int RATIO_COLUMN = 6;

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
                NumberFormatter.format(metric.ours()),
                NumberFormatter.formatSpread(metric.ours().spread()),
                NumberFormatter.format(metric.theirs()),
                NumberFormatter.formatSpread(metric.theirs().spread()),
                NumberFormatter.formatRatio(metric.ratio()),
                metric.target().format(metric.better()),
                metric.mark().sign());
    }

    BenchResultTable table(List<BenchmarkMetric> metrics) {
        return new BenchResultTable(
                2, header(), metrics.stream().map(this::cells).toList());
    }

    /**
     * Builds the table for documents, which omits the target columns, the peer columns if no peer was measured, and each
     * figure whose spread exceeds its value.
     */
    BenchResultTable pageTable(List<BenchmarkMetric> metrics) {
        int count =
                metrics.stream().allMatch(metric -> metric.theirs().samples().isEmpty())
                        ? SYNAP_ONLY_COLUMNS
                        : COMPARED_COLUMNS;
        return new BenchResultTable(
                2,
                header().subList(0, count),
                metrics.stream()
                        .map(metric -> pageCells(metric).subList(0, count))
                        .toList());
    }

    private List<String> pageCells(BenchmarkMetric metric) {
        List<String> cells = new ArrayList<>(cells(metric));
        omitIfUnstable(cells, SYNAP_COLUMN, metric.ours());
        omitIfUnstable(cells, PEER_COLUMN, metric.theirs());
        return cells;
    }

    /** Omits the figure in this column, its spread in the next one, and the ratio. */
    private static void omitIfUnstable(List<String> cells, int column, BenchSamples samples) {
        if (samples.spread().orElse(0) > 1) {
            cells.set(column, "unstable");
            cells.set(column + 1, "");
            cells.set(RATIO_COLUMN, "–");
        }
    }

    String title(BenchmarkMetric metric) {
        boolean includesPeer = onlyPeer.isEmpty() && !metric.theirs().samples().isEmpty();
        return includesPeer ? metric.title() + " vs " + metric.peer() : metric.title();
    }
}
