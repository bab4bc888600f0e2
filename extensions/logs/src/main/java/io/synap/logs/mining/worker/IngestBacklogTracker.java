package io.synap.logs.mining.worker;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.presence.Member;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.ReservedNames;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which projects have unprocessed input, and which of them are assigned to this worker. Thread-safe.
 *
 * <p>Input is announced on a pub/sub channel. Messages can be lost, so all projects are also polled at startup, after a
 * gap, and once a minute. Workers join one presence room, and projects are assigned by rendezvous hashing. The
 * assignment only saves work: two workers on one project never double-count, see {@link MiningCheckpointStore}.
 */
final class IngestBacklogTracker implements AutoCloseable {
    interface Listener {
        /**
         * Called when an assigned project has input. Must not block.
         *
         * @param isRegularCheck true if the periodic poll found the input, false if pub/sub announced it
         */
        void onInput(String project, boolean isRegularCheck);

        /** Called after each successful check, about once a second. */
        void onCheckCompleted();
    }

    private static final Logger LOG = LoggerFactory.getLogger(IngestBacklogTracker.class);
    private static final String WORKERS_ROOM = ReservedNames.PREFIX + "workers";
    private static final int CHECKS_PER_SCAN = 60;

    private final SynapClient client;
    private final boolean consumes;
    private final LogAnalysisCounters counters;
    private final Listener listener;
    private final String workerId = UUID.randomUUID().toString();
    private final Set<String> projectsToPoll = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("synap-logs-backlog").daemon().factory());
    private volatile List<String> workers = List.of();
    private volatile boolean mustScan;

    // Guarded by this.
    private @Nullable Listening inputSubscription;
    private @Nullable Listening presence;

    // Confined to the timer.
    private long checkCount;
    private boolean failing;

    /** @param consumes false to measure the backlog only, with no projects assigned */
    IngestBacklogTracker(SynapClient client, boolean consumes, LogAnalysisCounters counters, Listener listener) {
        this.client = client;
        this.consumes = consumes;
        this.counters = counters;
        this.listener = listener;
    }

    void start() {
        var _ = timer.scheduleWithFixedDelay(this::check, 0, 1, TimeUnit.SECONDS);
    }

    private void check() {
        try {
            subscribe();
            if (consumes) {
                workers = client.presence().list(WORKERS_ROOM).stream()
                        .map(Member::id)
                        .toList();
            }
            // A subscription starts in the background, so the second scan finds what it has missed.
            if (++checkCount <= 2 || checkCount % CHECKS_PER_SCAN == 0 || mustScan || failing) {
                mustScan = false;
                ProjectMetadataStore.projectIds(client).forEach(projectsToPoll::add);
            }
            pollBacklogs();
            listener.onCheckCompleted();
            failing = false;
        } catch (RuntimeException e) {
            // Do not warn about a shard migration, after which the extension stops.
            boolean hasMoved = e instanceof SynapClientException clientError
                    && (clientError.is(ErrorCode.SHARD_MOVING) || clientError.is(ErrorCode.MOVED));
            if (!failing && !hasMoved && !timer.isShutdown()) {
                LOG.warn("the input of log projects cannot be read; retrying every second: {}", e.getMessage());
            }
            failing = true;
        }
    }

    private synchronized void subscribe() {
        inputSubscription = ensureOpen(
                inputSubscription,
                () -> Live.forEach(
                        client.pubsub().subscribe(LogProjectRooms.INPUT_NOTIFICATION_CHANNEL), this::onMessage));
        presence = consumes ? ensureOpen(presence, () -> client.presence().join(WORKERS_ROOM, workerId)) : null;
    }

    private @Nullable Listening ensureOpen(@Nullable Listening current, Supplier<Listening> opener) {
        if (timer.isShutdown()
                || (current != null && !current.ended().toCompletableFuture().isDone())) {
            return current;
        }
        // Restart the count, so that the next two checks scan all projects.
        checkCount = 0;
        Listening opened = opener.get();
        var _ = opened.ended().whenComplete((_, reason) -> LOG.debug("the next check subscribes again", reason));
        return opened;
    }

    private void onMessage(PubSubItem<String> item) {
        if (item instanceof PubSubItem.Message<String> message
                && projectsToPoll.size() < ProjectMetadataStore.ITEMS_MAX) {
            projectsToPoll.add(message.payload());
            notifyIfAssigned(message.payload(), /* isRegularCheck= */ false);
        } else {
            mustScan = true;
        }
    }

    private void notifyIfAssigned(String project, boolean isRegularCheck) {
        long ownWeight = rendezvousWeight(workerId, project);
        if (consumes && workers.stream().allMatch(other -> rendezvousWeight(other, project) <= ownWeight)) {
            listener.onInput(project, isRegularCheck);
        }
    }

    private static long rendezvousWeight(String worker, String project) {
        long mixed = ((long) worker.hashCode() << 32 ^ project.hashCode()) * 0x9E3779B97F4A7C15L;
        return (mixed ^ mixed >>> 32) * 0x9E3779B97F4A7C15L;
    }

    private void pollBacklogs() {
        long bytes = 0;
        Instant now = Instant.now();
        Instant oldest = now;
        for (String project : List.copyOf(projectsToPoll)) {
            // Remove first, so that a notification during the calls below re-adds the project.
            projectsToPoll.remove(project);
            try {
                LogProjectRooms rooms = new LogProjectRooms(client, project);
                RoomInfo input = rooms.backlog();
                // A project also has work while it is re-mining (rebuilding its patterns from stored records).
                if (input.length() > 0 || rooms.checkpoint().remineOffset() >= 0) {
                    projectsToPoll.add(project);
                    bytes += input.bytes();
                    oldest = input.oldest().filter(oldest::isAfter).orElse(oldest);
                    notifyIfAssigned(project, /* isRegularCheck= */ true);
                }
            } catch (SynapClientException e) {
                if (!e.is(ErrorCode.ROOM_NOT_FOUND)) {
                    throw e;
                }
            }
        }
        counters.backlogBytes.set(bytes);
        counters.backlogAgeMillis.set(Duration.between(oldest, now).toMillis());
    }

    @Override
    public synchronized void close() {
        timer.shutdownNow();
        for (Listening subscription : new Listening[] {inputSubscription, presence}) {
            if (subscription != null) {
                subscription.close();
            }
        }
        counters.backlogBytes.set(0);
        counters.backlogAgeMillis.set(0);
    }
}
