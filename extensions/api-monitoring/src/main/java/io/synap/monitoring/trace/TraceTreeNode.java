package io.synap.monitoring.trace;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.http.Traceparent;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.util.ArrayList;
import java.util.List;

/** One event, message, job, request or log record of a trace. Confined to one thread. */
final class TraceTreeNode {
    static final int TEXT_CHARS_MAX = 256;

    /** The node types. Their declaration order breaks ties between equal timestamps. */
    enum Kind implements LowerCaseEnum {
        REQUEST,
        EVENT,
        JOB,
        MESSAGE,
        LOG
    }

    /** A reference to a parent by id or span. {@code link} names the field that holds the reference. */
    record Reference(String link, String name) {}

    final Kind kind;
    /** The deduplication key. */
    final String key;

    final long timeMillis;
    final ObjectNode json = SnakeCaseJson.object();
    /** The ids by which other nodes can reference this node as their parent. */
    final List<String> names = new ArrayList<>();
    /** The parent references in priority order. The first that resolves is used. */
    final List<Reference> parentReferences = new ArrayList<>();

    String correlationId = "";
    String traceId = "";

    TraceTreeNode(Kind kind, String key, String id, long timeMillis, String summary) {
        this.kind = kind;
        this.key = kind.text() + " " + key;
        this.timeMillis = timeMillis;
        json.put("kind", kind.text()).put("time_ms", timeMillis).put("failed", false);
        json.put("summary", TextTruncation.abridge(summary, TEXT_CHARS_MAX));
        if (!id.isEmpty()) {
            json.put("id", id);
            names.add(id);
        }
    }

    /** Sets a JSON field, unless the value is empty. */
    TraceTreeNode text(String field, String value) {
        if (!value.isEmpty()) {
            json.put(field, TextTruncation.abridge(value, TEXT_CHARS_MAX));
        }
        return this;
    }

    TraceTreeNode status(String status, boolean failed) {
        json.put("failed", failed);
        return text("status", status);
    }

    TraceTreeNode correlation(String id) {
        correlationId = TextTruncation.abridge(id, TEXT_CHARS_MAX);
        return text("correlation_id", id);
    }

    TraceTreeNode causedBy(String id) {
        return text("causation_id", id).childOf("causation", id);
    }

    TraceTreeNode childOf(String link, String name) {
        if (!name.isEmpty()) {
            parentReferences.add(new Reference(link, TextTruncation.truncate(name, 4 * TEXT_CHARS_MAX)));
        }
        return this;
    }

    /** Sets the trace id and adds the enclosing span as a parent reference. */
    TraceTreeNode inSpan(String trace, String span) {
        traceId = trace;
        return text("trace_id", trace).childOf("span", span.isEmpty() ? "" : spanName(trace, span));
    }

    /** Sets the trace and span from a W3C {@code traceparent} header. Ignores an invalid or empty header. */
    TraceTreeNode inSpan(String traceparent) {
        Traceparent parsed = Traceparent.of(traceparent);
        return parsed.isValid() ? inSpan(parsed.traceId(), parsed.parentId()) : this;
    }

    static String spanName(String trace, String span) {
        return "span " + trace + " " + span;
    }
}
