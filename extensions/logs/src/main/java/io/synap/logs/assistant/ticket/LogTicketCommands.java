package io.synap.logs.assistant.ticket;

import static io.synap.logs.descriptor.TicketDescriptors.ANALYSIS;
import static io.synap.logs.descriptor.TicketDescriptors.DESCRIPTION;
import static io.synap.logs.descriptor.TicketDescriptors.ID;
import static io.synap.logs.descriptor.TicketDescriptors.PATTERNS;
import static io.synap.logs.descriptor.TicketDescriptors.SEVERITY;
import static io.synap.logs.descriptor.TicketDescriptors.STATUS;
import static io.synap.logs.descriptor.TicketDescriptors.TITLE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.RoomEvent;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.text.ConsoleLinks;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.extension.tokenbudget.TokenBudget;
import io.synap.logs.assistant.context.AnalysisPromptContext;
import io.synap.logs.descriptor.TicketDescriptors;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Handles the commands for tickets: issue reports with a snapshot of the related log evidence. Each project's tickets
 * are stored in a compacted room (stream) keyed by id, and are not cached on the heap. Thread-safe.
 */
public final class LogTicketCommands {
    /** The per-project limit. It is low because a lookup scans the whole room. */
    private static final int TICKETS_MAX = 1000;

    private static final int PATTERNS_MAX = 10;

    private final LogProjectStore store;

    public LogTicketCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(TicketDescriptors.CREATE_TICKET, this::create);
        handlers.add(TicketDescriptors.LIST_TICKETS, this::list);
        handlers.add(
                TicketDescriptors.GET_TICKET,
                request -> ExtensionReply.of(withConsoleLink(request, json(get(request)))));
        handlers.add(TicketDescriptors.UPDATE_TICKET, this::update);
        handlers.add(TicketDescriptors.DELETE_TICKET, this::delete);
    }

    private ExtensionReply create(ExtensionRequest request) {
        // Require read permission, because the reply contains evidence from the logs.
        request.caller().require(Permission.READ, request.project());
        Ticket ticket = parseTicket(request);
        LogProjectRooms rooms = store.rooms(request.project());
        // Check for a duplicate before reading evidence, so that a retry succeeds even if the analysis was deleted.
        Optional<ObjectNode> duplicate = findDuplicate(request, ticket);
        if (duplicate.isEmpty()) {
            ObjectNode json = SnakeCaseJson.object(ticket)
                    .set("evidence", evidence(request.project(), ticket.analysis(), ticket.patterns()));
            synchronized (this) {
                duplicate = findDuplicate(request, ticket);
                if (duplicate.isEmpty()) {
                    ensureCapacity(rooms);
                    rooms.tickets().durable().put(ticket.id(), json);
                    return ExtensionReply.of(withConsoleLink(request, json).put("created", true));
                }
            }
        }
        return ExtensionReply.of(200, withConsoleLink(request, duplicate.get()).put("created", false));
    }

    private Ticket parseTicket(ExtensionRequest request) {
        String title = request.text(TITLE).strip();
        if (title.isEmpty() || title.length() > TITLE.max() || title.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid("title has 1 to " + TITLE.max() + " characters, and no control characters");
        }
        String description = request.text(DESCRIPTION, "", (int) DESCRIPTION.max());
        String generatedId = "t" + UUID.randomUUID().toString().replace("-", "").substring(0, 12);
        long now = store.nowMillis();
        return new Ticket(
                LogProjectStore.checkId("ticket", request.text(ID, generatedId)),
                title,
                description,
                request.choice(SEVERITY, "medium", Ticket.SEVERITIES),
                Ticket.STATUSES.getFirst(),
                request.text(ANALYSIS, ""),
                request.arrayOrCommaList(PATTERNS, PATTERNS_MAX).stream()
                        .distinct()
                        .toList(),
                request.caller().user(),
                now,
                now);
    }

    /**
     * Finds the ticket created by an identical request. Without an explicit id, resolved and closed tickets are
     * ignored, because the problem has recurred.
     */
    private Optional<ObjectNode> findDuplicate(ExtensionRequest request, Ticket ticket) {
        if (!request.has(ID)) {
            return table(request)
                    .scan()
                    .filter(event -> {
                        Ticket other = ticket(event);
                        return !other.isDone() && other.isDuplicateOf(ticket);
                    })
                    .findFirst()
                    .map(LogTicketCommands::json);
        }
        Optional<RoomEvent<byte[]>> existing = find(request);
        if (existing.isPresent() && !ticket(existing.get()).isDuplicateOf(ticket)) {
            throw new SynapException(ErrorCode.TICKET_EXISTS, "another ticket has the id '" + ticket.id() + "'");
        }
        return existing.map(LogTicketCommands::json);
    }

    /**
     * Copies the evidence again, from the analysis and the patterns that remain, for the tickets that were created since a
     * removed file was uploaded.
     */
    public synchronized void removeEvidenceOf(UploadedFileMetadata file) {
        LogProjectRooms rooms = store.rooms(file.project());
        StoredPatternReader stored = new StoredPatternReader(rooms);
        for (RoomEvent<byte[]> event : rooms.tickets().scan().toList()) {
            Ticket ticket = ticket(event);
            if (ticket.createdMs() >= file.createdMillis()) {
                List<String> patterns = ticket.patterns().stream()
                        .filter(id -> stored.find(id).isPresent())
                        .toList();
                ObjectNode evidence;
                try {
                    evidence = evidence(file.project(), ticket.analysis(), patterns);
                } catch (SynapException e) {
                    if (e.code() != ErrorCode.ANALYSIS_NOT_FOUND) {
                        throw e;
                    }
                    evidence = evidence(file.project(), "", patterns);
                }
                rooms.tickets().durable().put(ticket.id(), json(event).set("evidence", evidence));
            }
        }
    }

    /** @param analysis an analysis id, or empty */
    private ObjectNode evidence(String project, String analysis, List<String> patterns) {
        AnalysisPromptContext context = analysis.isEmpty()
                ? AnalysisPromptContext.ofCurrentPatterns(store, project)
                : AnalysisPromptContext.of(store, project, analysis);
        TextRedactor redaction = store.newRedactor();
        ObjectNode linked =
                SnakeCaseJson.object().set("linked_patterns", context.redactedPatternsJson(patterns, redaction));
        // The large budget fits all patterns, while the standard tier truncates their strings.
        ObjectNode evidence = TokenBudget.of(
                        linked, OutputDetailLevel.STANDARD, OutputDetailLevel.FULL.tokensMax(), "", null)
                .json()
                .withObjectProperty("data");
        return analysis.isEmpty()
                ? evidence
                : evidence.setAll(context.evidenceWithinBudget(OutputDetailLevel.STANDARD.tokensMax(), redaction));
    }

    private void ensureCapacity(LogProjectRooms rooms) {
        store.metadata().addToProject(rooms.project(), rooms.tickets()::create);
        if (rooms.tickets().info().length() >= TICKETS_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + TICKETS_MAX + " tickets; delete those that are closed");
        }
    }

    private ExtensionReply list(ExtensionRequest request) {
        return Ticket.FIELDS.query(
                request,
                table(request).scan().map(LogTicketCommands::ticket),
                ticket -> withConsoleLink(request, SnakeCaseJson.MAPPER.valueToTree(ticket)));
    }

    private synchronized ExtensionReply update(ExtensionRequest request) {
        request.caller().require(Permission.READ, request.project());
        if (!request.has(STATUS) && !request.has(SEVERITY)) {
            throw ExtensionRequest.invalid("status or severity is missing");
        }
        ObjectNode json = json(get(request));
        json.put("status", request.choice(STATUS, json.path("status").asText(), Ticket.STATUSES))
                .put("severity", request.choice(SEVERITY, json.path("severity").asText(), Ticket.SEVERITIES))
                .put("updated_ms", store.nowMillis());
        table(request).durable().put(request.text(ID), json);
        return ExtensionReply.of(withConsoleLink(request, json));
    }

    private synchronized ExtensionReply delete(ExtensionRequest request) {
        table(request).durable().remove(get(request).offset());
        return ExtensionReply.deleted(request.text(ID));
    }

    private CompactedTable table(ExtensionRequest request) {
        return store.rooms(request.project()).tickets();
    }

    private Optional<RoomEvent<byte[]>> find(ExtensionRequest request) {
        Optional<String> id = Optional.of(LogProjectStore.checkId("ticket", request.text(ID)));
        return table(request).scan().filter(event -> event.key().equals(id)).findFirst();
    }

    private RoomEvent<byte[]> get(ExtensionRequest request) {
        return find(request)
                .orElseThrow(() -> new SynapException(
                        ErrorCode.TICKET_NOT_FOUND, "no ticket has the id '" + request.text(ID) + "'"));
    }

    private static Ticket ticket(RoomEvent<byte[]> event) {
        return SnakeCaseJson.read(event.value(), Ticket.class);
    }

    private static ObjectNode json(RoomEvent<byte[]> event) {
        return SnakeCaseJson.read(event.value(), ObjectNode.class);
    }

    private ObjectNode withConsoleLink(ExtensionRequest request, ObjectNode ticket) {
        String path = ConsoleLinks.path(
                request.project(), "tickets", "ticket", ticket.path("id").asText());
        return ticket.put("link", request.publicUrl(store.settings().links(), path));
    }
}
