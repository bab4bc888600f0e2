package io.synap.analysis.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.parse.Chars;
import io.synap.analysis.redaction.Redaction;
import io.synap.client.error.SynapClientException;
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
final class Download {
    interface Sink {
        void add(Row row) throws IOException;
    }

    interface Content {
        void writeTo(Sink rows) throws IOException;
    }

    private static final int NAME_CHARS_MAX = 120;
    private static final int NAME_BYTES_MAX = 200;

    private final Request request;
    private final Format format;
    private final Redaction redaction;
    private final Map<String, String> headers = new LinkedHashMap<>();
    /** For the audit log and the event at the end. */
    private final Map<String, Object> facts = new LinkedHashMap<>();

    private long count;

    Download(Request request, Format format, Redaction redaction) {
        this.request = request;
        this.format = format;
        this.redaction = redaction;
        facts.put("project", request.project());

        facts.put("format", format.text());
        facts.put("redacted", request.flag("redact"));
    }

    Download about(String analysis) {
        facts.put("analysis", analysis);
        return this;
    }

    /** @param missing records that belong to the table and are no longer stored */
    Reply ofTable(Table table, String name, long missing, Content content) {
        List<Table.Column> columns = request.has("columns") ? table.columns(request.text("columns")) : table.columns();
        Csv.Dialect dialect = dialect();
        boolean redacts = request.flag("redact");
        UnaryOperator<JsonNode> redacted =
                table == Table.RECORDS ? new RecordRedaction(redaction)::apply : redaction::apply;
        facts.put("table", table.text());
        if (missing > 0) {
            facts.put("missing", missing);
            headers.put("X-Records-Missing", Long.toString(missing));
        }
        return of(missing > 0 ? "partial " + name : name, out -> {
            Rows rows =
                    format == Format.CSV ? new Csv(out, columns, dialect) : new JsonRows(out, format == Format.JSON);
            try {
                content.writeTo(row -> {
                    rows.add(redacts ? Row.of(redacted.apply(row.json())) : row);
                    count++;
                });
            } catch (RuntimeException failed) {
                endBroken(rows, out, failed);
                throw failed;
            } finally {
                facts.put("rows", count);
            }
            rows.end(count, missing);
        });
    }

    private static void endBroken(Rows rows, OutputStream out, RuntimeException failed) {
        try {
            rows.fail("THIS EXPORT IS INCOMPLETE: " + reason(failed));
            out.flush();
        } catch (IOException gone) {
            failed.addSuppressed(gone);
        }
    }

    private Csv.Dialect dialect() {
        char delimiter = switch (request.text("delimiter", "comma")) {
            case "comma", "," -> ',';
            case "semicolon", ";" -> ';';
            default -> throw Request.invalid("delimiter must be comma or semicolon");
        };
        return new Csv.Dialect(delimiter, request.flag("bom") || request.flag("excel"), request.flag("excel"));
    }

    /** @param name of the file, without the project and the format */
    Reply of(String name, Reply.Writer writer) {
        headers.put("Content-Type", format.contentType());
        headers.put("Content-Disposition", disposition(request.project() + " " + name));
        headers.put("Content-Security-Policy", Exports.POLICY);
        headers.put("X-Content-Type-Options", "nosniff");
        headers.put("Cache-Control", "no-store");
        return new Reply.Stream(200, headers, out -> {
            audit("started");
            try {
                writer.write(out);
                out.flush();
            } catch (IOException | RuntimeException failed) {
                facts.put("error", reason(failed));
                end(false);
                throw failed;
            }
            end(true);
        });
    }

    private static String reason(Exception failed) {
        return switch (failed) {
            case SynapException known -> String.valueOf(known.getMessage());
            case SynapClientException known -> known.detail();
            case IOException _ -> "the client has left or stalled";
            default -> "the server has failed; see its log";
        };
    }

    private void end(boolean succeeded) {
        audit(succeeded ? "completed" : "failed");
        request.caller().completed("export", succeeded, facts);
    }

    private void audit(String step) {
        Map<String, String> details = new LinkedHashMap<>();
        facts.forEach((name, value) -> details.put(name, value.toString()));
        request.caller().audit("export." + step, details);
    }

    /** The name has only letters, digits, hyphens and underscores. A client that lacks RFC 6266 gets those of ASCII. */
    private String disposition(String name) {
        String start = Chars.cut(name.replaceAll("[^\\p{L}\\p{M}\\p{Nd}_]+", "-"), NAME_CHARS_MAX);
        while (start.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX) {
            start = Chars.cut(start, start.length() - 1);
        }
        String file = start.replaceAll("-$", "") + "." + format.text();
        String plain = file.replaceAll("[^ -~]", "_");
        return "attachment; filename=\"" + plain + "\""
                + (plain.equals(file) ? "" : "; filename*=UTF-8''" + URLEncoder.encode(file, StandardCharsets.UTF_8));
    }
}
