package io.synap.monitoring.request;

import io.synap.client.error.IndeterminateException;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.extension.storage.StorageCalls;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Stores a repeated request once, because a sender retries a request whose reply it has missed. The hash of the
 * request is stored with the records, so the next leader finds it too. Methods block. Thread-safe.
 */
public final class RequestDeduplicationWindow {
    private static final int KEYS_MAX = 32_768;

    /** The age of the keys that are read from storage. The OpenTelemetry Collector retries for five minutes. */
    private static final Duration LOADED_AGE = Duration.ofMinutes(10);

    /** The hash of the key that marks a project as loaded. */
    private static final long LOADED = 0;

    /** @param createdMillis tells a project from an earlier one with its id */
    private record Key(String project, long createdMillis, long hash) {}

    private final LogProjectStore store;

    /** Striped by hash, so that a retry waits for the outcome of its first attempt. */
    private final List<Object> locks = Stream.generate(Object::new).limit(256).toList();

    private final Object loadLock = new Object();

    /** The receive time of each request, the least recently used first. Guarded by this. */
    private final LinkedHashMap<Key, Long> receivedMillisByKey = new LinkedHashMap<>(16, 0.75f, true);

    /** @param isStored false if an earlier request has stored the records */
    public record Outcome(long receivedMillis, boolean isStored) {}

    public RequestDeduplicationWindow(LogProjectStore store) {
        this.store = store;
    }

    /** Forgets all keys, because another leader may have stored further ones. */
    public synchronized void clear() {
        receivedMillisByKey.clear();
    }

    /** Appends the batches of a request durably, unless a request with this hash has done so. */
    public Outcome appendOnce(String project, long hash, List<NewEvent<byte[]>> batches) {
        long createdMillis = store.metadata().project(project).createdMillis();
        Key key = new Key(project, createdMillis, hash | 1);
        Key loaded = new Key(project, createdMillis, LOADED);
        RequestRecordStore records = new RequestRecordStore(store, project);
        synchronized (locks.get(Math.floorMod(hash >> 1, locks.size()))) {
            loadIfAbsent(loaded, records);
            OptionalLong earlier = find(key);
            if (earlier.isPresent()) {
                return new Outcome(earlier.getAsLong(), /* isStored= */ false);
            }
            try {
                long receivedMillis = records.appendBatches(batches, /* durable= */ true, Long.toString(key.hash()));
                put(key, receivedMillis);
                return new Outcome(receivedMillis, /* isStored= */ true);
            } catch (IndeterminateException e) {
                // Only the room can tell whether the records are stored.
                remove(loaded);
                throw e;
            }
        }
    }

    private void loadIfAbsent(Key loaded, RequestRecordStore records) {
        if (find(loaded).isPresent()) {
            return;
        }
        synchronized (loadLock) {
            if (find(loaded).isEmpty()) {
                StorageCalls.runIgnoring(ErrorCode.HISTORY_UNREADABLE, () -> load(loaded, records));
                put(loaded, 0);
            }
        }
    }

    private void load(Key loaded, RequestRecordStore records) {
        Stream.iterate(
                        records.read(From.streamId((store.nowMillis() - LOADED_AGE.toMillis()) + "-0")),
                        page -> !page.isEmpty(),
                        page -> records.read(From.offset(page.getLast().offset() + 1)))
                .flatMap(List::stream)
                .forEach(event -> {
                    String hash = event.fields().get(RequestRecordStore.DEDUPLICATION_FIELD);
                    if (hash != null) {
                        put(
                                new Key(loaded.project(), loaded.createdMillis(), Long.parseLong(hash)),
                                LogProjectRooms.receivedMillis(event));
                    }
                });
    }

    private synchronized OptionalLong find(Key key) {
        Long millis = receivedMillisByKey.get(key);
        return millis == null ? OptionalLong.empty() : OptionalLong.of(millis);
    }

    private synchronized void put(Key key, long receivedMillis) {
        receivedMillisByKey.put(key, receivedMillis);
        if (receivedMillisByKey.size() > KEYS_MAX) {
            receivedMillisByKey.pollFirstEntry();
        }
    }

    private synchronized void remove(Key key) {
        receivedMillisByKey.remove(key);
    }
}
