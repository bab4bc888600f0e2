package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The columns of a table of objects: a header for each, and the member that it shows. As JSON the whole objects are
 * printed. Adding a column modifies this object, so threads may share it only after the last column is added.
 */
public final class TableColumns {
    private record Column(String header, UnaryOperator<Value> cellOfRow) {}

    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX").withZone(ZoneOffset.UTC);

    private final List<Column> columns = new ArrayList<>();
    /** By header, which cells make an optional column visible. */
    private final Map<String, Predicate<Value>> optionalColumns = new HashMap<>();

    /** Creates a column for each member, with the member's name as its header. */
    public TableColumns(String... members) {
        for (String member : members) {
            column(member);
        }
    }

    /** Adds a column whose header is the member's name. */
    public TableColumns column(String member) {
        return column(member, member);
    }

    /**
     * Adds a column.
     *
     * @param member the member's name, or {@code outer.inner} for a nested member
     */
    public TableColumns column(String header, String member) {
        return column(header, member, value -> value);
    }

    /** Adds a column that shows epoch milliseconds as a UTC timestamp. */
    public TableColumns instant(String header, String member) {
        return column(header, member, millis -> millis.isNull() ? millis : new Value.Text(timestamp(millis.integer())));
    }

    /** Formats epoch milliseconds as an ISO 8601 timestamp in UTC. */
    public static String timestamp(long millis) {
        return TIMESTAMP.format(Instant.ofEpochMilli(millis));
    }

    public TableColumns column(String header, String member, UnaryOperator<Value> formatter) {
        return computed(header, row -> formatter.apply(member(row, member)));
    }

    /** Adds a column whose cells are computed from the whole object. */
    public TableColumns computed(String header, UnaryOperator<Value> cellOfRow) {
        columns.add(new Column(header, cellOfRow));
        return this;
    }

    /** Adds a boolean column that is hidden unless it is true in at least one row. */
    public TableColumns flag(String member) {
        optionalColumns.put(member, cell -> !cell.isNull() && cell.flag());
        return column(member);
    }

    /** Adds a column that is hidden unless at least one row has the member. */
    public TableColumns optional(String header, String member) {
        optionalColumns.put(header, cell -> !cell.isNull());
        return column(header, member);
    }

    public void print(CliOutput output, List<Value> rows) {
        List<Value> displayRows =
                output.isJson() ? rows : rows.stream().map(this::row).toList();
        List<String> headers = columns.stream()
                .map(Column::header)
                .filter(header -> output.isJson()
                        || !optionalColumns.containsKey(header)
                        || displayRows.stream().map(row -> row.get(header)).anyMatch(optionalColumns.get(header)))
                .toList();
        output.rows(headers, displayRows);
    }

    private Value row(Value object) {
        Value parsed = object instanceof Value.Json(var document) ? JsonValueParser.parse(document) : object;
        Map<String, Value> cells = new LinkedHashMap<>();
        for (Column column : columns) {
            cells.put(column.header(), column.cellOfRow().apply(parsed));
        }
        return new Value.Structure(cells);
    }

    private static Value member(Value object, String path) {
        Value current = object;
        for (String name : path.split("\\.", -1)) {
            current = current.isNull() ? current : current.get(name);
        }
        return current;
    }
}
