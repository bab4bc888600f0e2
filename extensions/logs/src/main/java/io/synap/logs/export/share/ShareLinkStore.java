package io.synap.logs.export.share;

import io.synap.extension.command.GrantorCheck;
import io.synap.extension.storage.ReservedNames;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Stores the share links of all projects. Links use a separate metadata store, so persisting a view count does not
 * block other commands. Changes are durable when the methods return. Thread-safe.
 */
final class ShareLinkStore {
    private static final int LINKS_PER_PROJECT_MAX = 1000;
    private static final int LINKS_PER_SERVER_MAX = 10_000;

    /** The retention of an inactive link, during which it stays listed and tells visitors why it ended. */
    private static final long RETENTION_MILLIS = Duration.ofDays(30).toMillis();

    /** Limits the cleanup per added link, because each removal waits for the disk. */
    private static final int REMOVALS_MAX = 16;

    /** A token does not name its project, so that part of the keys is empty. */
    private static final ProjectMetadataStore.Kind<ShareLink> KIND =
            new ProjectMetadataStore.Kind<>("share", ShareLink.class);

    private final LogProjectStore store;
    private final GrantorCheck grantors;
    private final ProjectMetadataStore metadata;

    ShareLinkStore(LogProjectStore store, GrantorCheck grantors) {
        this.grantors = grantors;
        this.store = store;
        this.metadata = new ProjectMetadataStore(store.client(), ReservedNames.PREFIX + "shares");
    }

    Optional<ShareLink> find(String id) {
        return metadata.find(KIND, "", id).filter(this::isRetained);
    }

    Stream<ShareLink> list(String project) {
        return listStored(project).stream().filter(this::isRetained);
    }

    private List<ShareLink> listStored(String project) {
        return metadata.list(KIND).stream()
                .filter(link -> link.project().equals(project))
                .toList();
    }

    private boolean isRetained(ShareLink link) {
        return store.nowMillis() - link.endMs() < RETENTION_MILLIS;
    }

    /**
     * Adds a link and purges up to {@link #REMOVALS_MAX} links that are past their retention.
     *
     * @throws SynapException LIMIT_REACHED, PROJECT_NOT_FOUND
     */
    synchronized void add(ShareLink link) {
        // Check under the lock that the project exists, so that a concurrent deletion leaves no orphaned link.
        var _ = store.metadata().project(link.project());
        metadata.list(KIND).stream()
                .filter(old -> !isRetained(old))
                .limit(REMOVALS_MAX)
                .forEach(this::remove);
        evictInactiveIfFull(listStored(link.project()), LINKS_PER_PROJECT_MAX, "a project");
        evictInactiveIfFull(metadata.list(KIND), LINKS_PER_SERVER_MAX, "a server");
        metadata.put(KIND, "", link.id(), link);
    }

    private void evictInactiveIfFull(List<ShareLink> links, int max, String owner) {
        if (links.size() >= max) {
            long now = store.nowMillis();
            remove(links.stream()
                    .filter(link -> link.status(now, grantors) != ShareLink.Status.ACTIVE)
                    .min(Comparator.comparingLong(ShareLink::endMs))
                    .orElseThrow(() -> new SynapException(
                            ErrorCode.LIMIT_REACHED,
                            owner + " has at most " + max + " active share links; revoke one")));
        }
    }

    /** Updates a link, or returns empty if it no longer exists. See {@link ProjectMetadataStore#replace}. */
    Optional<ShareLink> update(String id, UnaryOperator<ShareLink> change) {
        return metadata.replace(KIND, "", id, change);
    }

    /** Removes the links of a project that is deleted. */
    synchronized void removeAll(String project) {
        listStored(project).forEach(this::remove);
    }

    private void remove(ShareLink link) {
        metadata.remove(KIND, "", link.id());
    }
}
