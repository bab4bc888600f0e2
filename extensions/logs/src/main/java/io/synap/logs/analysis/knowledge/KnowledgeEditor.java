package io.synap.logs.analysis.knowledge;

import static io.synap.logs.descriptor.KnowledgeDescriptors.EXPECTED_VERSION;
import static io.synap.logs.descriptor.KnowledgeDescriptors.HELPFUL;
import static io.synap.logs.descriptor.KnowledgeDescriptors.ID;
import static io.synap.logs.descriptor.KnowledgeDescriptors.PATTERN_IDS;
import static io.synap.logs.descriptor.KnowledgeDescriptors.TEMPLATE;
import static io.synap.logs.descriptor.KnowledgeDescriptors.VERSION;
import static io.synap.logs.descriptor.LogCommandFields.HARD;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Creates, updates, deletes and restores knowledge base entries, and records votes. Methods that write must run inside
 * {@link KnowledgeStore#withWriteLock}, which holds the write lock. Immutable.
 */
final class KnowledgeEditor {
    private static final int VOTES_MAX = 1000;

    private final LogProjectStore store;
    private final KnowledgeStore knowledgeStore;

    KnowledgeEditor(LogProjectStore store, KnowledgeStore knowledgeStore) {
        this.store = store;
        this.knowledgeStore = knowledgeStore;
    }

    static String checkId(String id) {
        if (ResourceIds.checkId("knowledge entry", id).startsWith(KnowledgeEntry.PUBLIC_PREFIX)) {
            throw ExtensionRequest.invalid("the id of an entry must not start with " + KnowledgeEntry.PUBLIC_PREFIX);
        }
        return id;
    }

    private static SynapException notFound(ExtensionRequest request) {
        return new SynapException(
                ErrorCode.KNOWLEDGE_NOT_FOUND,
                "the project has no entry with the id '" + TextTruncation.truncate(request.text(ID), 64) + "'");
    }

    /** Returns the project's own entry, even if it is soft-deleted. */
    KnowledgeEntrySummary getOwnEntry(ExtensionRequest request) {
        return knowledgeStore.find(request.project(), request.text(ID)).orElseThrow(() -> notFound(request));
    }

    /** Returns a non-deleted entry that belongs to the project or is public. */
    KnowledgeEntry getVisibleEntry(ExtensionRequest request) {
        String id = request.text(ID);
        return (id.startsWith(KnowledgeEntry.PUBLIC_PREFIX)
                        ? knowledgeStore.findPublic(id)
                        : knowledgeStore.find(request.project(), id))
                .filter(entrySummary -> !entrySummary.isDeleted)
                .flatMap(knowledgeStore::read)
                .orElseThrow(() -> notFound(request));
    }

    /** Returns the requested version. Only the owning project can read an entry's history. */
    KnowledgeEntry version(ExtensionRequest request) {
        long version = request.integer(VERSION, 0);
        return knowledgeStore
                .versions(getOwnEntry(request))
                .filter(entry -> entry.version() == version)
                .findFirst()
                .orElseThrow(() -> new SynapException(
                        ErrorCode.KNOWLEDGE_NOT_FOUND,
                        "the entry has no version " + version + "; it keeps its latest "
                                + KnowledgeStore.VERSIONS_MAX));
    }

    private KnowledgeEntry getForUpdate(ExtensionRequest request, boolean includeDeleted) {
        KnowledgeEntry entry = knowledgeStore
                .read(getOwnEntry(request))
                .filter(stored -> includeDeleted || stored.deletedMs() == 0)
                .orElseThrow(() -> notFound(request));
        if (request.integer(EXPECTED_VERSION, entry.version()) != entry.version()) {
            throw new SynapException(
                    ErrorCode.VERSION_MISMATCH,
                    "the entry has version " + entry.version() + "; read it again before you change it");
        }
        return entry;
    }

    JsonNode create(ExtensionRequest request) {
        String id = checkId(request.text(ID, "k" + KnowledgeEntry.randomId()));
        knowledgeStore.find(request.project(), id).ifPresent(existing -> {
            throw new SynapException(
                    ErrorCode.KNOWLEDGE_EXISTS,
                    existing.isDeleted
                            ? "a deleted entry has the id '" + id + "'; restore it, or delete it with hard=true"
                            : "an entry has the id '" + id + "' already");
        });
        return edit(request, KnowledgeEntry.blank(request.project(), id, store.nowMillis()));
    }

    JsonNode update(ExtensionRequest request) {
        return edit(request, getForUpdate(request, /* includeDeleted= */ false));
    }

    /**
     * Applies the request. An entry with only pattern ids copies the first pattern's template, so that it also matches
     * in other projects and after eviction.
     */
    private JsonNode edit(ExtensionRequest request, KnowledgeEntry before) {
        KnowledgeContent content = before.content().with(request.arguments());
        if (!content.patternIds().isEmpty()
                && request.has(PATTERN_IDS)
                && (content.template() + content.example()).isBlank()
                && !request.has(TEMPLATE)) {
            String template = new StoredPatternReader(store.rooms(before.project()))
                    .getWithExample(content.patternIds().getFirst())
                    .summary()
                    .template();
            content = content.with(SnakeCaseJson.object()
                    .put("template", TextTruncation.truncate(template, KnowledgeContent.MESSAGE_CHARS_MAX)));
        }
        return save(request, before, content);
    }

    /** Restores a deleted entry or an earlier version, keeping the current visibility. */
    JsonNode restore(ExtensionRequest request) {
        KnowledgeEntry before = getForUpdate(request, /* includeDeleted= */ true);
        ObjectNode former =
                (request.has(VERSION) ? version(request) : before).content().json();
        return save(request, before, before.content().with(former.without("visibility")));
    }

    private JsonNode save(ExtensionRequest request, KnowledgeEntry before, KnowledgeContent content) {
        KnowledgeEntry after = applyContent(request, before, content);
        if (!after.equals(before)) {
            knowledgeStore.put(List.of(after));
            audit(request, before, after);
        }
        return after.toJsonFor(request.project());
    }

    /**
     * @throws SynapException NO_PERMISSION if the change publishes content and the caller is not a project
     *     administrator
     */
    KnowledgeEntry applyContent(ExtensionRequest request, KnowledgeEntry before, KnowledgeContent content) {
        KnowledgeEntry after = before.withContent(content, request.caller().user(), store.nowMillis());
        if (content.published() && !after.equals(before)) {
            request.caller().require(Permission.ADMIN, before.project());
        }
        return after;
    }

    static void audit(ExtensionRequest request, KnowledgeEntry before, KnowledgeEntry after) {
        boolean isPublished = after.content().published() && after.deletedMs() == 0;
        if (isPublished || (before.content().published() && before.deletedMs() == 0)) {
            request.caller()
                    .audit(
                            isPublished ? "knowledge.published" : "knowledge.withdrawn",
                            Map.of("project", after.project(), "id", after.id(), "public_id", after.publicId()));
        }
    }

    JsonNode delete(ExtensionRequest request) {
        boolean hard = request.flag(HARD);
        KnowledgeEntry before = getForUpdate(request, hard);
        // A deletion time of 0 would mean not deleted.
        KnowledgeEntry after = before.deletedAt(Math.max(1, store.nowMillis()));
        if (hard) {
            knowledgeStore.remove(getOwnEntry(request));
        } else {
            knowledgeStore.put(List.of(after));
        }
        audit(request, before, after);
        return SnakeCaseJson.object()
                .put("id", before.id())
                .put("deleted", true)
                .put("removed", hard);
    }

    JsonNode vote(ExtensionRequest request) {
        if (!request.has(HELPFUL)) {
            throw ExtensionRequest.invalid("helpful is missing");
        }
        return setOrRemoveVote(request, Optional.of(request.flag(HELPFUL)));
    }

    JsonNode undoVote(ExtensionRequest request) {
        return setOrRemoveVote(request, Optional.empty());
    }

    private JsonNode setOrRemoveVote(ExtensionRequest request, Optional<Boolean> helpful) {
        KnowledgeEntry before = getVisibleEntry(request);
        Map<String, Boolean> votes = new HashMap<>(before.votes());
        votes.compute(request.caller().user(), (_, _) -> helpful.orElse(null));
        if (votes.size() > VOTES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "an entry keeps the votes of " + VOTES_MAX + " users");
        }
        KnowledgeEntry after = before.withVotes(votes);
        if (!after.equals(before)) {
            knowledgeStore.put(List.of(after));
        }
        return after.toJsonFor(request.project(), request.caller().user());
    }
}
