package io.synap.analysis.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.analysis.logql.Lines;
import io.synap.analysis.logql.Selector;
import java.io.IOException;
import java.util.List;

/**
 * A request authorized for its project. Confined to one thread, which may wait.
 *
 * @param out is inside the object of the answer
 */
record Call(String project, Parameters parameters, IndexedLines lines, JsonGenerator out) {
    /** That of the parameter {@code query}; without it, one for all streams. */
    Selector selector() {
        return Selector.parse(parameters.text("query").isEmpty() ? "{}" : parameters.text("query"));
    }

    Lines.Scan scan() {
        return new Lines.Scan(selector(), parameters.start(), parameters.end(), List.of());
    }

    List<IndexedLines.LogStream> streams() {
        return lines.streams(selector(), parameters.start(), parameters.end());
    }

    /** Starts the usual answer; the value of its data must follow. */
    JsonGenerator data() throws IOException {
        out.writeStringField("status", "success");
        out.writeFieldName("data");
        return out;
    }
}
