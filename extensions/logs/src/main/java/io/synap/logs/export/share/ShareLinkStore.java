package io.synap.logs.export.share;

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
 * The stored links of all projects. They have a metadata store of their own, so a view that waits for the disk holds up
 * no other command. Changes are on disk when their methods return. Thread-safe.
 */
final class ShareLinkStore {
    private static final int OF_PROJECT_MAX = 1000;
    private static final int OF_SERVER_MAX = 10_000;

    /** For so long a link that has ended says why, and is listed. */
    private static final long KEPT_MILLIS = Duration.ofDays(30).toMillis();

    /** Each removal waits for the disk. */
    private static final int REMOVALS_MAX = 16;

    /** A token does not name its project, so that part of the keys is empty. */
    private static final ProjectMetadataStore.Kind<ShareLink> KIND =
            new ProjectMetadataStore.Kind<>("share", ShareLink.class);

    private final LogProjectStore store;
    private final ProjectMetadataStore stored;

    ShareLinkStore(LogProjectStore store) {
        this.store = store;
        this.stored = new ProjectMetadataStore(store.client(), ReservedNames.PREFIX + "shares");
    }

    Optional<ShareLink> find(String id) {
        return stored.find(KIND, "", id).filter(this::isKept);
    }

    Stream<ShareLink> of(String project) {
        return all(project).stream().filter(this::isKept);
    }

    private List<ShareLink> all(String project) {
        return stored.list(KIND).stream()
                .filter(link -> link.project().equals(project))
                .toList();
    }

    private boolean isKept(ShareLink link) {
        return store.nowMillis() - link.endMs() < KEPT_MILLIS;
    }

    /**
     * Also removes old links, and so more of them than are added.
     *
     * @throws SynapException LIMIT_REACHED, PROJECT_NOT_FOUND
     */
    synchronized void add(ShareLink link) {
        // Under the lock, so that the removal of the project leaves no link behind.
        var _ = store.metadata().project(link.project());
        stored.list(KIND).stream()
                .filter(old -> !isKept(old))
                .limit(REMOVALS_MAX)
                .forEach(this::remove);
        freeSlot(all(link.project()), OF_PROJECT_MAX, "a project");
        freeSlot(stored.list(KIND), OF_SERVER_MAX, "a server");
        stored.put(KIND, "", link.id(), link);
    }

    private void freeSlot(List<ShareLink> present, int max, String owner) {
        if (present.size() >= max) {
            long now = store.nowMillis();
            remove(present.stream()
                    .filter(link -> link.status(now) != ShareLink.Status.ACTIVE)
                    .min(Comparator.comparingLong(ShareLink::endMs))
                    .orElseThrow(() -> new SynapException(
                            ErrorCode.LIMIT_REACHED,
                            owner + " has at most " + max + " active share links; revoke one")));
        }
    }

    /** Empty if the link is gone. See {@link ProjectMetadataStore#replace}. */
    Optional<ShareLink> change(String id, UnaryOperator<ShareLink> change) {
        return stored.replace(KIND, "", id, change);
    }

    /** Removes the links of a project that is deleted. */
    synchronized void removeAll(String project) {
        all(project).forEach(this::remove);
    }

    private void remove(ShareLink link) {
        stored.remove(KIND, "", link.id());
    }
}
