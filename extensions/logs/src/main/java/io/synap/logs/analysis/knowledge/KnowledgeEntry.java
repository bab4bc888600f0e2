package io.synap.logs.analysis.knowledge;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * One stored version of a knowledge entry. Immutable.
 *
 * @param publicId an opaque id for other projects
 * @param version starts at 1; 0 before the entry is stored
 * @param updatedBy the author of this version; empty without user accounts
 * @param deletedMs the soft-deletion time, or 0
 * @param votes each user's vote; true means helpful
 */
record KnowledgeEntry(
        String project,
        String id,
        String publicId,
        long version,
        KnowledgeContent content,
        long createdMs,
        long updatedMs,
        String updatedBy,
        long deletedMs,
        Map<String, Boolean> votes) {
    /** The prefix reserved for public ids. */
    static final String PUBLIC_PREFIX = "public-";

    static KnowledgeEntry blank(String project, String id, long now) {
        return new KnowledgeEntry(
                project, id, PUBLIC_PREFIX + randomId(), 0, KnowledgeContent.EMPTY, now, now, "", 0, Map.of());
    }

    static String randomId() {
        return Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    }

    /** Returns an undeleted copy with this content. The version is incremented if the content differs. */
    KnowledgeEntry withContent(KnowledgeContent newContent, String user, long now) {
        return newContent.equals(content)
                ? deletedAt(0)
                : new KnowledgeEntry(project, id, publicId, version + 1, newContent, createdMs, now, user, 0, votes);
    }

    KnowledgeEntry deletedAt(long millis) {
        return new KnowledgeEntry(
                project, id, publicId, version, content, createdMs, updatedMs, updatedBy, millis, votes);
    }

    KnowledgeEntry withVotes(Map<String, Boolean> newVotes) {
        return new KnowledgeEntry(
                project, id, publicId, version, content, createdMs, updatedMs, updatedBy, deletedMs, newVotes);
    }

    long countVotes(boolean helpful) {
        return votes.values().stream().filter(vote -> vote == helpful).count();
    }

    /** Returns the entry as JSON, including this user's vote if there is one. */
    ObjectNode toJsonFor(String viewingProject, String user) {
        Boolean vote = votes.get(user);
        return vote == null
                ? toJsonFor(viewingProject)
                : toJsonFor(viewingProject).put("own_vote", vote);
    }

    /** Returns the entry as JSON. For other projects, omits all fields that identify the owning project. */
    ObjectNode toJsonFor(String viewingProject) {
        boolean isOwn = viewingProject.equals(project);
        ObjectNode json = SnakeCaseJson.object().put("id", isOwn ? id : publicId);
        json.setAll(content.json());
        json.put("helpful_votes", countVotes(true))
                .put("unhelpful_votes", countVotes(false))
                .put("updated_ms", updatedMs);
        if (!isOwn) {
            return json.remove(List.of("pattern_ids"));
        }
        json.put("project", project)
                .put("public_id", publicId)
                .put("version", version)
                .put("updated_by", updatedBy)
                .put("created_ms", createdMs);
        return deletedMs == 0 ? json : json.put("deleted_ms", deletedMs);
    }
}
