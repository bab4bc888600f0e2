package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.QueueStats;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Durability;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores job types, schedules and runs in a compacted room, and caches them on the heap.
 *
 * <p>Each item is one event with the key {@code KIND/ID}. Callers access the cache, {@link Contents}, through
 * {@link #callLocked} or {@link #runLocked}. Both take the store's lock and first catch up with the room. Job results
 * are not cached, but read on demand.
 *
 * <p>There are three ways to write an item. {@code commit} stores items, and publishes and acknowledges queue messages,
 * in one transaction, and waits for the disk. {@code putDurably} stores items without a transaction, and waits for the
 * disk. {@code putHistory} stores run history without a transaction, and does not wait for the disk.
 *
 * <p>All three are fenced: the server refuses the write if another leader has written since the cache was refreshed. A
 * transaction watches the room's next offset; the other writes use explicit stream ids.
 *
 * <p>Thread-safe. The methods block on server calls, so they must not run on an event loop.
 */
final class JobStore {
    static final String ROOM = JobStorageNames.ROOM;

    /** The maximum number of removal requests in flight. */
    private static final int REMOVALS_IN_FLIGHT_MAX = 100;

    /** A stored item, with the key {@code KIND/ID}. */
    interface Item {
        String id();
    }

    /** The result of the run with this id. It is not kept on the heap. */
    record Result(String id, JsonNode value) implements Item {}

    /**
     * The counters of a job type's queue that the run history already reflects.
     *
     * @param reported the number of later deliveries that the history knows from worker reports
     * @param exact whether the counters stayed unchanged while the messages were read
     */
    record QueueCheckpoint(String id, QueueStats.Counts counts, long inFlight, long reported, boolean exact)
            implements Item {
        /** Adds deliveries, acknowledgements and removals that the history has recorded outside a scan of the queue. */
        QueueCheckpoint plus(long deliveries, long acked, long removed) {
            QueueStats.Counts sum = new QueueStats.Counts(
                    counts.published(),
                    counts.deduplicated(),
                    counts.delivered(),
                    counts.acked() + acked,
                    counts.nacked(),
                    counts.rejected(),
                    counts.leasesExpired(),
                    counts.expired(),
                    counts.deadLettered(),
                    counts.redriven(),
                    counts.deadLettersDropped(),
                    counts.removed() + removed,
                    counts.purged());
            return new QueueCheckpoint(id, sum, inFlight, reported + deliveries, exact);
        }
    }

    /** Observes the cache. It is called under the store's lock. */
    interface RunListener {
        /** @param result reads the run's result */
        void onStored(JobRun run, Supplier<Optional<JsonNode>> result);

        void onRemoved(JobRun run);
    }

    /**
     * The categories of a job type's runs: unfinished, dead-lettered, and otherwise finished. Each category has its own
     * size limit.
     */
    enum Group {
        OPEN,
        DEAD,
        ENDED
    }

    private static final Map<Class<? extends Item>, String> KINDS = Map.of(
            JobType.class,
            "type",
            JobSchedule.class,
            "schedule",
            JobRun.class,
            "run",
            Result.class,
            "result",
            QueueCheckpoint.class,
            "seen");

    /** A cached item with the position of its event. The item is null for a job result or an unknown kind. */
    private record CachedItem(
            long offset, String streamId, @Nullable Item item) {}

    private record MessageKey(String type, long messageId) {
        static MessageKey of(JobRun run) {
            return new MessageKey(run.type(), run.state().messageId());
        }
    }

    private final SynapClient durableClient;
    private final CompactedTable table;
    private final RunListener listener;
    private final Contents contents = new Contents();

    /** Fair, so that consecutive batches of requests do not starve the other threads. */
    private final Lock lock = new ReentrantLock(/* fair= */ true);

    JobStore(SynapClient client, RunListener listener) {
        durableClient = client.durable(Durability.DISK);
        table = new CompactedTable(client, ROOM);
        this.listener = listener;
    }

    /** Refreshes the cache and applies {@code action} to it, under the store's lock. */
    <T> T callLocked(Function<Contents, T> action) {
        return callWithoutRefresh(cached -> {
            cached.refresh();
            return action.apply(cached);
        });
    }

    /** Like {@link #callLocked}, but calls no server. Use it only to decide whether work is due. */
    <T> T callWithoutRefresh(Function<Contents, T> action) {
        lock.lock();
        try {
            return action.apply(contents);
        } finally {
            lock.unlock();
        }
    }

    void runLocked(Consumer<Contents> action) {
        var _ = callLocked(current -> {
            action.accept(current);
            return current;
        });
    }

    private static String key(Class<?> kind, String id) {
        return KINDS.get(kind) + "/" + id;
    }

    private static NewEvent<byte[]> row(Item item) {
        return CompactedTable.row(key(item.getClass(), item.id()), item)
                .type(Objects.requireNonNull(KINDS.get(item.getClass())));
    }

    /** The heap cache of the room. Guarded by the job store's lock. */
    final class Contents {
        private final Map<String, CachedItem> items = new HashMap<>();
        /** The items other than runs and results, in the order of their keys. */
        private final NavigableMap<String, Item> definitions = new TreeMap<>();
        /** The runs by type and group, ordered by their last change. */
        private final Map<String, Map<String, JobRun>> runsByTypeAndGroup = new HashMap<>();

        private final Map<MessageKey, JobRun> openRunsByMessage = new HashMap<>();
        /** The ids of the runs whose cached state is ahead of the stored one. */
        private final Set<String> unstoredRuns = new HashSet<>();

        /** The epoch of the room, which changes when the room is recreated, or 0 if the room does not exist. */
        private long epoch;

        private long nextOffset;
        private String lastStreamId = "0-0";

        boolean isEmpty() {
            return items.isEmpty();
        }

        <T extends Item> Optional<T> find(Class<T> kind, String id) {
            return Optional.ofNullable(items.get(key(kind, id)))
                    .map(CachedItem::item)
                    .map(kind::cast);
        }

        /** Lists the types or the schedules, ordered by id. */
        <T extends Item> List<T> list(Class<T> kind) {
            return definitions.subMap(key(kind, ""), key(kind, "\uffff")).values().stream()
                    .map(kind::cast)
                    .toList();
        }

        List<JobRun> allRuns() {
            return runsByTypeAndGroup.values().stream()
                    .flatMap(runs -> runs.values().stream())
                    .toList();
        }

        /** Returns a view, not a copy, of the type's runs in this group. */
        Collection<JobRun> runs(String type, Group group) {
            return runsByTypeAndGroup.getOrDefault(type + "/" + group, Map.of()).values();
        }

        Optional<JsonNode> readResult(String run) {
            return Optional.ofNullable(items.get(key(Result.class, run)))
                    .map(stored -> SnakeCaseJson.readExactly(
                                    table.get(stored.offset()).value(), Result.class)
                            .value());
        }

        /** Finds the open run of a message. It is absent until the history knows the message's id. */
        Optional<JobRun> findOpenRun(String type, long messageId) {
            return Optional.ofNullable(openRunsByMessage.get(new MessageKey(type, messageId)));
        }

        /** Whether the room has exactly this state of the run. */
        boolean isStored(JobRun run) {
            return !unstoredRuns.contains(run.id())
                    && find(JobRun.class, run.id()).equals(Optional.of(run));
        }

        /**
         * Executes a transaction, and waits until it is on disk.
         *
         * @return the message ids of each {@link JobTransaction#publish}. Empty if nothing was executed, because another
         *     leader has written, a receipt is invalid or a queue was deleted; the cache is then refreshed
         * @throws JobTransaction.PublishRefusedException if a queue has refused messages
         */
        Optional<List<List<Long>>> tryCommit(JobTransaction transaction) {
            createRoomIfAbsent();
            List<Item> changed = transaction.items();
            List<String> streamIds = nextStreamIds(changed.size());
            List<Arguments> events = new ArrayList<>();
            for (int i = 0; i < changed.size(); i++) {
                Item item = changed.get(i);
                events.add(Arguments.none()
                        .text("event", Objects.requireNonNull(KINDS.get(item.getClass())))
                        .text("key", key(item.getClass(), item.id()))
                        .text("stream_id", streamIds.get(i))
                        .text("data", new String(SnakeCaseJson.write(item), UTF_8)));
            }
            List<String> removedKeys = keysOf(transaction.removedRuns());
            Arguments request = transaction.toArguments(
                    events,
                    removedKeys.stream().map(key -> cached(key).streamId()).toList(),
                    nextOffset);
            Optional<JobTransaction.Outcome> outcome;
            try {
                outcome = transaction.outcomeOf(Caller.await(durableClient.command("transaction.run", request)));
            } catch (SynapClientException e) {
                throw transaction.stepErrorOf(StorageErrorMapper.of(e)).orElseThrow(() -> e);
            }
            if (outcome.isEmpty()) {
                refresh();
                return Optional.empty();
            }
            cacheWritten(changed, streamIds, outcome.get().lastOffset());
            removedKeys.forEach(this::removeFromCache);
            return Optional.of(outcome.get().messageIds());
        }

        /** @throws SynapException OVERLOADED if another leader has written */
        List<List<Long>> commit(JobTransaction transaction) {
            return tryCommit(transaction).orElseThrow(CompactedTable::leaderChanged);
        }

        /**
         * Stores run history without waiting for the disk, so the history is as durable as the acknowledgements that it
         * reflects. This avoids a transaction, which the server would refuse when memory is full. Stream ids fence the
         * write instead: they are refused if another leader has written.
         */
        void putHistory(List<? extends Item> changed) {
            put(table, changed);
        }

        /** Like {@link #putHistory}, but waits until the items are on disk. */
        void putDurably(List<? extends Item> changed) {
            put(table.durable(), changed);
        }

        private void put(CompactedTable target, List<? extends Item> changed) {
            createRoomIfAbsent();
            long lastOffset = target.putAfter(
                    lastStreamId, changed.stream().map(JobStore::row).toList());
            cacheWritten(changed, nextStreamIds(changed.size()), lastOffset);
        }

        private List<String> nextStreamIds(int count) {
            return Stream.iterate(StreamIds.next(lastStreamId), StreamIds::next)
                    .limit(count)
                    .toList();
        }

        /** Caches the items of a fenced write, which need not be read again, because nothing was written in between. */
        private void cacheWritten(List<? extends Item> written, List<String> streamIds, long lastOffset) {
            Map<String, JsonNode> results = new HashMap<>();
            nextOffset = lastOffset + 1;
            lastStreamId = streamIds.getLast();
            for (int i = 0; i < written.size(); i++) {
                Item item = written.get(i);
                if (item instanceof Result result) {
                    results.put(result.id(), result.value());
                }
                putInCache(
                        key(item.getClass(), item.id()),
                        new CachedItem(
                                nextOffset - written.size() + i,
                                streamIds.get(i),
                                item instanceof Result ? null : item));
            }
            for (Item item : written) {
                if (item instanceof JobRun run) {
                    listener.onStored(
                            run,
                            () -> Optional.ofNullable(results.get(run.id())).or(() -> readResult(run.id())));
                }
            }
        }

        private void createRoomIfAbsent() {
            if (epoch == 0) {
                table.create();
                refresh();
            }
        }

        /** Updates a run in the cache only. Use this for state that can be derived again. */
        void updateCached(JobRun run) {
            String key = key(JobRun.class, run.id());
            CachedItem stored = cached(key);
            putInCache(key, new CachedItem(stored.offset(), stored.streamId(), run));
            unstoredRuns.add(run.id());
        }

        private CachedItem cached(String key) {
            return Objects.requireNonNull(items.get(key));
        }

        /** Removes an item, and waits until the removal is on disk. */
        void remove(Class<? extends Item> kind, String id) {
            removeKeys(table.durable(), List.of(key(kind, id)));
        }

        /** Removes runs with their results, without waiting for the disk. */
        void removeRuns(List<JobRun> runs) {
            removeKeys(table, keysOf(runs));
        }

        /** Returns the stored keys of runs. Results come first, so that none outlasts its run. */
        private List<String> keysOf(List<JobRun> runs) {
            return Stream.of(Result.class, JobRun.class)
                    .flatMap(kind -> runs.stream().map(run -> key(kind, run.id())))
                    .filter(items::containsKey)
                    .toList();
        }

        /**
         * Pipelines the removals in batches, because in a cluster each response waits for a quorum while all jobs wait
         * for the lock.
         */
        private void removeKeys(CompactedTable target, List<String> keys) {
            keys.stream()
                    .filter(items::containsKey)
                    .gather(Gatherers.windowFixed(REMOVALS_IN_FLIGHT_MAX))
                    .forEach(batch -> {
                        batch.stream()
                                .map(key -> target.removeAsync(cached(key).offset()))
                                .toList()
                                .forEach(Caller::await);
                        batch.forEach(this::removeFromCache);
                    });
        }

        private void putInCache(String key, CachedItem stored) {
            removeFromIndexes(items.put(key, stored));
            if (stored.item() instanceof JobRun run) {
                runsByTypeAndGroup
                        .computeIfAbsent(groupKey(run), _ -> new LinkedHashMap<>())
                        .put(run.id(), run);
                if (run.isOpen() && run.state().messageId() != 0) {
                    openRunsByMessage.put(MessageKey.of(run), run);
                }
            } else if (stored.item() != null) {
                definitions.put(key, stored.item());
            }
        }

        private void removeFromCache(String key) {
            CachedItem removed = items.remove(key);
            removeFromIndexes(removed);
            if (removed != null && removed.item() instanceof JobRun run) {
                listener.onRemoved(run);
            } else if (removed != null && removed.item() != null) {
                definitions.remove(key);
            }
        }

        private void removeFromIndexes(@Nullable CachedItem stored) {
            if (stored != null && stored.item() instanceof JobRun run) {
                runsByTypeAndGroup.computeIfPresent(groupKey(run), (_, runs) -> {
                    runs.remove(run.id());
                    return runs.isEmpty() ? null : runs;
                });
                openRunsByMessage.remove(MessageKey.of(run), run);
                unstoredRuns.remove(run.id());
            }
        }

        private static String groupKey(JobRun run) {
            return run.type() + "/" + (run.isOpen() ? Group.OPEN : run.is(JobRun.DEAD) ? Group.DEAD : Group.ENDED);
        }

        /**
         * Reads newly appended events into the cache. Reloads the whole room if it was recreated or another server has
         * removed an item.
         */
        private void refresh() {
            boolean exists = StorageCalls.runIgnoring(ErrorCode.ROOM_NOT_FOUND, () -> {
                RoomInfo room = table.info();
                if (room.epoch() == epoch && room.nextOffset() > nextOffset) {
                    loadIntoCache(From.offset(Math.max(nextOffset, room.firstOffset())));
                }
                if (room.epoch() != epoch || room.nextOffset() < nextOffset || room.length() != items.size()) {
                    clearCache();
                    loadIntoCache(From.first());
                }
                epoch = room.epoch();
                nextOffset = room.nextOffset();
                lastStreamId = room.lastStreamId();
            });
            if (!exists) {
                clearCache();
            }
        }

        private void clearCache() {
            items.clear();
            definitions.clear();
            runsByTypeAndGroup.clear();
            openRunsByMessage.clear();
            unstoredRuns.clear();
            epoch = 0;
            nextOffset = 0;
        }

        private void loadIntoCache(From from) {
            List<JobRun> loadedRuns = new ArrayList<>();
            table.events(from).forEach(event -> {
                Item item = KINDS.entrySet().stream()
                        .filter(kind ->
                                kind.getKey() != Result.class && event.type().equals(Optional.of(kind.getValue())))
                        .findFirst()
                        .<Item>map(kind -> SnakeCaseJson.read(event.value(), kind.getKey()))
                        .orElse(null);
                putInCache(event.key().orElse(""), new CachedItem(event.offset(), event.streamId(), item));
                if (item instanceof JobRun run) {
                    loadedRuns.add(run);
                }
            });
            loadedRuns.forEach(run -> listener.onStored(run, () -> readResult(run.id())));
        }
    }
}
