package io.synap.logs.analysis.knowledge;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * One version of an entry, as it is stored. Immutable.
 *
 * @param publicId its id for other projects, which says nothing about its own
 * @param version from 1; 0 before it is stored
 * @param updatedBy the user of this version; empty without accounts
 * @param deletedMs 0 if it is not deleted
 * @param votes whether it has helped, by user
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
    /** No other id starts with it. */
    static final String PUBLIC_PREFIX = "public-";

    static KnowledgeEntry blank(String project, String id, long now) {
        return new KnowledgeEntry(
                project, id, PUBLIC_PREFIX + randomId(), 0, KnowledgeContent.EMPTY, now, now, "", 0, Map.of());
    }

    static String randomId() {
        return Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    }

    /** It is not deleted, and has a further version if the content differs. */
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

    /** With the vote of this user, if there is one. */
    ObjectNode toJsonFor(String viewingProject, String user) {
        Boolean vote = votes.get(user);
        return vote == null ? toJsonFor(viewingProject) : toJsonFor(viewingProject).put("own_vote", vote);
    }

    /** As the readers of a project see it. Those of another project learn nothing of its own. */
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
