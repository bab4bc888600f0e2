package io.synap.logs.analysis.knowledge;

import static io.synap.logs.descriptor.KnowledgeDescriptors.KNOWLEDGE_LIMIT;
import static io.synap.logs.descriptor.KnowledgeDescriptors.PATTERN_ID;
import static io.synap.logs.descriptor.KnowledgeDescriptors.TAG;
import static io.synap.logs.descriptor.KnowledgeDescriptors.TEXT;
import static io.synap.logs.descriptor.KnowledgeDescriptors.VERSION;
import static io.synap.logs.descriptor.LogCommandFields.DELETED;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.descriptor.KnowledgeDescriptors;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;

/** Declares the commands of the knowledge base, and executes those that read. Thread-safe. */
public final class KnowledgeCommands {
    /** A row of a list. It reads its entry only if a filter or the page needs that. */
    private record Row(Reading reading, KnowledgeEntrySummary card, String id) {
        KnowledgeEntry entry() {
            return reading.of(card);
        }
    }

    /** Keeps only the entry that was read last, because a list holds all rows before its offset. Confined to one thread. */
    private final class Reading {
        private Map<KnowledgeEntrySummary, KnowledgeEntry> last = Map.of();

        /** An empty one if it was removed during the listing. */
        KnowledgeEntry of(KnowledgeEntrySummary entrySummary) {
            KnowledgeEntry entry = last.get(entrySummary);
            if (entry == null) {
                entry = knowledgeStore
                        .read(entrySummary)
                        .orElseGet(() -> KnowledgeEntry.blank(entrySummary.project, entrySummary.id, 0));
                last = Map.of(entrySummary, entry);
            }
            return entry;
        }
    }

    private static final int PAGE_BYTES_MAX = 16 << 20;

    private static final ListQuerySchema<Row> PUBLIC_FIELDS = ListQuerySchema.<Row>of("id", row -> row.id)
            .text("title", of(KnowledgeContent::title))
            .text("template", of(KnowledgeContent::template))
            .text("example", of(KnowledgeContent::example))
            .text("cause", of(KnowledgeContent::cause))
            .text("solution", of(KnowledgeContent::solution))
            .text("tags", of(content -> String.join(" ", content.tags())))
            .integer("helpful_votes", row -> row.entry().count(true))
            .integer("unhelpful_votes", row -> row.entry().count(false))
            .time("updated_ms", row -> row.card.updatedMs)
            .searching("title", "template", "example", "cause", "solution", "tags")
            .orderedBy("updated_ms", true);
    private static final ListQuerySchema<Row> FIELDS = PUBLIC_FIELDS
            .text("pattern_ids", row -> String.join(" ", row.card.patternIds))
            .text("visibility", row -> row.card.isPublic ? KnowledgeContent.PUBLIC : KnowledgeContent.PRIVATE)
            .integer("version", row -> row.card.version)
            .text("updated_by", row -> row.entry().updatedBy())
            .time("created_ms", row -> row.entry().createdMs());
    private static final ListQuerySchema<KnowledgeEntry> VERSION_FIELDS = ListQuerySchema.<KnowledgeEntry>of(
                    "id", entry -> "v" + entry.version())
            .integer("version", KnowledgeEntry::version)
            .text("title", entry -> entry.content().title())
            .text("updated_by", KnowledgeEntry::updatedBy)
            .time("updated_ms", KnowledgeEntry::updatedMs)
            .searching("title", "updated_by")
            .orderedBy("version", true);

    private final LogProjectStore store;
    private final KnowledgeSuggester knowledge;
    private final KnowledgeStore knowledgeStore;
    private final KnowledgeEditor editor;

    public KnowledgeCommands(LogProjectStore store, KnowledgeSuggester knowledge) {
        this.store = store;
        this.knowledge = knowledge;
        knowledgeStore = knowledge.knowledgeStore();
        editor = new KnowledgeEditor(store, knowledgeStore);
    }

    private static Function<Row, String> of(Function<KnowledgeContent, String> field) {
        return row -> field.apply(row.entry().content());
    }

    public void register(ExtensionHandler.Registry handlers) {
        KnowledgeImportExport transfer = new KnowledgeImportExport(store, knowledgeStore, editor);
        handlers.add(KnowledgeDescriptors.CREATE, showing(editor::create));
        handlers.add(KnowledgeDescriptors.UPDATE, showing(editor::update));
        handlers.add(KnowledgeDescriptors.DELETE, changing(editor::delete));
        handlers.add(KnowledgeDescriptors.RESTORE, showing(editor::restore));
        handlers.add(KnowledgeDescriptors.VOTE, showing(editor::vote));
        handlers.add(KnowledgeDescriptors.UNDO_VOTE, showing(editor::undoVote));
        handlers.add(KnowledgeDescriptors.IMPORT, changing(transfer::load));
        handlers.add(KnowledgeDescriptors.EXPORT, transfer::export);
        handlers.add(KnowledgeDescriptors.LIST, this::list);
        handlers.add(KnowledgeDescriptors.LIST_PUBLIC, this::listPublic);
        handlers.add(KnowledgeDescriptors.GET, this::get);
        handlers.add(KnowledgeDescriptors.VERSIONS, this::versions);
        handlers.add(KnowledgeDescriptors.SUGGEST, this::suggest);
    }

    private ExtensionHandler changing(Function<ExtensionRequest, JsonNode> change) {
        return request -> ExtensionReply.of(knowledgeStore.change(request.project(), () -> change.apply(request)));
    }

    /** The answer has the entry, or the template of a pattern, which a key that only ships or configures must not see. */
    private ExtensionHandler showing(Function<ExtensionRequest, JsonNode> change) {
        return changing(request -> {
            request.caller().require(Permission.READ, request.project());
            return change.apply(request);
        });
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag(DELETED);
        Reading reading = new Reading();
        Stream<Row> rows = knowledgeStore.of(store.projectId(request)).stream()
                .filter(entrySummary -> entrySummary.isDeleted == deleted)
                .map(entrySummary -> new Row(reading, entrySummary, entrySummary.id));
        return answer(FIELDS, request, rows, request.project());
    }

    private ExtensionReply listPublic(ExtensionRequest request) {
        Reading reading = new Reading();
        return answer(
                PUBLIC_FIELDS,
                request,
                knowledgeStore.visibleTo("").stream()
                        .map(entrySummary -> new Row(reading, entrySummary, entrySummary.publicId)),
                "");
    }

    private static ExtensionReply answer(
            ListQuerySchema<Row> fields, ExtensionRequest request, Stream<Row> rows, String reader) {
        String tag = request.text(TAG, "");
        AtomicLong bytes = new AtomicLong();
        return fields.answer(
                request,
                rows.filter(row -> tag.isEmpty() || row.entry().content().tags().contains(tag)),
                row -> {
                    if (bytes.addAndGet(row.card.bytes()) > PAGE_BYTES_MAX) {
                        throw ExtensionRequest.invalid("the entries of a page have at most " + (PAGE_BYTES_MAX >> 20)
                                + " MiB; use a smaller limit");
                    }
                    return row.entry().shownTo(reader).put("id", row.id);
                });
    }

    private ExtensionReply get(ExtensionRequest request) {
        String project = store.projectId(request);
        KnowledgeEntry entry = request.has(VERSION) ? editor.version(request) : editor.visible(request);
        return ExtensionReply.of(entry.shownTo(project, request.caller().user()));
    }

    private ExtensionReply versions(ExtensionRequest request) {
        String project = store.projectId(request);
        // The id of the path is no filter.
        ObjectNode filters = request.arguments().deepCopy().without("id");
        return VERSION_FIELDS.answer(
                request.with(filters), knowledgeStore.versions(editor.own(request)), entry -> entry.shownTo(project));
    }

    private ExtensionReply suggest(ExtensionRequest request) {
        return ExtensionReply.of(
                knowledge.find(request.project(), request.text(PATTERN_ID, ""), request.text(TEXT, ""), (int)
                        request.integer(KNOWLEDGE_LIMIT, 5)));
    }
}
