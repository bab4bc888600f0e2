package io.synap.analysis.share;

import io.synap.analysis.store.Catalogue;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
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
final class Links {
    private static final int OF_PROJECT_MAX = 1000;
    private static final int OF_SERVER_MAX = 10_000;

    /** For so long a link that has ended says why, and is listed. */
    private static final long KEPT_MILLIS = Duration.ofDays(30).toMillis();

    /** Each removal waits for the disk. */
    private static final int REMOVALS_MAX = 16;

    /** A token does not name its project, so that part of the keys is empty. */
    private static final Catalogue.Kind<Link> KIND = new Catalogue.Kind<>("share", Link.class);

    private final LogStore store;
    private final Catalogue stored;

    Links(LogStore store) {
        this.store = store;
        this.stored = new Catalogue(store.client(), ProjectRooms.PREFIX + "shares");
    }

    Optional<Link> find(String id) {
        return stored.find(KIND, "", id).filter(this::isKept);
    }

    Stream<Link> of(String project) {
        return all(project).stream().filter(this::isKept);
    }

    private List<Link> all(String project) {
        return stored.list(KIND).stream()
                .filter(link -> link.project().equals(project))
                .toList();
    }

    private boolean isKept(Link link) {
        return store.clock().millis() - link.endMs() < KEPT_MILLIS;
    }

    /**
     * Also removes old links, and so more of them than are added.
     *
     * @throws SynapException LIMIT_REACHED, PROJECT_NOT_FOUND
     */
    synchronized void add(Link link) {
        // Under the lock, so that the removal of the project leaves no link behind.
        var _ = store.catalogue().project(link.project());
        stored.list(KIND).stream()
                .filter(old -> !isKept(old))
                .limit(REMOVALS_MAX)
                .forEach(this::remove);
        makePlace(all(link.project()), OF_PROJECT_MAX, "a project");
        makePlace(stored.list(KIND), OF_SERVER_MAX, "a server");
        stored.put(KIND, "", link.id(), link);
    }

    private void makePlace(List<Link> present, int max, String owner) {
        if (present.size() >= max) {
            long now = store.clock().millis();
            remove(present.stream()
                    .filter(link -> link.status(now) != Link.Status.ACTIVE)
                    .min(Comparator.comparingLong(Link::endMs))
                    .orElseThrow(() -> new SynapException(
                            ErrorCode.LIMIT_REACHED,
                            owner + " has at most " + max + " active share links; revoke one")));
        }
    }

    /** Empty if the link is gone. See {@link Catalogue#replace}. */
    Optional<Link> change(String id, UnaryOperator<Link> change) {
        return stored.replace(KIND, "", id, change);
    }

    /** Removes the links of a project that is deleted. */
    synchronized void removeAll(String project) {
        all(project).forEach(this::remove);
    }

    private void remove(Link link) {
        stored.remove(KIND, "", link.id());
    }
}
