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
 * Stores job types, schedules and runs in a compacted room, with a copy on the heap. Thread-safe; its methods wait for
 * the server.
 *
 * <p>A commit is one transaction with the messages that it publishes. The transaction watches the room, so the server refuses it
 * if another leader has written since the copy was read.
 */
final class JobStore {
    static final String ROOM = JobStorageNames.ROOM;

    /** That are on their way at once. */
    private static final int REMOVALS_MAX = 100;

    /** A stored item, with the key {@code KIND/ID}. */
    interface Item {
        String id();
    }

    /** The result of the run with this id. It is not kept on the heap. */
    record Result(String id, JsonNode value) implements Item {}

    /**
     * The counters of a type's queue that the history reflects.
     *
     * @param reported deliveries since then that the history knows from reports of workers
     * @param exact whether they did not change while the messages were read
     */
    record Seen(String id, QueueStats.Counts counts, long inFlight, long reported, boolean exact) implements Item {}

    /** The runs of a type that have a bound of their own. */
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
            Seen.class,
            "seen");

    private record Stored(long offset, @Nullable Item item) {}

    private final SynapClient durable;
    private final CompactedTable table;
    private final Contents contents = new Contents();

    JobStore(SynapClient client) {
        durable = client.durable(Durability.DISK);
        table = new CompactedTable(client, ROOM);
    }

    /** Runs calls on the present contents, without other changes between them. */
    synchronized <T> T with(Function<Contents, T> calls) {
        contents.refresh();
        return calls.apply(contents);
    }

    void use(Consumer<Contents> calls) {
        var _ = with(present -> {
            calls.accept(present);
            return present;
        });
    }

    private static String key(Class<?> kind, String id) {
        return KINDS.get(kind) + "/" + id;
    }

    private static NewEvent<byte[]> row(Item item) {
        return CompactedTable.row(key(item.getClass(), item.id()), item)
                .type(Objects.requireNonNull(KINDS.get(item.getClass())));
    }

    /** The copy. Confined to the job store's lock. */
    final class Contents {
        private final NavigableMap<String, Stored> items = new TreeMap<>();
        /** By type and group, in the order of their last change. */
        private final Map<String, Map<String, JobRun>> groups = new HashMap<>();

        private long epoch;
        private long nextOffset;
        private String lastStreamId = "0-0";

        boolean isEmpty() {
            return items.isEmpty();
        }

        <T extends Item> Optional<T> find(Class<T> kind, String id) {
            return Optional.ofNullable(items.get(key(kind, id)))
                    .map(Stored::item)
                    .map(kind::cast);
        }

        <T extends Item> List<T> list(Class<T> kind) {
            return items.subMap(key(kind, ""), key(kind, "\uffff")).values().stream()
                    .map(stored -> kind.cast(Objects.requireNonNull(stored.item())))
                    .toList();
        }

        /** A view. */
        Collection<JobRun> runs(String type, Group group) {
            return groups.getOrDefault(type + "/" + group, Map.of()).values();
        }

        Optional<JsonNode> result(String run) {
            return Optional.ofNullable(items.get(key(Result.class, run)))
                    .map(stored -> SnakeCaseJson.readExactly(
                                    table.get(stored.offset()).value(), Result.class)
                            .value());
        }

        /**
         * Stores items and publishes jobs with their runs, all or nothing, and returns when they are on disk. A queue can still
         * refuse a message, if a client has filled or deleted it a moment ago.
         *
         * @return for each job the answer of its queue: {@code message_id} or {@code error}
         * @throws SynapException OVERLOADED if another leader has written
         */
        List<Value> commit(List<? extends Item> changed, List<UnpublishedJob> jobs) {
            createRoom();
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
                    job -> commands.addObject().put("command", "queue.publish").set("payload", job.publication()));
            Value answer = Caller.await(durable.command(
                    "transaction.run",
                    Arguments.none()
                            .json("commands", commands.toString())
                            .object("watch_rooms", Arguments.none().integer(ROOM, nextOffset))));
            if (!answer.get("success").flag()) {
                throw CompactedTable.leaderChanged();
            }
            List<Value> results = answer.get("results").elements();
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
         * Stores history without waiting for the disk. It is as durable as the acknowledgements that it reflects. It is no
         * transaction, because full memory refuses those; its stream ids are refused if another leader has written.
         */
        void record(List<? extends Item> changed) {
            createRoom();
            table.putAfter(lastStreamId, changed.stream().map(JobStore::row).toList());
            refresh();
        }

        /** Changes a type or a schedule, also while the memory is full, and returns when it is on disk. It is fenced as {@link #record} is. */
        void update(Item item) {
            createRoom();
            table.durable().putAfter(lastStreamId, List.of(row(item)));
            refresh();
        }

        private void createRoom() {
            if (epoch == 0) {
                table.create();
            }
        }

        /** Changes a run in the copy only, with what can be found out again. */
        void note(JobRun run) {
            String key = key(JobRun.class, run.id());
            put(key, new Stored(Objects.requireNonNull(items.get(key)).offset(), run));
        }

        /** Returns when that is on disk. */
        void remove(Class<? extends Item> kind, String id) {
            remove(table.durable(), List.of(key(kind, id)));
        }

        /** Removes runs with their results, without waiting for the disk. */
        void remove(List<JobRun> runs) {
            for (Class<?> kind : List.of(Result.class, JobRun.class)) {
                remove(table, runs.stream().map(run -> key(kind, run.id())).toList());
            }
        }

        /** Sends a batch at once, because in a cluster each answer waits for a majority, and all jobs wait for the lock. */
        private void remove(CompactedTable target, List<String> keys) {
            keys.stream()
                    .filter(items::containsKey)
                    .gather(Gatherers.windowFixed(REMOVALS_MAX))
                    .forEach(batch -> {
                        batch.stream()
                                .map(key -> target.removeAsync(
                                        Objects.requireNonNull(items.get(key)).offset()))
                                .toList()
                                .forEach(Caller::await);
                        batch.forEach(key -> ungroup(items.remove(key)));
                    });
        }

        private void put(String key, Stored stored) {
            ungroup(items.put(key, stored));
            if (stored.item() instanceof JobRun run) {
                groups.computeIfAbsent(group(run), _ -> new LinkedHashMap<>()).put(run.id(), run);
            }
        }

        private void ungroup(@Nullable Stored stored) {
            if (stored != null && stored.item() instanceof JobRun run) {
                groups.computeIfPresent(group(run), (_, runs) -> {
                    runs.remove(run.id());
                    return runs.isEmpty() ? null : runs;
                });
            }
        }

        private static String group(JobRun run) {
            return run.type() + "/" + (run.isOpen() ? Group.OPEN : run.is(JobRun.DEAD) ? Group.DEAD : Group.ENDED);
        }

        /** Reads what was appended, and everything if another server has removed something. */
        private void refresh() {
            boolean exists = StorageCalls.unless(ErrorCode.ROOM_NOT_FOUND, () -> {
                RoomInfo room = table.info();
                if (room.epoch() == epoch && room.nextOffset() > nextOffset) {
                    read(From.offset(Math.max(nextOffset, room.firstOffset())));
                }
                if (room.epoch() != epoch || room.nextOffset() < nextOffset || room.length() != items.size()) {
                    clear();
                    read(From.first());
                }
                epoch = room.epoch();
                nextOffset = room.nextOffset();
                lastStreamId = room.lastStreamId();
            });
            if (!exists) {
                clear();
            }
        }

        private void clear() {
            items.clear();
            groups.clear();
            epoch = 0;
            nextOffset = 0;
        }

        private void read(From from) {
            table.events(from).forEach(event -> {
                Item item = KINDS.entrySet().stream()
                        .filter(kind ->
                                kind.getKey() != Result.class && event.type().equals(Optional.of(kind.getValue())))
                        .findFirst()
                        .<Item>map(kind -> SnakeCaseJson.read(event.value(), kind.getKey()))
                        .orElse(null);
                put(event.key().orElse(""), new Stored(event.offset(), item));
            });
        }
    }
}
