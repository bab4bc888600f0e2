package io.synap.logs.analysis.knowledge;

import static io.synap.logs.descriptor.KnowledgeDescriptors.AFTER;
import static io.synap.logs.descriptor.KnowledgeDescriptors.ENTRIES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.SynapException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Exports and imports entries: their ids and their content, so that the text changes only when an entry does. Immutable. */
final class KnowledgeImportExport {
    private record Change(KnowledgeEntry before, KnowledgeEntry after) {}

    /** Of an import, and so of a page of an export. */
    private static final int ENTRIES_MAX = 1000;

    private static final int PAGE_BYTES = 1 << 20;
    private static final ObjectNode FIELDS = KnowledgeContent.EMPTY.json().put("id", "");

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
        List<KnowledgeEntrySummary> cards = knowledgeStore.of(store.projectId(request)).stream()
                .filter(entrySummary -> !entrySummary.isDeleted && entrySummary.id.compareTo(after) > 0)
                .sorted(Comparator.comparing(entrySummary -> entrySummary.id))
                .toList();
        ObjectNode page = SnakeCaseJson.object();
        ArrayNode entries = page.putArray("entries");
        int count = 0;
        for (long bytes = 0; count < Math.min(cards.size(), ENTRIES_MAX) && bytes < PAGE_BYTES; count++) {
            for (KnowledgeEntry entry :
                    knowledgeStore.read(cards.get(count)).stream().toList()) {
                ObjectNode json = entries.addObject().put("id", entry.id());
                bytes += SnakeCaseJson.write(json.setAll(entry.content().json())).length;
            }
        }
        return ExtensionReply.of(count < cards.size() ? page.put("next", cards.get(count - 1).id) : page);
    }

    /** It checks all entries before it stores any. */
    JsonNode load(ExtensionRequest request) {
        JsonNode entries = request.json(ENTRIES);
        if (!entries.isArray() || entries.size() > ENTRIES_MAX) {
            throw ExtensionRequest.invalid("entries must be an array of at most " + ENTRIES_MAX + " objects");
        }
        Map<String, Change> changes = new LinkedHashMap<>();
        for (JsonNode given : entries) {
            String place = "entry " + (changes.size() + 1) + " of the import: ";
            Change change;
            try {
                change = change(request, given);
            } catch (SynapException refused) {
                throw new SynapException(refused.code(), place + refused.getMessage());
            }
            if (changes.put(change.after().id(), change) != null) {
                throw ExtensionRequest.invalid(
                        place + "an earlier one has the id '" + change.after().id() + "'");
            }
        }
        List<Change> made = changes.values().stream()
                .filter(change -> !change.after().equals(change.before()))
                .toList();
        knowledgeStore.put(made.stream().map(Change::after).toList());
        made.forEach(change -> KnowledgeEditor.audit(request, change.before(), change.after()));
        long created =
                made.stream().filter(change -> change.before().version() == 0).count();
        return SnakeCaseJson.object()
                .put("created", created)
                .put("updated", made.size() - created)
                .put("unchanged", changes.size() - made.size());
    }

    private Change change(ExtensionRequest request, JsonNode given) {
        if (!given.path("id").isTextual()) {
            throw ExtensionRequest.invalid("it must be an object with an id");
        }
        given.fieldNames().forEachRemaining(name -> {
            if (!FIELDS.has(name)) {
                throw ExtensionRequest.invalid("unknown field '" + TextTruncation.cut(name, 64) + "'");
            }
        });
        String id = KnowledgeEditor.checkId(given.get("id").textValue());
        KnowledgeEntry before = knowledgeStore
                .find(request.project(), id)
                .flatMap(knowledgeStore::read)
                .orElseGet(() -> KnowledgeEntry.blank(request.project(), id, store.nowMillis()));
        return new Change(before, editor.changed(request, before, KnowledgeContent.EMPTY.with(given)));
    }
}
