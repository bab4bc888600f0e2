package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.logql.LogStreamSelector;
import java.io.IOException;
import java.util.List;

/**
 * A request authorized for its project. Confined to one thread, which may wait.
 *
 * @param out is inside the object of the answer
 */
record LokiRequest(String project, LokiParameters parameters, IndexedLogQlSource source, JsonGenerator out) {
    /** That of the parameter {@code query}; without it, one for all streams. */
    LogStreamSelector selector() {
        return LogStreamSelector.parse(parameters.text("query").isEmpty() ? "{}" : parameters.text("query"));
    }

    LogQlLineSource.Scan scan() {
        return new LogQlLineSource.Scan(selector(), parameters.start(), parameters.end(), List.of());
    }

    List<IndexedLogQlSource.LogStream> streams() {
        return source.streams(selector(), parameters.start(), parameters.end());
    }

    /** Starts the usual answer; the value of its data must follow. */
    JsonGenerator beginData() throws IOException {
        out.writeStringField("status", "success");
        out.writeFieldName("data");
        return out;
    }
}
