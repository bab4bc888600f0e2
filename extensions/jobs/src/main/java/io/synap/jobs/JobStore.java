package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.RoomInfo;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Durability;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Stores job types and schedules in a compacted room, and caches them on the heap. Each item is one event with the key
 * {@code KIND/ID}. Writes wait for the disk, and are fenced: the server refuses them if another leader has written
 * since the cache was refreshed.
 *
 * <p>Thread-safe. The methods block on server calls, so they must not run on an event loop.
 */
final class JobStore {
    /** The feature level from which jobs are keyed messages. */
    static final int FEATURE_LEVEL = 10;

    private static final Map<Class<? extends Item>, String> KINDS =
            Map.of(JobType.class, "type", JobSchedule.class, "schedule");

    /** A stored item. */
    interface Item {
        String id();
    }

    private record Row(long offset, Item item) {}

    /** A state of the room. Every write and every removal changes it. */
    private record Version(long epoch, long nextOffset, long length, String lastStreamId) {
        static final Version ABSENT = new Version(0, 0, 0, "0-0");

        static Version of(RoomInfo room) {
            return new Version(room.epoch(), room.nextOffset(), room.length(), room.lastStreamId());
        }
    }

    private final SynapClient client;
    private final CompactedTable table;
    private final ExtensionFeatureLevel featureLevel;
    private final Contents contents = new Contents();

    /** Fair, so that a scheduler that catches up does not starve the commands. */
    private final Lock lock = new ReentrantLock(/* fair= */ true);

    JobStore(SynapClient client, ExtensionFeatureLevel featureLevel) {
        this.client = client;
        this.featureLevel = featureLevel;
        table = new CompactedTable(client, JobStorageNames.ROOM);
    }

    /** Refreshes the cache and applies {@code action} to it, under the store's lock. */
    <T> T callLocked(Function<Contents, T> action) {
        lock.lock();
        try {
            contents.refresh();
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

    private static String kindOf(Class<?> kind) {
        return Objects.requireNonNull(KINDS.get(kind));
    }

    private static String key(Class<?> kind, String id) {
        return kindOf(kind) + "/" + id;
    }

    private static Arguments step(String command, Arguments payload) {
        return Arguments.none().text("command", command).object("payload", payload);
    }

    /** The heap cache of the room. Guarded by the job store's lock. */
    final class Contents {
        private final NavigableMap<String, Row> rows = new TreeMap<>();
        private Version version = Version.ABSENT;

        boolean isEmpty() {
            return rows.isEmpty();
        }

        /** Whether the room still has rows of version 1.2 about single jobs, which the server converts and deletes. */
        boolean hasRowsToMigrate() {
            return version.length() > rows.size();
        }

        <T extends Item> Optional<T> find(Class<T> kind, String id) {
            return Optional.ofNullable(rows.get(key(kind, id))).map(row -> kind.cast(row.item()));
        }

        /** Lists the types or the schedules, ordered by id. */
        <T extends Item> List<T> list(Class<T> kind) {
            return rows.subMap(key(kind, ""), key(kind, "\uffff")).values().stream()
                    .map(row -> kind.cast(row.item()))
                    .toList();
        }

        /** Stores an item, even when memory is full. */
        void put(Item item) {
            prepareWrite();
            var row = CompactedTable.row(key(item.getClass(), item.id()), item).type(kindOf(item.getClass()));
            cacheWritten(item, table.durable().putAfter(version.lastStreamId(), List.of(row)));
        }

        /**
         * Stores an item and starts jobs, all or nothing. Unlike {@link #put}, this is refused when memory is full.
         *
         * @param jobs the arguments of {@code jobs.run} for each job, whose queue must be in the room's shard
         */
        void commit(Item item, List<Arguments> jobs) {
            prepareWrite();
            Arguments event = Arguments.none()
                    .text("event", kindOf(item.getClass()))
                    .text("key", key(item.getClass(), item.id()))
                    .text("stream_id", StreamIds.next(version.lastStreamId()))
                    .text("data", new String(SnakeCaseJson.write(item), UTF_8));
            List<Arguments> steps = new ArrayList<>();
            jobs.forEach(job -> steps.add(step("jobs.run", job)));
            steps.add(step(
                    "stream.mpublish",
                    Arguments.none().text("room", table.name()).objects("events", List.of(event))));
            Value results = runTransaction(steps).get("results");
            if (results.isNull()) {
                throw CompactedTable.leaderChanged();
            }
            Value stored = results.elements().getLast().get("events").elements().getFirst();
            cacheWritten(item, stored.get("offset").integer());
        }

        private Value runTransaction(List<Arguments> steps) {
            Arguments transaction = Arguments.none()
                    .objects("commands", steps)
                    .object("watch_rooms", Arguments.none().integer(table.name(), version.nextOffset()));
            try {
                return Caller.await(client.durable(Durability.DISK).command("transaction.run", transaction));
            } catch (SynapClientException e) {
                // The number of the failed step means nothing to the user.
                throw new SynapException(
                        StorageErrorMapper.of(e).code(), e.detail().replaceFirst("^step \\d+ [^:]*: ", ""));
            }
        }

        void remove(Class<? extends Item> kind, String id) {
            prepareWrite();
            table.durable()
                    .remove(Objects.requireNonNull(rows.get(key(kind, id))).offset());
        }

        private void prepareWrite() {
            featureLevel.use(FEATURE_LEVEL);
            if (version.equals(Version.ABSENT)) {
                table.create();
                refresh();
            }
        }

        /** Caches the item of a fenced write, which need not be read again, because nothing was written in between. */
        private void cacheWritten(Item item, long offset) {
            boolean isNew = rows.put(key(item.getClass(), item.id()), new Row(offset, item)) == null;
            version = new Version(
                    version.epoch(),
                    offset + 1,
                    version.length() + (isNew ? 1 : 0),
                    StreamIds.next(version.lastStreamId()));
        }

        /** Reloads the room if it has changed. */
        private void refresh() {
            Version current = table.infoIfExists().map(Version::of).orElse(Version.ABSENT);
            if (current.equals(version)) {
                return;
            }
            rows.clear();
            version = Version.ABSENT;
            table.scan()
                    .forEach(event -> KINDS.forEach((kind, name) -> {
                        if (event.type().equals(Optional.of(name))) {
                            Item item = SnakeCaseJson.read(event.value(), kind);
                            rows.put(key(kind, item.id()), new Row(event.offset(), item));
                        }
                    }));
            version = current;
        }
    }
}
