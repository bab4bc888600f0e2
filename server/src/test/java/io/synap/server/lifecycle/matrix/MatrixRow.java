package io.synap.server.lifecycle.matrix;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Something that a user can store or subscribe to, as {@code feature-matrix.txt} describes it. Immutable. */
record MatrixRow(String name, Map<Part, List<String>> parts) {
    static final List<MatrixRow> ALL = load();

    /** The first word of a line. The file explains them. */
    enum Part {
        GRANT,
        CREATE,
        READ,
        USE,
        DELETE,
        SUBSCRIBE,
        PUBLISH,
        RESUME,
        COMPARE,
        DIFFERS,
        EXCEPT,
        FILTERED
    }

    enum Column {
        RESTART,
        BACKUP,
        REPLICA,
        FAILOVER,
        MIGRATION,
        MEMORY,
        EVICTION,
        GRANT,
        TOPOLOGY
    }

    List<String> lines(Part part) {
        return parts.getOrDefault(part, List.of());
    }

    /** Whether a line {@code PART COLUMN…: REASON} names the column. */
    boolean declares(Part part, Column column) {
        return lines(part).stream().anyMatch(line -> columns(line).contains(column));
    }

    /** The names whose shards hold the row's data: its own, and the hash tag of the extensions if it uses one. */
    List<String> shardNames() {
        return lines(Part.GRANT).stream().anyMatch(grant -> grant.contains("logs"))
                ? List.of(name, "{logs}")
                : List.of(name);
    }

    private static List<Column> columns(String declaration) {
        String[] halves = declaration.split(": ", 2);
        if (halves.length < 2) {
            throw new IllegalArgumentException("a reason is missing: " + declaration);
        }
        return List.of(halves[0].toUpperCase(Locale.ROOT).split(" ")).stream()
                .map(Column::valueOf)
                .toList();
    }

    private static List<MatrixRow> load() {
        try (InputStream file = Objects.requireNonNull(MatrixRow.class.getResourceAsStream("/feature-matrix.txt"))) {
            List<MatrixRow> rows = new ArrayList<>();
            new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .forEach(line -> {
                        if (!line.startsWith(" ")) {
                            rows.add(new MatrixRow(line, new EnumMap<>(Part.class)));
                            return;
                        }
                        String[] words = line.strip().split(" +", 2);
                        rows.getLast()
                                .parts
                                .computeIfAbsent(
                                        Part.valueOf(words[0].toUpperCase(Locale.ROOT)), _ -> new ArrayList<>())
                                .add(words[1]);
                    });
            return List.copyOf(rows);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
