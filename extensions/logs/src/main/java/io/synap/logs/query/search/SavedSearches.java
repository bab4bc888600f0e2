package io.synap.logs.query.search;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Searches that a project keeps under a name. They are items of the metadata store. Thread-safe. */
public final class SavedSearches {
    /** @param query arguments of a search. Nobody changes it */
    record Saved(
            String project,
            String id,
            String name,
            String description,
            ObjectNode query,
            long createdMs,
            long updatedMs) {}

    private static final MetadataStore.Kind<Saved> KIND = new MetadataStore.Kind<>("search", Saved.class);

    private static final int SEARCHES_MAX = 1000;
    private static final int QUERY_BYTES_MAX = 4096;
    private static final int NAME_CHARS_MAX = 200;
    private static final int DESCRIPTION_CHARS_MAX = 1000;

    /** What a query can have beside the filters. */
    private static final Set<String> KEPT =
            Set.of("q", "mode", "patterns", "last_ms", "from", "to", "search", "order", "limit");

    private static final ListQuerySchema<Saved> FIELDS = ListQuerySchema.of("id", Saved::id)
            .text("name", Saved::name)
            .text("description", Saved::description)
            .time("created_ms", Saved::createdMs)
            .time("updated_ms", Saved::updatedMs)
            .searching("id", "name", "description");

    private static final String ALL = LogCommand.PROJECT + "/saved-searches";
    private static final String ONE = ALL + "/{id}";
    private static final String SHOWN =
            "project:string id:string name:string description:string query:object created_ms:integer"
                    + " updated_ms:integer";

    private static final LogCommand CREATE = LogCommand.of(
                    "logs.create_search", ProjectPermission.CONFIGURE, "Saves a search.")
            .at("POST", ALL)
            .takes("project:string id:string name?:string description?:string query:object")
            .answers(SHOWN)
            .status(201);
    private static final LogCommand LIST = FIELDS.declare(
            LogCommand.of("logs.list_searches", ProjectPermission.READ, "Lists the saved searches of a project.")
                    .at("GET", ALL)
                    .takes("project:string"));
    private static final LogCommand GET = LogCommand.of(
                    "logs.get_search", ProjectPermission.READ, "Shows a saved search.")
            .at("GET", ONE)
            .takes("project:string id:string")
            .answers(SHOWN);
    private static final LogCommand UPDATE = LogCommand.of(
                    "logs.update_search", ProjectPermission.CONFIGURE, "Changes a saved search.")
            .at("PUT", ONE)
            .takes("project:string id:string name?:string description?:string query?:object")
            .answers(SHOWN);
    private static final LogCommand DELETE = LogCommand.of(
                    "logs.delete_search", ProjectPermission.CONFIGURE, "Deletes a saved search.")
            .at("DELETE", ONE)
            .takes("project:string id:string")
            .answers("id:string deleted:boolean");
    private static final LogCommand RUN = LogCommand.of(
                    "logs.run_search", ProjectPermission.READ, "Runs a saved search.")
            .at("GET", ONE + "/run")
            .takes("project:string id:string from?:any to?:any last_ms?:integer count?:boolean order?:string"
                    + " limit?:integer offset?:integer cursor?:string")
            .answers(SearchCommands.SEARCH.answers());

    public static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, GET, UPDATE, DELETE, RUN);

    private final LogProjectStore store;
    private final MetadataStore catalogue;
    private final SearchCommands searches;

    public SavedSearches(LogProjectStore store, SearchCommands searches) {
        this.store = store;
        this.catalogue = store.catalogue();
        this.searches = searches;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                CREATE, this::create,
                LIST, this::list,
                GET, request -> ExtensionReply.of(find(request)),
                UPDATE, this::update,
                DELETE, this::delete,
                RUN, this::run);
    }

    private ExtensionReply create(ExtensionRequest request) {
        String id = LogProjectStore.checkId("saved search", request.text("id"));
        ObjectNode query = checkedQuery(request);
        return catalogue.exclusively(() -> {
            String project = catalogue.project(request.project()).id();
            if (catalogue.find(KIND, project, id).isPresent()) {
                throw new SynapException(ErrorCode.SEARCH_EXISTS, "a saved search has the id '" + id + "'");
            }
            if (catalogue.list(KIND, project).size() >= SEARCHES_MAX) {
                throw new SynapException(
                        ErrorCode.LIMIT_REACHED, "a project has at most " + SEARCHES_MAX + " saved searches");
            }
            return save(
                    request, new Saved(project, id, id, "", query, store.clock().millis(), 0), query);
        });
    }

    private ExtensionReply update(ExtensionRequest request) {
        ObjectNode query = request.has("query") ? checkedQuery(request) : null;
        return catalogue.exclusively(() -> {
            Saved before = find(request);
            return save(request, before, query == null ? before.query() : query);
        });
    }

    private ExtensionReply save(ExtensionRequest request, Saved before, ObjectNode query) {
        Saved saved = new Saved(
                before.project(),
                before.id(),
                text(request, "name", before.name(), NAME_CHARS_MAX),
                text(request, "description", before.description(), DESCRIPTION_CHARS_MAX),
                query,
                before.createdMs(),
                store.clock().millis());
        catalogue.put(KIND, saved.project(), saved.id(), saved);
        return ExtensionReply.of(saved);
    }

    private static String text(ExtensionRequest request, String name, String otherwise, int charsMax) {
        String text = request.text(name, otherwise);
        if (text.length() > charsMax) {
            throw ExtensionRequest.invalid(name + " has at most " + charsMax + " characters");
        }
        return text;
    }

    /** Refuses what a search would refuse. */
    private ObjectNode checkedQuery(ExtensionRequest request) {
        if (!(request.arguments().get("query") instanceof ObjectNode query)
                || SnakeCaseJson.write(query).length > QUERY_BYTES_MAX) {
            throw ExtensionRequest.invalid(
                    "query must be an object with the arguments of a search, of at most " + QUERY_BYTES_MAX + " bytes");
        }
        query.fieldNames().forEachRemaining(name -> {
            if (name.equals("project")
                    || !(KEPT.contains(name) || name.contains("__") || LogRecordQuery.FIELDS.has(name))) {
                throw ExtensionRequest.invalid("a saved search cannot have the argument '" + name + "'");
            }
        });
        ExtensionRequest search = with(request, query.deepCopy().put("project", request.project()));
        var _ = new SearchResultPage(search);
        var _ = LogSearchQuery.of(store, search, (_, _) -> SemanticPatternSearch.Result.NONE);
        return query.deepCopy();
    }

    private static ExtensionRequest with(ExtensionRequest request, ObjectNode arguments) {
        return new ExtensionRequest(arguments, request.headers(), request.body(), request.caller(), request.heap());
    }

    private Saved find(ExtensionRequest request) {
        String id = LogProjectStore.checkId("saved search", request.text("id"));
        return catalogue
                .find(KIND, catalogue.project(request.project()).id(), id)
                .orElseThrow(() ->
                        new SynapException(ErrorCode.SEARCH_NOT_FOUND, "no saved search has the id '" + id + "'"));
    }

    private ExtensionReply list(ExtensionRequest request) {
        return FIELDS.answer(
                request,
                catalogue.list(KIND, catalogue.project(request.project()).id()).stream(),
                saved -> saved);
    }

    private ExtensionReply delete(ExtensionRequest request) {
        Saved saved = find(request);
        catalogue.remove(KIND, saved.project(), saved.id());
        return ExtensionReply.of(
                SnakeCaseJson.MAPPER.createObjectNode().put("id", saved.id()).put("deleted", true));
    }

    /** A range in the request replaces the saved one. */
    private ExtensionReply run(ExtensionRequest request) {
        ObjectNode arguments = find(request).query().deepCopy();
        if (request.has("from") || request.has("to") || request.has("last_ms")) {
            arguments.remove(List.of("from", "to", "last_ms"));
        }
        arguments.setAll(request.arguments().deepCopy().<ObjectNode>without("id"));
        return searches.search(with(request, arguments));
    }
}
