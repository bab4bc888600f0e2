package io.synap.bench.report;

import java.util.List;
import java.util.Optional;

/**
 * The columns of a table, the same in every format. If there is only one other server, its column has its name; with
 * several, the title of each metric contains the name. Immutable.
 */
record BenchResultColumns(Optional<String> onlyPeer) {
    static BenchResultColumns of(BenchSuiteResults results) {
        List<String> peers = results.peers();
        return new BenchResultColumns(peers.size() == 1 ? Optional.of(peers.getFirst()) : Optional.empty());
    }

    List<String> header() {
        return List.of("figure", "unit", "ours", "", onlyPeer.orElse("theirs"), "", "ratio", "at least", "");
    }

    List<String> cells(BenchmarkMetric metric) {
        return List.of(
                title(metric),
                metric.unit(),
                NumberFormatter.show(metric.ours().median()),
                NumberFormatter.showSpread(metric.ours().spread()),
                NumberFormatter.show(metric.theirs().median()),
                NumberFormatter.showSpread(metric.theirs().spread()),
                NumberFormatter.showRatio(metric.ratio()),
                metric.target().show(metric.better()),
                metric.mark().sign());
    }

    BenchResultTable table(List<BenchmarkMetric> metrics) {
        return new BenchResultTable(
                2, header(), metrics.stream().map(this::cells).toList());
    }

    String title(BenchmarkMetric metric) {
        boolean named = onlyPeer.isEmpty() && !metric.theirs().samples().isEmpty();
        return named ? metric.title() + " vs " + metric.peer() : metric.title();
    }
}
