package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.List;

/**
 * A ticket that tracks a problem found in logs. Immutable.
 *
 * @param link the ticket's page in the web console
 */
public record Ticket(
        String id,
        String title,
        String description,
        String severity,
        String status,
        List<String> patternIds,
        String author,
        Instant created,
        String link) {
    static Ticket read(Value json) {
        return new Ticket(
                json.get("id").text(),
                json.get("title").text(),
                json.get("description").text(),
                json.get("severity").text(),
                json.get("status").text(),
                LogResponseDecoder.list(json.get("patterns"), Value::text),
                json.get("author").text(),
                LogResponseDecoder.time(json.get("created_ms")),
                json.get("link").text());
    }
}
