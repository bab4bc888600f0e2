package io.synap.logs.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.logs.query.records.LogRecordQuery;
import java.util.List;
import java.util.stream.Stream;

/** The row type of an export, with its CSV columns. */
enum ExportTableSchema implements LowerCaseEnum {
    RECORDS("time=time_ms level source_name logger thread message trace_id pattern_id body attributes id"),
    PATTERNS("pattern_id count category template level severity confidence first=first_ms last=last_ms example"),
    ANOMALIES("from=from_ms to=to_ms kind level score observed expected threshold explanation template source_name"
            + " session pattern_id"),
    CORRELATIONS("first.template first.source_name second.template second.source_name direction support episodes"
            + " confidence lift lag_ms score explanation first.pattern_id second.pattern_id"),
    BOTTLENECKS(
            "template name count total_ms share p50_ms p95_ms p99_ms max_ms trend.direction trend.factor pattern_id"),
    TIMELINE("start=start_ms width_ms count errors"),
    LEVELS("level count"),
    CLASSES("category count"),
    SUGGESTIONS("template title cause solution score links pattern_id");

    private static final int COLUMNS_MAX = 100;

    /**
     * A CSV column. Immutable.
     *
     * @param member the nested member of the field; empty for the field itself
     * @param isTime whether the field holds epoch milliseconds, which the cell shows as a UTC timestamp
     */
    record Column(String header, String field, String member, boolean isTime) {
        static Column named(String name) {
            String[] parts = name.split("\\.", 2);
            return new Column(name, parts[0], parts.length == 1 ? "" : parts[1], /* isTime= */ false);
        }

        JsonNode of(ExportRow row) {
            return member.isEmpty() ? row.field(field) : row.field(field).path(member);
        }
    }

    /** The default columns, separated by spaces. Each is a field name, or {@code header=field} for a timestamp. */
    private final String columns;

    ExportTableSchema(String columns) {
        this.columns = columns;
    }

    List<Column> columns() {
        return Stream.of(columns.split(" ", -1))
                .map(each -> each.split("=", -1))
                .map(parts -> parts.length == 1
                        ? Column.named(parts[0])
                        : new Column(parts[0], parts[1], "", /* isTime= */ true))
                .toList();
    }

    /**
     * Resolves the requested columns. For records, every filterable field and attribute is also a valid column.
     *
     * @param names comma-separated column names
     */
    List<Column> columns(String names) {
        String[] all = names.split(",", -1);
        if (all.length > COLUMNS_MAX) {
            throw ExtensionRequest.invalid("columns names at most " + COLUMNS_MAX + " columns");
        }
        return Stream.of(all).map(String::strip).map(this::column).toList();
    }

    private Column column(String name) {
        if (this == RECORDS && LogRecordQuery.FIELDS.has(name)) {
            return Column.named(name);
        }
        return columns().stream()
                .filter(each -> each.header().equals(name))
                .findFirst()
                .orElseThrow(() -> ExtensionRequest.invalid("'" + name + "' is not a column of " + text() + "; use "
                        + String.join(
                                ", ", columns().stream().map(Column::header).toList())
                        + (this == RECORDS
                                ? ", another field of records or " + ListQuerySchema.ATTRIBUTE_PREFIX + "NAME"
                                : "")));
    }
}
