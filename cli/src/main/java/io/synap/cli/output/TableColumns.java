package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The columns of a table of objects: a header for each, and the member that it shows. As JSON the whole objects are
 * printed. Immutable after construction.
 */
public final class TableColumns {
    private record Column(String header, String member, UnaryOperator<Value> shown) {}

    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX").withZone(ZoneOffset.UTC);

    private final List<Column> columns = new ArrayList<>();
    private final List<String> flags = new ArrayList<>();

    /** Begins with members whose names are their headers. */
    public TableColumns(String... members) {
        for (String member : members) {
            column(member);
        }
    }

    /** A member whose name is the header. */
    public TableColumns column(String member) {
        return column(member, member);
    }

    /** @param member {@code outer.inner} for a member of an object within */
    public TableColumns column(String header, String member) {
        return column(header, member, value -> value);
    }

    /** Milliseconds since 1970, shown as a timestamp in UTC. */
    public TableColumns instant(String header, String member) {
        return column(header, member, millis -> millis.isNull() ? millis : new Value.Text(timestamp(millis.integer())));
    }

    /** Milliseconds since 1970 in UTC. */
    public static String timestamp(long millis) {
        return TIMESTAMP.format(Instant.ofEpochMilli(millis));
    }

    public TableColumns column(String header, String member, UnaryOperator<Value> shown) {
        columns.add(new Column(header, member, shown));
        return this;
    }

    /** A boolean member, whose column is left out unless it is true in a row. */
    public TableColumns flag(String member) {
        flags.add(member);
        return column(member);
    }

    public void print(CliOutput output, List<Value> rows) {
        List<Value> shown =
                output.isJson() ? rows : rows.stream().map(this::row).toList();
        List<String> headers = columns.stream()
                .map(Column::header)
                .filter(header -> output.isJson()
                        || !flags.contains(header)
                        || shown.stream().map(row -> row.get(header)).anyMatch(cell -> !cell.isNull() && cell.flag()))
                .toList();
        output.rows(headers, shown);
    }

    private Value row(Value object) {
        Value parsed = object instanceof Value.Json(var document) ? JsonValueParser.parse(document) : object;
        Map<String, Value> cells = new LinkedHashMap<>();
        for (Column column : columns) {
            cells.put(column.header(), column.shown().apply(member(parsed, column.member())));
        }
        return new Value.Structure(cells);
    }

    private static Value member(Value object, String path) {
        Value found = object;
        for (String name : path.split("\\.", -1)) {
            found = found.isNull() ? found : found.get(name);
        }
        return found;
    }
}
