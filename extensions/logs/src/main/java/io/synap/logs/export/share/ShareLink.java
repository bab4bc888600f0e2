package io.synap.logs.export.share;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.Grantor;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.command.PermissionDomain;
import org.jspecify.annotations.Nullable;

/**
 * A share link as it is stored. Immutable.
 *
 * @param room the room that the analysis has read; empty if none, and null in a link of version 1.2 or earlier
 * @param passwordHash empty if it needs no password
 * @param grantor null in a link of version 1.2 or earlier
 * @param maxViews 0 for no limit
 * @param viewedMs the time of the last view; 0 for none
 * @param revokedMs 0 if it is not revoked
 */
record ShareLink(
        String id,
        String project,
        String analysisId,
        @Nullable String room,
        String name,
        String tokenHash,
        String passwordHash,
        boolean redacted,
        String createdBy,
        @Nullable Grantor grantor,
        long createdMs,
        long expiresMs,
        long maxViews,
        long views,
        long viewedMs,
        long revokedMs) {
    enum Status implements LowerCaseEnum {
        ACTIVE,
        SUSPENDED,
        EXPIRED,
        USED_UP,
        REVOKED
    }

    Status status(long now, GrantorCheck grantors) {
        if (revokedMs != 0) {
            return Status.REVOKED;
        }
        if (isUsedUp()) {
            return Status.USED_UP;
        }
        if (now >= expiresMs) {
            return Status.EXPIRED;
        }
        boolean hasAccess = grantors.mayRead(creator(), PermissionDomain.LOGS, project)
                && (room == null || room.isEmpty() || grantors.mayRead(creator(), PermissionDomain.STREAM, room));
        return hasAccess ? Status.ACTIVE : Status.SUSPENDED;
    }

    /** The client whose access the link lends. */
    Grantor creator() {
        if (grantor != null) {
            return grantor;
        }
        return createdBy.isEmpty() ? Grantor.GUEST : Grantor.ofAccount(createdBy, createdMs);
    }

    private boolean isUsedUp() {
        return maxViews != 0 && views >= maxViews;
    }

    /** The time at which the link became inactive, or its expiry time if it is still active. */
    long endMs() {
        return Math.min(expiresMs, isUsedUp() ? viewedMs : revokedMs == 0 ? expiresMs : revokedMs);
    }

    boolean hasPassword() {
        return !passwordHash.isEmpty();
    }

    ShareLink withView(long now) {
        return withState(views + 1, now, revokedMs);
    }

    ShareLink revoked(long now) {
        return withState(views, viewedMs, revokedMs == 0 ? now : revokedMs);
    }

    private ShareLink withState(long newViews, long newViewedMs, long newRevokedMs) {
        return new ShareLink(
                id,
                project,
                analysisId,
                room,
                name,
                tokenHash,
                passwordHash,
                redacted,
                createdBy,
                grantor,
                createdMs,
                expiresMs,
                maxViews,
                newViews,
                newViewedMs,
                newRevokedMs);
    }

    /** Returns the link's API representation for project members, without the token and password hashes. */
    ObjectNode toJson(long now, GrantorCheck grantors) {
        return SnakeCaseJson.object()
                .put("id", id)
                .put("project", project)
                .put("analysis_id", analysisId)
                .put("name", name)
                .put("status", status(now, grantors).text())
                .put("has_password", hasPassword())
                .put("redact", redacted)
                .put("views", views)
                .put("max_views", maxViews == 0 ? null : maxViews)
                .put("created_by", createdBy)
                .put("created_ms", createdMs)
                .put("expires_ms", expiresMs)
                .put("viewed_ms", viewedMs == 0 ? null : viewedMs)
                .put("revoked_ms", revokedMs == 0 ? null : revokedMs);
    }
}
