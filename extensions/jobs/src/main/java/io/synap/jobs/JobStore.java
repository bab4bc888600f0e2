package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.synap.client.SynapClient;
import io.synap.client.queue.QueueStats;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Durability;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Stores job types, schedules and runs in a compacted room, and caches them on the heap.
 *
 * <p>Each item is one event with the key {@code KIND/ID}. Callers access the cache, {@link Contents}, through
 * {@link #callLocked} or {@link #runLocked}. Both take the store's lock and first catch up with the room. Job results
 * are not cached, but read on demand.
 *
 * <p>There are three ways to write an item. {@code commit} stores items and publishes their queue messages in one
 * transaction, and waits for the disk. {@code putDurably} stores one type or schedule without a transaction, and waits
 * for the disk. {@code putHistory} stores run history without a transaction, and does not wait for the disk.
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
            implements Item {}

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

    /** A cached item with the offset of its event. The item is null for a job result or an unknown kind. */
    private record CachedItem(long offset, @Nullable Item item) {}

    private final SynapClient durableClient;
    private final CompactedTable table;
    private final Contents contents = new Contents();

    JobStore(SynapClient client) {
        durableClient = client.durable(Durability.DISK);
        table = new CompactedTable(client, ROOM);
    }

    /** Refreshes the cache and applies {@code action} to it, under the store's lock. */
    synchronized <T> T callLocked(Function<Contents, T> action) {
        contents.refresh();
        return action.apply(contents);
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
        private final NavigableMap<String, CachedItem> items = new TreeMap<>();
        /** The runs by type and group, ordered by their last change. */
        private final Map<String, Map<String, JobRun>> runsByTypeAndGroup = new HashMap<>();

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

        <T extends Item> List<T> list(Class<T> kind) {
            return items.subMap(key(kind, ""), key(kind, "\uffff")).values().stream()
                    .map(stored -> kind.cast(Objects.requireNonNull(stored.item())))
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

        /**
         * Atomically stores items and publishes jobs with their runs, and waits until they are on disk. A queue can
         * still refuse a message if a client has just filled or deleted the queue.
         *
         * @return the queue's response for each job: {@code message_id} or {@code error}
         * @throws SynapException OVERLOADED if another leader has written
         */
        List<Value> commit(List<? extends Item> changed, List<UnpublishedJob> jobs) {
            createRoomIfAbsent();
            List<Item> all = new ArrayList<>(changed);
            ArrayNode commands = SnakeCaseJson.MAPPER.createArrayNode();
            jobs.forEach(job -> all.add(job.run()));
            ArrayNode events = commands.addObject()
                    .put("command", "stream.mpublish")
                    .putObject("payload")
                    .put("room", ROOM)
                    .putArray("events");
            all.forEach(item -> events.addObject()
                    .put("event", KINDS.get(item.getClass()))
                    .put("key", key(item.getClass(), item.id()))
                    .put("data", new String(SnakeCaseJson.write(item), UTF_8)));
            // The items come first, because nothing is written after a message that its queue refuses.
            jobs.forEach(
                    job -> commands.addObject().put("command", "queue.publish").set("payload", job.publishArguments()));
            Value response = Caller.await(durableClient.command(
                    "transaction.run",
                    Arguments.none()
                            .json("commands", commands.toString())
                            .object("watch_rooms", Arguments.none().integer(ROOM, nextOffset))));
            if (!response.get("success").flag()) {
                throw CompactedTable.leaderChanged();
            }
            List<Value> results = response.get("results").elements();
            Value stored = results.getFirst();
            if (!stored.get("code").isNull()) {
                throw new SynapException(
                        ErrorCode.valueOf(stored.get("code").text()),
                        stored.get("error").text());
            }
            refresh();
            return results.subList(1, results.size());
        }

        /**
         * Stores run history without waiting for the disk, so the history is as durable as the acknowledgements that it
         * reflects. This avoids a transaction, which the server would refuse when memory is full. Stream ids fence the
         * write instead: they are refused if another leader has written.
         */
        void putHistory(List<? extends Item> changed) {
            createRoomIfAbsent();
            table.putAfter(lastStreamId, changed.stream().map(JobStore::row).toList());
            refresh();
        }

        /**
         * Stores a type or a schedule, even when memory is full, and waits until it is on disk. The write is fenced
         * like {@link #putHistory}.
         */
        void putDurably(Item item) {
            createRoomIfAbsent();
            table.durable().putAfter(lastStreamId, List.of(row(item)));
            refresh();
        }

        private void createRoomIfAbsent() {
            if (epoch == 0) {
                table.create();
            }
        }

        /** Updates a run in the cache only. Use this for state that can be derived again. */
        void updateCached(JobRun run) {
            String key = key(JobRun.class, run.id());
            putInCache(
                    key, new CachedItem(Objects.requireNonNull(items.get(key)).offset(), run));
        }

        /** Removes an item, and waits until the removal is on disk. */
        void remove(Class<? extends Item> kind, String id) {
            removeKeys(table.durable(), List.of(key(kind, id)));
        }

        /** Removes runs with their results, without waiting for the disk. */
        void removeRuns(List<JobRun> runs) {
            for (Class<?> kind : List.of(Result.class, JobRun.class)) {
                removeKeys(table, runs.stream().map(run -> key(kind, run.id())).toList());
            }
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
                                .map(key -> target.removeAsync(
                                        Objects.requireNonNull(items.get(key)).offset()))
                                .toList()
                                .forEach(Caller::await);
                        batch.forEach(key -> removeFromGroup(items.remove(key)));
                    });
        }

        private void putInCache(String key, CachedItem stored) {
            removeFromGroup(items.put(key, stored));
            if (stored.item() instanceof JobRun run) {
                runsByTypeAndGroup
                        .computeIfAbsent(groupKey(run), _ -> new LinkedHashMap<>())
                        .put(run.id(), run);
            }
        }

        private void removeFromGroup(@Nullable CachedItem stored) {
            if (stored != null && stored.item() instanceof JobRun run) {
                runsByTypeAndGroup.computeIfPresent(groupKey(run), (_, runs) -> {
                    runs.remove(run.id());
                    return runs.isEmpty() ? null : runs;
                });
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
            runsByTypeAndGroup.clear();
            epoch = 0;
            nextOffset = 0;
        }

        private void loadIntoCache(From from) {
            table.events(from).forEach(event -> {
                Item item = KINDS.entrySet().stream()
                        .filter(kind ->
                                kind.getKey() != Result.class && event.type().equals(Optional.of(kind.getValue())))
                        .findFirst()
                        .<Item>map(kind -> SnakeCaseJson.read(event.value(), kind.getKey()))
                        .orElse(null);
                putInCache(event.key().orElse(""), new CachedItem(event.offset(), item));
            });
        }
    }
}
