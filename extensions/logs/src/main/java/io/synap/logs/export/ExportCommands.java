package io.synap.logs.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.query.records.FilteredRecordScan;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The routes that export analyses and records. Thread-safe. */
public final class ExportCommands {
    private static final String OF_CSV = " columns?:string delimiter?:string bom?:boolean excel?:boolean";
    private static final Map<LogCommand, ExportFormat> OF_ANALYSES = new LinkedHashMap<>();
    private static final Map<LogCommand, ExportFormat> OF_RECORDS = new LinkedHashMap<>();

    static {
        for (ExportFormat format : ExportFormat.values()) {
            String options = " redact?:boolean" + (format == ExportFormat.CSV ? OF_CSV : "");
            String tables = format == ExportFormat.HTML ? "" : " table?:string partial?:boolean";
            OF_ANALYSES.put(
                    command("analysis", "an analysis", "/analyses/{id}", format)
                            .takes("project:string id:string" + tables + options),
                    format);
            if (format != ExportFormat.HTML) {
                OF_RECORDS.put(
                        FilteredRecordScan.declare(command("records", "the records of a project", "", format)
                                .takes("project:string q?:string" + options)),
                        format);
            }
        }
    }

    public static final List<LogCommand> COMMANDS = Stream.concat(
                    OF_ANALYSES.keySet().stream(), OF_RECORDS.keySet().stream())
            .toList();

    private final LogProjectStore store;
    private final ReportExporter exports;

    public ExportCommands(LogProjectStore store, ReportExporter exports) {
        this.store = store;
        this.exports = exports;
    }

    private static LogCommand command(String name, String what, String path, ExportFormat format) {
        return LogCommand.of(
                        "logs.export_" + name + "_" + format.text(),
                        ProjectPermission.READ,
                        "Exports " + what + " as " + (format == ExportFormat.JSONL ? "JSON lines" : format) + ".")
                .at("GET", LogCommand.PROJECT + path + "/export/" + format.text())
                .with(LogCommand.Trait.STREAMS)
                .answersAs(format.media());
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        Map<LogCommand, ExtensionHandler> all = new HashMap<>();
        OF_ANALYSES.forEach((command, format) -> all.put(command, request -> ofAnalysis(request, format)));
        OF_RECORDS.forEach((command, format) -> all.put(command, request -> ofRecords(request, format)));
        return all;
    }

    private ExtensionReply ofRecords(ExtensionRequest request, ExportFormat format) {
        request.checkRange();
        ExportDownload download = new ExportDownload(request, format, store.newRedactor());
        ExportRecordReader records = ExportRecordReader.of(store, request.project(), request.arguments());
        String time = store.clock()
                .instant()
                .truncatedTo(ChronoUnit.SECONDS)
                .toString()
                .replace(":", "");
        return download.ofTable(ExportTable.RECORDS, "records " + time, 0, rows -> write(request, records, rows));
    }

    private ExtensionReply ofAnalysis(ExtensionRequest request, ExportFormat format) {
        CompletedAnalysis analysis = CompletedAnalysis.read(store, request.project(), request.text("id"));
        boolean redacts = request.flag("redact");
        ExportDownload download = new ExportDownload(request, format, store.newRedactor()).about(analysis.id());
        // A name can have what the redaction removes.
        String name = redacts || analysis.name().isEmpty()
                ? "analysis " + analysis.id().substring(analysis.project().length() + 1)
                : analysis.name();
        if (format == ExportFormat.HTML || (format == ExportFormat.JSON && !request.has("table"))) {
            return download.of(
                    name, out -> exports.write(analysis, format, new ReportExporter.Options(redacts, false), out));
        }
        ExportTable table = table(request, analysis);
        if (table != ExportTable.RECORDS) {
            return download.ofTable(table, name + " " + table.text(), 0, rows -> {
                for (JsonNode row : exports.rows(analysis, table)) {
                    rows.add(ExportRow.of(row));
                }
            });
        }
        ExportRecordReader records = ExportRecordReader.of(store, analysis);
        long all = analysis.report().summary().records();
        long missing = records.missing(() -> !request.caller().isGone()).orElse(all);
        if (missing > 0 && !request.flag("partial")) {
            throw new SynapException(
                    ErrorCode.RECORDS_EXPIRED,
                    missing + " of the " + all + " records of this analysis have expired or were deleted; partial=true"
                            + " exports the others, and the report and the other tables are still whole");
        }
        return download.ofTable(table, name + " records", missing, rows -> {
            if (write(request, records, rows) < all - missing) {
                throw ExportRecordReader.removed();
            }
        });
    }

    private static ExportTable table(ExtensionRequest request, CompletedAnalysis analysis) {
        String name = request.text("table", analysis.room().isEmpty() ? "records" : "patterns");
        if (name.equals("records") && !analysis.room().isEmpty()) {
            throw ExtensionRequest.invalid(
                    "an analysis of a room keeps no records; read the room, or choose another table");
        }
        return Stream.of(ExportTable.values())
                .filter(each -> each.text().equals(name))
                .findFirst()
                .orElseThrow(() -> ExtensionRequest.invalid("table must be one of "
                        + String.join(
                                ", ",
                                Stream.of(ExportTable.values())
                                        .map(ExportTable::text)
                                        .toList())));
    }

    private long write(ExtensionRequest request, ExportRecordReader records, ExportDownload.Sink rows)
            throws IOException {
        SourceNameLookup names = new SourceNameLookup(store.catalogue(), request.project());
        long count = records.forEach(record -> rows.add(new ExportRow.OfRecord(record, names)), () -> {
            request.caller().require(ProjectPermission.READ, request.project());
            return !request.caller().isGone();
        });
        if (count < 0) {
            throw new IOException("the client has left");
        }
        return count;
    }
}
