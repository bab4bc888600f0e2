package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.logql.LogStreamSelector;
import java.io.IOException;
import java.util.List;

/**
 * A request authorized for its project. Confined to one thread; methods may block.
 *
 * @param out positioned inside the response object
 */
record LokiRequest(String project, LokiParameters parameters, IndexedLogQlSource source, JsonGenerator out) {
    /** The selector in the {@code query} parameter; matches all streams if that is absent. */
    LogStreamSelector selector() {
        return LogStreamSelector.parse(parameters.text("query").isEmpty() ? "{}" : parameters.text("query"));
    }

    LogQlLineSource.Scan scan() {
        return new LogQlLineSource.Scan(selector(), parameters.start(), parameters.end(), List.of());
    }

    List<IndexedLogQlSource.LogStream> streams() {
        return source.streams(selector(), parameters.start(), parameters.end());
    }

    /** Starts a success response. The caller must write the value of {@code data} next. */
    JsonGenerator beginData() throws IOException {
        out.writeStringField("status", "success");
        out.writeFieldName("data");
        return out;
    }
}
