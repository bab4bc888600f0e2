package io.synap.logs.assistant.ticket;

import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.descriptor.TicketDescriptors;
import java.util.List;

/**
 * The list view of a ticket. The stored form also contains {@code evidence}. Immutable.
 *
 * @param analysis the linked analysis id, or empty
 * @param patterns the linked pattern ids
 * @param author empty on a server without user accounts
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
    /** The error severities, excluding {@code none}. */
    public static final List<String> SEVERITIES = TicketDescriptors.SEVERITY.choices();

    public static final List<String> STATUSES = TicketDescriptors.STATUS.choices();

    static final ListQuerySchema<Ticket> FIELDS = ListQuerySchema.of("id", Ticket::id)
            .text("title", Ticket::title)
            .text("description", Ticket::description)
            .orderedEnum("severity", SEVERITIES, Ticket::severity)
            .orderedEnum("status", STATUSES, Ticket::status)
            .text("analysis", Ticket::analysis)
            .text("patterns", row -> String.join(" ", row.patterns()))
            .text("author", Ticket::author)
            .time("created_ms", Ticket::createdMs)
            .time("updated_ms", Ticket::updatedMs)
            .searching("id", "title", "description", "patterns")
            .orderedBy("created_ms", /* descending= */ true);

    boolean isDone() {
        return status.equals("resolved") || status.equals("closed");
    }

    /** Whether both tickets could come from the same create request. Ignores the severity, which is editable. */
    boolean isDuplicateOf(Ticket other) {
        return deduplicationKey().equals(other.deduplicationKey());
    }

    private List<Object> deduplicationKey() {
        return List.of(title, description, analysis, patterns, author);
    }
}
