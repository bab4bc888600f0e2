package io.synap.logs.analysis.knowledge;

import static io.synap.logs.descriptor.KnowledgeDescriptors.AFTER;
import static io.synap.logs.descriptor.KnowledgeDescriptors.ENTRIES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.SynapException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Exports and imports knowledge entries. Only ids and content are included, so an export changes only when an entry is
 * edited. Immutable.
 */
final class KnowledgeImportExport {
    private record Change(KnowledgeEntry before, KnowledgeEntry after) {}

    /** The entry limit of an import, and therefore of an export page. */
    private static final int ENTRIES_MAX = 1000;

    private static final int PAGE_BYTES = 1 << 20;

    private final LogProjectStore store;
    private final KnowledgeStore knowledgeStore;
    private final KnowledgeEditor editor;

    KnowledgeImportExport(LogProjectStore store, KnowledgeStore knowledgeStore, KnowledgeEditor editor) {
        this.store = store;
        this.knowledgeStore = knowledgeStore;
        this.editor = editor;
    }

    ExtensionReply export(ExtensionRequest request) {
        String after = request.text(AFTER, "");
        List<KnowledgeEntrySummary> summaries = knowledgeStore.listByProject(store.projectId(request)).stream()
                .filter(entrySummary -> !entrySummary.isDeleted && entrySummary.id.compareTo(after) > 0)
                .sorted(Comparator.comparing(entrySummary -> entrySummary.id))
                .toList();
        ObjectNode page = SnakeCaseJson.object();
        ArrayNode entries = page.putArray("entries");
        int count = 0;
        for (long bytes = 0; count < Math.min(summaries.size(), ENTRIES_MAX) && bytes < PAGE_BYTES; count++) {
            for (KnowledgeEntry entry :
                    knowledgeStore.read(summaries.get(count)).stream().toList()) {
                ObjectNode json = entries.addObject().put("id", entry.id());
                bytes += SnakeCaseJson.write(json.setAll(entry.content().json())).length;
            }
        }
        return ExtensionReply.of(count < summaries.size() ? page.put("next", summaries.get(count - 1).id) : page);
    }

    /** Validates all entries before storing any. */
    JsonNode importEntries(ExtensionRequest request) {
        JsonNode entries = request.json(ENTRIES);
        if (!entries.isArray() || entries.size() > ENTRIES_MAX) {
            throw ExtensionRequest.invalid("entries must be an array of at most " + ENTRIES_MAX + " objects");
        }
        Map<String, Change> changes = new LinkedHashMap<>();
        for (JsonNode entryJson : entries) {
            String errorPrefix = "entry " + (changes.size() + 1) + " of the import: ";
            Change change;
            try {
                change = change(request, entryJson);
            } catch (SynapException e) {
                throw new SynapException(e.code(), errorPrefix + e.getMessage());
            }
            if (changes.put(change.after().id(), change) != null) {
                throw ExtensionRequest.invalid(errorPrefix + "an earlier one has the id '"
                        + change.after().id() + "'");
            }
        }
        List<Change> effectiveChanges = changes.values().stream()
                .filter(change -> !change.after().equals(change.before()))
                .toList();
        knowledgeStore.put(effectiveChanges.stream().map(Change::after).toList());
        effectiveChanges.forEach(change -> KnowledgeEditor.audit(request, change.before(), change.after()));
        long created = effectiveChanges.stream()
                .filter(change -> change.before().version() == 0)
                .count();
        return SnakeCaseJson.object()
                .put("created", created)
                .put("updated", effectiveChanges.size() - created)
                .put("unchanged", changes.size() - effectiveChanges.size());
    }

    private Change change(ExtensionRequest request, JsonNode entryJson) {
        if (!entryJson.path("id").isTextual()) {
            throw ExtensionRequest.invalid("it must be an object with an id");
        }
        String id = KnowledgeEditor.checkId(entryJson.get("id").textValue());
        KnowledgeEntry before = knowledgeStore
                .find(request.project(), id)
                .flatMap(knowledgeStore::read)
                .orElseGet(() -> KnowledgeEntry.blank(request.project(), id, store.nowMillis()));
        return new Change(before, editor.applyContent(request, before, KnowledgeContent.EMPTY.with(entryJson)));
    }
}
