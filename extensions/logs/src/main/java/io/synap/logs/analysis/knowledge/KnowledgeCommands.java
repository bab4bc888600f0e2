package io.synap.logs.analysis.knowledge;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.logs.store.LogProjectStore;
import java.util.List;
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

    private static final String ALL = LogCommand.PROJECT + "/knowledge";
    private static final String ONE = ALL + "/{id}";
    private static final String ID = "project:string id:string";
    private static final String CONTENT = " pattern_ids?:array template?:string example?:string cause?:string"
            + " solution?:string tags?:array links?:array visibility?:string";
    private static final String SHOWN = "id:string title:string pattern_ids?:array template:string example:string"
            + " cause:string solution:string tags:array links:array visibility:string helpful_votes:integer"
            + " unhelpful_votes:integer updated_ms:integer project?:string public_id?:string version?:integer"
            + " updated_by?:string created_ms?:integer deleted_ms?:integer own_vote?:boolean";

    private static final LogCommand CREATE = command(
                    "create", ProjectPermission.CONFIGURE, "Adds an entry to the knowledge base.")
            .at("POST", ALL)
            .takes("project:string id?:string title:string" + CONTENT)
            .answers(SHOWN)
            .status(201);
    private static final LogCommand LIST =
            FIELDS.declare(command("list", ProjectPermission.READ, "Lists the entries of a project.")
                    .at("GET", ALL)
                    .takes("project:string tag?:string deleted?:boolean"));
    private static final LogCommand LIST_PUBLIC = PUBLIC_FIELDS.declare(
            command("list_public", ProjectPermission.READ, "Lists the public entries of all projects.")
                    .at("GET", "/api/v1/knowledge/public")
                    .takes("tag?:string"));
    private static final LogCommand GET = command(
                    "get", ProjectPermission.READ, "Shows an entry of a project, or a public one.")
            .at("GET", ONE)
            .takes(ID + " version?:integer")
            .answers(SHOWN);
    private static final LogCommand UPDATE = command(
                    "update", ProjectPermission.CONFIGURE, "Changes those fields of an entry that are given.")
            .at("PUT", ONE)
            .takes(ID + " expected_version?:integer title?:string" + CONTENT)
            .answers(SHOWN);
    private static final LogCommand DELETE = command(
                    "delete", ProjectPermission.CONFIGURE, "Hides an entry, or removes it with its versions.")
            .at("DELETE", ONE)
            .takes(ID + " hard?:boolean expected_version?:integer")
            .answers("id:string deleted:boolean removed:boolean");
    private static final LogCommand VERSIONS =
            VERSION_FIELDS.declare(command("versions", ProjectPermission.READ, "Lists the versions of an entry.")
                    .at("GET", ONE + "/versions")
                    .takes(ID));
    private static final LogCommand RESTORE = command(
                    "restore",
                    ProjectPermission.CONFIGURE,
                    "Restores a deleted entry, or the content of a former version.")
            .at("POST", ONE + "/restore")
            .takes(ID + " version?:integer expected_version?:integer")
            .answers(SHOWN);
    private static final LogCommand VOTE = command(
                    "vote", ProjectPermission.WRITE, "Sets whether an entry has helped the caller.")
            .at("PUT", ONE + "/feedback")
            .takes(ID + " helpful:boolean")
            .answers(SHOWN);
    private static final LogCommand UNVOTE = command(
                    "undo_vote", ProjectPermission.WRITE, "Removes the caller's vote on an entry.")
            .at("DELETE", ONE + "/feedback")
            .takes(ID)
            .answers(SHOWN);
    private static final LogCommand SUGGEST = command(
                    "suggest", ProjectPermission.READ, "Finds the entries that fit a pattern or a text.")
            .at("GET", ALL + "-suggestions")
            .at("POST", ALL + "-suggestions")
            .takes("project:string pattern_id?:string text?:string limit?:integer")
            .answers("suggestions:array encoder:string entries:integer entries_without_vector:integer");
    private static final LogCommand EXPORT = command(
                    "export", ProjectPermission.READ, "Gives the entries in the form of an import.")
            .at("GET", ALL + "-export")
            .takes("project:string after?:string")
            .answers("entries:array next?:string");
    private static final LogCommand IMPORT = command(
                    "import", ProjectPermission.CONFIGURE, "Adds or replaces entries by their ids.")
            .at("POST", ALL + "-import")
            .takes("project:string entries:array next?:string")
            .answers("created:integer updated:integer unchanged:integer");

    public static final List<LogCommand> COMMANDS = List.of(
            CREATE, LIST, LIST_PUBLIC, GET, UPDATE, DELETE, VERSIONS, RESTORE, VOTE, UNVOTE, SUGGEST, EXPORT, IMPORT);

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

    private static LogCommand command(String verb, ProjectPermission right, String summary) {
        return LogCommand.of("logs.knowledge." + verb, right, summary);
    }

    private static Function<Row, String> of(Function<KnowledgeContent, String> field) {
        return row -> field.apply(row.entry().content());
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        KnowledgeImportExport transfer = new KnowledgeImportExport(store, knowledgeStore, editor);
        return Map.ofEntries(
                Map.entry(CREATE, showing(editor::create)),
                Map.entry(UPDATE, showing(editor::update)),
                Map.entry(DELETE, changing(editor::delete)),
                Map.entry(RESTORE, showing(editor::restore)),
                Map.entry(VOTE, showing(editor::vote)),
                Map.entry(UNVOTE, showing(editor::undoVote)),
                Map.entry(IMPORT, changing(transfer::load)),
                Map.entry(EXPORT, transfer::export),
                Map.entry(LIST, this::list),
                Map.entry(LIST_PUBLIC, this::listPublic),
                Map.entry(GET, this::get),
                Map.entry(VERSIONS, this::versions),
                Map.entry(SUGGEST, this::suggest));
    }

    private ExtensionHandler changing(Function<ExtensionRequest, JsonNode> change) {
        return request -> ExtensionReply.of(knowledgeStore.change(request.project(), () -> change.apply(request)));
    }

    /** The answer has the entry, or the template of a pattern, which a key that only ships or configures must not see. */
    private ExtensionHandler showing(Function<ExtensionRequest, JsonNode> change) {
        return changing(request -> {
            request.caller().require(ProjectPermission.READ, request.project());
            return change.apply(request);
        });
    }

    private String project(ExtensionRequest request) {
        return store.catalogue().project(request.project()).id();
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag("deleted");
        Reading reading = new Reading();
        Stream<Row> rows = knowledgeStore.of(project(request)).stream()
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
        String tag = request.text("tag", "");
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
        String project = project(request);
        KnowledgeEntry entry = request.has("version") ? editor.version(request) : editor.visible(request);
        return ExtensionReply.of(entry.shownTo(project, request.caller().user()));
    }

    private ExtensionReply versions(ExtensionRequest request) {
        String project = project(request);
        // The id of the path is no filter.
        ObjectNode filters = request.arguments().deepCopy().without("id");
        return VERSION_FIELDS.answer(
                new ExtensionRequest(filters, request.headers(), request.body(), request.caller(), request.heap()),
                knowledgeStore.versions(editor.own(request)),
                entry -> entry.shownTo(project));
    }

    private ExtensionReply suggest(ExtensionRequest request) {
        return ExtensionReply.of(
                knowledge.find(request.project(), request.text("pattern_id", ""), request.text("text", ""), (int)
                        request.integer("limit", 5, 1, KnowledgeSuggester.LIMIT_MAX)));
    }
}
