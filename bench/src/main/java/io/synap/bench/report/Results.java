package io.synap.bench.report;

import io.synap.bench.system.Machine;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The results of one run. Immutable.
 *
 * @param command the command line, so that the run can be repeated
 */
public record Results(Machine machine, String command, List<RowResult> rows) {
    public Results {
        rows = List.copyOf(rows);
    }

    public Stream<Figure> figures() {
        return rows.stream()
                .flatMap(row -> row instanceof RowResult.Measured measured ? measured.figures().stream() : Stream.of());
    }

    Stream<Curve> curves() {
        return rows.stream()
                .flatMap(row -> row instanceof RowResult.Measured measured ? measured.curves().stream() : Stream.of());
    }

    /** What was measured, as the beginning of a sentence. */
    String subject() {
        return peers().isEmpty()
                ? "Synap alone"
                : "Synap compared with " + String.join(", ", peers()) + " on the same machine";
    }

    /**
     * With the rows of a later run, which replace those of the same name.
     *
     * @throws IOException if that run was on another kind of machine
     */
    Results updatedBy(Results later) throws IOException {
        if (!machine.processor().equals(later.machine.processor()) || machine.cores() != later.machine.cores()) {
            throw new IOException("results of one suite from different machines cannot be combined");
        }
        Map<String, RowResult> byName = new LinkedHashMap<>();
        rows.forEach(row -> byName.put(row.row(), row));
        later.rows.forEach(row -> byName.keySet().removeIf(name -> name.startsWith(row.row() + " with ")));
        later.rows.forEach(row -> byName.put(row.row(), row));
        boolean kept = !later.rows.containsAll(byName.values());
        return kept ? new Results(machine, command + "; " + later.command, List.copyOf(byName.values())) : later;
    }

    /** The names of the other servers, in the order of their first metric. */
    public List<String> peers() {
        return figures()
                .filter(figure -> !figure.theirs().samples().isEmpty())
                .map(Figure::peer)
                .distinct()
                .toList();
    }

    public Optional<Figure> figure(String id) {
        return figures().filter(figure -> figure.id().equals(id)).findFirst();
    }

    public boolean failed() {
        return rows.stream().anyMatch(RowResult.Failed.class::isInstance);
    }
}
