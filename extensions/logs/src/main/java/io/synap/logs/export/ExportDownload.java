package io.synap.logs.export;

import static io.synap.logs.descriptor.LogExportDescriptors.BOM;
import static io.synap.logs.descriptor.LogExportDescriptors.COLUMNS;
import static io.synap.logs.descriptor.LogExportDescriptors.DELIMITER;
import static io.synap.logs.descriptor.LogExportDescriptors.EXCEL;
import static io.synap.logs.descriptor.LogExportDescriptors.REDACT;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The response to one export request: its headers, its rows, and its completion event. Confined to one thread. */
final class ExportDownload {
    interface Sink {
        void add(ExportRow row) throws IOException;
    }

    interface Content {
        void writeTo(Sink rows) throws IOException;
    }

    private static final int NAME_CHARS_MAX = 120;
    private static final int NAME_BYTES_MAX = 200;

    private final ExtensionRequest request;
    private final ExportFormat format;
    private final TextRedactor redactor;
    private final Map<String, String> headers = new LinkedHashMap<>();
    /** The fields of the audit log entries and of the completion event. */
    private final Map<String, Object> auditFields = new LinkedHashMap<>();

    private long rowCount;

    ExportDownload(ExtensionRequest request, ExportFormat format, TextRedactor redactor) {
        this.request = request;
        this.format = format;
        this.redactor = redactor;
        auditFields.put("project", request.project());

        auditFields.put("format", format.text());
        auditFields.put("redacted", request.flag(REDACT));
    }

    ExportDownload withAnalysisId(String analysis) {
        auditFields.put("analysis", analysis);
        return this;
    }

    /**
     * Returns a reply that streams the rows as a file download.
     *
     * @param missing the number of records that belong to the table but are no longer stored
     */
    ExtensionReply tableReply(ExportTableSchema table, String name, long missing, Content content) {
        List<ExportTableSchema.Column> columns =
                request.has(COLUMNS) ? table.columns(request.text(COLUMNS)) : table.columns();
        CsvRowWriter.Dialect dialect = dialect();
        boolean redacts = request.flag(REDACT);
        UnaryOperator<JsonNode> redactRow =
                table == ExportTableSchema.RECORDS ? new LogRecordRedactor(redactor)::apply : redactor::apply;
        auditFields.put("table", table.text());
        if (missing > 0) {
            auditFields.put("missing", missing);
            headers.put("X-Records-Missing", Long.toString(missing));
        }
        return fileReply(missing > 0 ? "partial " + name : name, out -> {
            ExportRowWriter rows = format == ExportFormat.CSV
                    ? new CsvRowWriter(out, columns, dialect)
                    : new JsonRowWriter(out, format == ExportFormat.JSON);
            try {
                content.writeTo(row -> {
                    rows.add(redacts ? ExportRow.of(redactRow.apply(row.json())) : row);
                    rowCount++;
                });
            } catch (RuntimeException e) {
                writeFailureTrailer(rows, out, e);
                throw e;
            } finally {
                auditFields.put("rows", rowCount);
            }
            rows.end(rowCount, missing);
        });
    }

    private static void writeFailureTrailer(ExportRowWriter rows, OutputStream out, RuntimeException failure) {
        try {
            rows.fail("THIS EXPORT IS INCOMPLETE: " + reason(failure));
            out.flush();
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private CsvRowWriter.Dialect dialect() {
        char delimiter = switch (request.text(DELIMITER, "comma")) {
            case "comma", "," -> ',';
            case "semicolon", ";" -> ';';
            default -> throw ExtensionRequest.invalid("delimiter must be comma or semicolon");
        };
        return new CsvRowWriter.Dialect(delimiter, request.flag(BOM) || request.flag(EXCEL), request.flag(EXCEL));
    }

    /**
     * Returns a reply that streams a file download and audits its start and outcome.
     *
     * @param name the file name without the project prefix and extension
     */
    ExtensionReply fileReply(String name, ExtensionReply.Writer writer) {
        headers.put("Content-Type", format.contentType());
        headers.put("Content-Disposition", disposition(request.project() + " " + name));
        headers.put("Content-Security-Policy", ReportExporter.POLICY);
        headers.put("X-Content-Type-Options", "nosniff");
        headers.put("Cache-Control", "no-store");
        return new ExtensionReply.Stream(200, headers, out -> {
            audit("started");
            try {
                writer.write(out);
                out.flush();
            } catch (IOException | RuntimeException e) {
                auditFields.put("error", reason(e));
                reportOutcome(false);
                throw e;
            }
            reportOutcome(true);
        });
    }

    private static String reason(Exception failure) {
        return switch (failure) {
            case SynapException synapError -> String.valueOf(synapError.getMessage());
            case SynapClientException synapError -> synapError.detail();
            case IOException _ -> "the client has left or stalled";
            default -> "the server has failed; see its log";
        };
    }

    private void reportOutcome(boolean succeeded) {
        audit(succeeded ? "completed" : "failed");
        request.caller().publishCompletion("export", succeeded, auditFields);
    }

    private void audit(String step) {
        Map<String, String> details = new LinkedHashMap<>();
        auditFields.forEach((name, value) -> details.put(name, value.toString()));
        request.caller().audit("export." + step, details);
    }

    /**
     * Builds the Content-Disposition header. The file name is reduced to letters, digits, hyphens and underscores, with
     * an ASCII fallback for clients without RFC 6266 support.
     */
    private String disposition(String name) {
        String start = TextTruncation.truncate(name.replaceAll("[^\\p{L}\\p{M}\\p{Nd}_]+", "-"), NAME_CHARS_MAX);
        while (start.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX) {
            start = TextTruncation.truncate(start, start.length() - 1);
        }
        String file = start.replaceAll("-$", "") + "." + format.text();
        String asciiName = file.replaceAll("[^ -~]", "_");
        return "attachment; filename=\"" + asciiName + "\""
                + (asciiName.equals(file)
                        ? ""
                        : "; filename*=UTF-8''" + URLEncoder.encode(file, StandardCharsets.UTF_8));
    }
}
