package io.synap.bench.report;

import java.util.List;
import java.util.Optional;

/**
 * The columns of a table, the same in every format. If there is only one other server, its column has its name; with
 * several, the title of each metric contains the name. Immutable.
 */
record ResultColumns(Optional<String> onlyPeer) {
    static ResultColumns of(SuiteResults results) {
        List<String> peers = results.peers();
        return new ResultColumns(peers.size() == 1 ? Optional.of(peers.getFirst()) : Optional.empty());
    }

    List<String> header() {
        return List.of("figure", "unit", "ours", "", onlyPeer.orElse("theirs"), "", "ratio", "at least", "");
    }

    List<String> cells(BenchmarkMetric figure) {
        return List.of(
                title(figure),
                figure.unit(),
                NumberFormatter.show(figure.ours().median()),
                NumberFormatter.showSpread(figure.ours().spread()),
                NumberFormatter.show(figure.theirs().median()),
                NumberFormatter.showSpread(figure.theirs().spread()),
                NumberFormatter.showRatio(figure.ratio()),
                figure.target().show(figure.better()),
                figure.mark().sign());
    }

    ResultTable table(List<BenchmarkMetric> figures) {
        return new ResultTable(2, header(), figures.stream().map(this::cells).toList());
    }

    String title(BenchmarkMetric figure) {
        boolean named = onlyPeer.isEmpty() && !figure.theirs().samples().isEmpty();
        return named ? figure.title() + " vs " + figure.peer() : figure.title();
    }
}
