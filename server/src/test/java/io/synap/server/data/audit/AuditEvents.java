package io.synap.server.data.audit;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** Formats the result of {@code audit.list} for assertions. Stateless. */
final class AuditEvents {
    private AuditEvents() {}

    /** Returns the type and the details of each event, oldest first, with single quotes. */
    static List<String> lines(JsonNode page) {
        return page.required("data")
                .valueStream()
                .map(event -> event.path("type").asText() + " "
                        + event.path("details").toString().replace('"', '\''))
                .toList()
                .reversed();
    }
}
