package io.synap.logs.assistant.ticket;

import static io.synap.logs.descriptor.TicketDescriptors.ANALYSIS;
import static io.synap.logs.descriptor.TicketDescriptors.DESCRIPTION;
import static io.synap.logs.descriptor.TicketDescriptors.ID;
import static io.synap.logs.descriptor.TicketDescriptors.PATTERNS;
import static io.synap.logs.descriptor.TicketDescriptors.SEVERITY;
import static io.synap.logs.descriptor.TicketDescriptors.STATUS;
import static io.synap.logs.descriptor.TicketDescriptors.TITLE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.text.ConsoleLinks;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.extension.tokenbudget.TokenBudget;
import io.synap.logs.analysis.report.CompletedAnalysis;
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
import java.util.stream.Gatherers;

/**
 * Handles the commands for tickets: issue reports with a snapshot of the related log evidence. Each project's tickets
 * are stored in a compacted room (stream) keyed by id, and are not cached on the heap. Thread-safe.
 */
public final class LogTicketCommands {
    /** The per-project limit. It is low because a lookup scans the whole room. */
    private static final int TICKETS_MAX = 1000;

    private static final int PATTERNS_MAX = 10;
    private static final int TICKETS_PER_WRITE = 32;
    private static final String EVIDENCE = "evidence";

    /** The stored field with the exact name of the room that the evidence quotes. The name in the evidence is redacted. */
    private static final String EVIDENCE_ROOM = "evidence_room";

    private final LogProjectStore store;

    public LogTicketCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(TicketDescriptors.CREATE_TICKET, this::create);
        handlers.add(TicketDescriptors.LIST_TICKETS, this::list);
        handlers.add(
                TicketDescriptors.GET_TICKET, request -> ExtensionReply.of(forCaller(request, json(get(request)))));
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
            ObjectNode json = withEvidence(
                    SnakeCaseJson.object(ticket),
                    AnalysisPromptContext.of(
                            store, request.project(), ticket.analysis(), request.caller()::mayReadRoom),
                    ticket.patterns());
            synchronized (this) {
                duplicate = findDuplicate(request, ticket);
                if (duplicate.isEmpty()) {
                    ensureCapacity(rooms);
                    rooms.tickets().durable().put(ticket.id(), json);
                    return ExtensionReply.of(forCaller(request, json).put("created", true));
                }
            }
        }
        return ExtensionReply.of(200, forCaller(request, duplicate.get()).put("created", false));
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
                ResourceIds.checkId("ticket", request.text(ID, generatedId)),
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
        rooms.tickets().scan().toList().stream()
                .filter(event -> ticket(event).createdMs() >= file.createdMillis())
                .map(event -> withCurrentEvidence(file.project(), event, stored))
                .gather(Gatherers.windowFixed(TICKETS_PER_WRITE))
                .forEach(rooms.tickets().durable()::publishAll);
    }

    private NewEvent<byte[]> withCurrentEvidence(String project, RoomEvent<byte[]> event, StoredPatternReader stored) {
        Ticket ticket = ticket(event);
        List<String> patterns = ticket.patterns().stream()
                .filter(id -> stored.find(id).isPresent())
                .toList();
        AnalysisPromptContext context;
        try {
            context = AnalysisPromptContext.of(store, project, ticket.analysis(), /* mayReadRoom= */ _ -> true);
        } catch (SynapException e) {
            if (e.code() != ErrorCode.ANALYSIS_NOT_FOUND) {
                throw e;
            }
            context = AnalysisPromptContext.of(store, project, "", /* mayReadRoom= */ _ -> false);
        }
        return CompactedTable.row(ticket.id(), withEvidence(json(event), context, patterns));
    }

    private ObjectNode withEvidence(ObjectNode ticket, AnalysisPromptContext context, List<String> patterns) {
        ticket.remove(EVIDENCE_ROOM);
        context.analysis()
                .map(CompletedAnalysis::room)
                .filter(room -> !room.isEmpty())
                .ifPresent(room -> ticket.put(EVIDENCE_ROOM, room));
        return ticket.set(EVIDENCE, evidence(context, patterns));
    }

    private ObjectNode evidence(AnalysisPromptContext context, List<String> patterns) {
        TextRedactor redaction = store.newRedactor();
        ObjectNode linked =
                SnakeCaseJson.object().set("linked_patterns", context.redactedPatternsJson(patterns, redaction));
        // The large budget fits all patterns, while the standard tier truncates their strings.
        ObjectNode evidence = TokenBudget.of(
                        linked, OutputDetailLevel.STANDARD, OutputDetailLevel.FULL.tokensMax(), "", null)
                .json()
                .withObjectProperty("data");
        return context.analysis().isEmpty()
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
        return ExtensionReply.of(forCaller(request, json));
    }

    private synchronized ExtensionReply delete(ExtensionRequest request) {
        table(request).durable().remove(get(request).offset());
        return ExtensionReply.deleted(request.text(ID));
    }

    private CompactedTable table(ExtensionRequest request) {
        return store.rooms(request.project()).tickets();
    }

    private Optional<RoomEvent<byte[]>> find(ExtensionRequest request) {
        Optional<String> id = Optional.of(ResourceIds.checkId("ticket", request.text(ID)));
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

    /** Converts a stored ticket to a reply. Evidence from a room is withheld unless the caller may read that room. */
    private ObjectNode forCaller(ExtensionRequest request, ObjectNode ticket) {
        String room = roomOf(ticket);
        if (!room.isEmpty() && !request.caller().mayReadRoom(room)) {
            ticket.putObject(EVIDENCE).put("withheld", true);
        }
        return withConsoleLink(request, ticket.without(EVIDENCE_ROOM));
    }

    /** The room that a ticket's evidence quotes, or an empty string. */
    private static String roomOf(ObjectNode ticket) {
        // Tickets of version 1.2 or earlier have only the redacted name.
        return ticket.path(EVIDENCE_ROOM)
                .asText(ticket.path(EVIDENCE).path("room").asText(""));
    }

    private ObjectNode withConsoleLink(ExtensionRequest request, ObjectNode ticket) {
        String path = ConsoleLinks.path(
                request.project(), "tickets", "ticket", ticket.path("id").asText());
        return ticket.put("link", request.publicUrl(store.settings().links(), path));
    }
}
