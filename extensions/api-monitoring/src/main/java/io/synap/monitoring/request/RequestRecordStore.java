package io.synap.monitoring.request;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.storage.RoomHandle;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.util.ArrayList;
import java.util.List;

/**
 * The room with the records of a project. Each event is a {@link RequestRecordEncoder}. The room exists from the first record on,
 * and is deleted with its project. Its methods wait for the server. Immutable, thread-safe.
 */
public final class RequestRecordStore {
    /** The id of a project is published on this channel when its room has grown. A message can be lost. */
    public static final String CHANNEL = "synap.logs.requests";

    /** About 1 MB. */
    private static final int PAGE_EVENTS = 16;

    private final LogProjectStore store;
    private final RoomHandle room;
    private final String project;

    public RequestRecordStore(LogProjectStore store, String project) {
        this.store = store;
        this.room = new RoomHandle(store.client(), LogProjectRooms.REQUESTS + project);
        this.project = project;
    }

    /** The ids of the projects that have such a room, also of those that are deleted softly. */
    public static List<String> projects(SynapClient client) {
        return client.rooms(Codec.bytes())
                .blocking()
                .list(LogProjectRooms.REQUESTS)
                .map(room -> room.room().substring(LogProjectRooms.REQUESTS.length()))
                .toList();
    }

    public String name() {
        return room.name();
    }

    /** As {@link #appendBatches}, and returns when they are on disk. */
    public void append(List<HttpRequestRecord> records) {
        List<RequestRecordEncoder> batches = new ArrayList<>();
        for (HttpRequestRecord record : records) {
            if (batches.isEmpty() || batches.getLast().isFull()) {
                batches.add(new RequestRecordEncoder());
            }
            batches.getLast().add(record);
        }
        appendBatches(batches.stream().map(RequestRecordEncoder::toEvent).toList(), true);
    }

    /**
     * Appends all batches or none.
     *
     * @param durable whether to return only when they are on disk
     * @throws io.synap.protocol.error.SynapException PROJECT_NOT_FOUND
     */
    public void appendBatches(List<NewEvent<byte[]>> batches, boolean durable) {
        if (batches.isEmpty()) {
            return;
        }
        // Under the lock, so that no room is created for a project that is being removed.
        boolean hasHistory = store.metadata().exclusively(() -> {
            LogProjectDefinition definition = store.metadata().project(project);
            store.createRequestRoom(definition);
            return definition.hasHistory();
        });
        (durable ? room.durable() : room)
                .publishAll(
                        hasHistory
                                ? batches.stream()
                                        .map(RequestRecordEncoder::toColumnar)
                                        .toList()
                                : batches);
        var _ = store.client().pubsub().publish(CHANNEL, project);
    }

    /** Some batches from an offset or a time of receipt on, the oldest first; none at the end, or without a room. */
    public List<RoomEvent<byte[]>> read(From from) {
        return page(ReadOptions.from(from));
    }

    /** As {@link #read}, the newest first. */
    public List<RoomEvent<byte[]>> readBackwards(From from) {
        return page(ReadOptions.backwardsFrom(from));
    }

    private List<RoomEvent<byte[]>> page(ReadOptions options) {
        return room.readIfExists(options.limit(PAGE_EVENTS)).events();
    }
}
