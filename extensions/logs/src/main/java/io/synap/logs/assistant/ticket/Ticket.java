package io.synap.logs.assistant.ticket;

import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.descriptor.TicketDescriptors;
import java.util.List;

/**
 * A ticket as lists show it. The stored form also has its {@code evidence}. Immutable.
 *
 * @param analysis its id; empty if none is linked
 * @param patterns their ids
 * @param author empty on a server without accounts
 */
public record Ticket(
        String id,
        String title,
        String description,
        String severity,
        String status,
        String analysis,
        List<String> patterns,
        String author,
        long createdMs,
        long updatedMs) {
    /** Those of errors, without {@code none}. */
    public static final List<String> SEVERITIES = TicketDescriptors.SEVERITY.choices();

    public static final List<String> STATUSES = TicketDescriptors.STATUS.choices();

    static final ListQuerySchema<Ticket> FIELDS = ListQuerySchema.of("id", Ticket::id)
            .text("title", Ticket::title)
            .text("description", Ticket::description)
            .ranked("severity", SEVERITIES, Ticket::severity)
            .ranked("status", STATUSES, Ticket::status)
            .text("analysis", Ticket::analysis)
            .text("patterns", row -> String.join(" ", row.patterns()))
            .text("author", Ticket::author)
            .time("created_ms", Ticket::createdMs)
            .time("updated_ms", Ticket::updatedMs)
            .searching("id", "title", "description", "patterns")
            .orderedBy("created_ms", true);

    boolean isDone() {
        return status.equals("resolved") || status.equals("closed");
    }

    /** Whether the same request can have made both. The severity does not count, because it can be changed. */
    boolean repeats(Ticket other) {
        return request().equals(other.request());
    }

    private List<Object> request() {
        return List.of(title, description, analysis, patterns, author);
    }
}
