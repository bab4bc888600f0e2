package io.synap.bench.report;

import java.util.List;
import java.util.Optional;

/**
 * The columns of a table, the same in every format. If there is only one other server, its column has its name; with
 * several, the title of each metric contains the name. Immutable.
 */
record Columns(Optional<String> onlyPeer) {
    static Columns of(Results results) {
        List<String> peers = results.peers();
        return new Columns(peers.size() == 1 ? Optional.of(peers.getFirst()) : Optional.empty());
    }

    List<String> header() {
        return List.of("figure", "unit", "ours", "", onlyPeer.orElse("theirs"), "", "ratio", "at least", "");
    }

    List<String> cells(Figure figure) {
        return List.of(
                title(figure),
                figure.unit(),
                Numbers.show(figure.ours().median()),
                Numbers.showSpread(figure.ours().spread()),
                Numbers.show(figure.theirs().median()),
                Numbers.showSpread(figure.theirs().spread()),
                Numbers.showRatio(figure.ratio()),
                figure.target().show(figure.better()),
                figure.mark().sign());
    }

    Table table(List<Figure> figures) {
        return new Table(2, header(), figures.stream().map(this::cells).toList());
    }

    String title(Figure figure) {
        boolean named = onlyPeer.isEmpty() && !figure.theirs().samples().isEmpty();
        return named ? figure.title() + " vs " + figure.peer() : figure.title();
    }
}
