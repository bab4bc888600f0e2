package io.synap.server.cli.folder;

import io.synap.cli.redis.RespImportSession;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.engine.Shard;
import io.synap.engine.retry.RedriveJob;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.RoomPayloadWriter;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.dump.RespRoomLoadCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Copies a room with its events, settings and shared groups. The server's SLOAD makes a room appear whole or not at all.
 * Confined to one run.
 */
final class FolderRoomImporter {

    /** The state of a room in the server, after its import. */
    enum Result {
        COPIED,
        /** The server already had the folder's events at their offsets. */
        UNCHANGED,
        LEFT_OUT
    }

    private static final int EVENTS_PER_READ = 4096;

    private final LoadedFolder folder;
    private final RespImportSession session;
    private final boolean replaces;
    private final NativeByteString name = new NativeByteString();
    private final ImportSummary summary;
    private final RoomPayloadWriter payload;

    FolderRoomImporter(LoadedFolder folder, RespImportSession session, boolean replaces, ImportSummary summary) {
        this.folder = folder;
        this.session = session;
        this.replaces = replaces;
        this.summary = summary;
        payload = new RoomPayloadWriter(folder::toWall);
    }

    Result copy(StreamRoom room) {
        Shard shard = folder.engine().shard(HashSlots.shardOf(room.name()));
        shard.lock();
        try {
            load(shard, room);
            return Result.COPIED;
        } catch (SynapClientException e) {
            if (!RespImportSession.isRefusal(e)) {
                throw e;
            }
            if (e.detail().endsWith(RespRoomLoadCommand.INTERNAL_ROOM)) {
                // Only the server knows whether its audit log has another name.
                return Result.LEFT_OUT;
            }
            return e.code().equals("BUSYKEY")
                    ? compare(room, e.detail().endsWith(RespRoomLoadCommand.SAME_ROOM))
                    : leaveOut("the server refuses it: " + e.detail(), room);
        } catch (IOException e) {
            return leaveOut("its sealed events cannot be read: " + e.getMessage(), room);
        } finally {
            shard.unlock();
        }
    }

    private Result leaveOut(String reason, StreamRoom room) {
        summary.leaveOut(reason, describe(room));
        return Result.LEFT_OUT;
    }

    private static String describe(StreamRoom room) {
        return "room " + RespImportSession.describe(room.database(), room.name());
    }

    private static String describe(StreamRoom room, SharedConsumerGroup group) {
        return "group " + Bytes.of(group.name()) + " of " + describe(room);
    }

    /** A room that shares its name with a key in the folder may also do so in the server. */
    private String modeOf(Shard shard, StreamRoom room) {
        name.set(room.name());
        shard.selectDatabase(room.database());
        boolean hasKey = shard.peek(name.address(), name.length(), folder.now()) != 0;
        return (replaces ? "REPLACE" : "KEEP") + (hasKey ? "ROOM" : "");
    }

    private void load(Shard shard, StreamRoom room) throws IOException {
        long epoch = step(
                        room,
                        "START",
                        modeOf(shard, room),
                        folder.toWall(room.createdMillis()),
                        room.trimmedTo(),
                        room.nextOffset(),
                        room.lastIdMillis(),
                        room.lastIdNumber(),
                        room.entriesAdded())
                .integer();
        List<SharedConsumerGroup> groups;
        try {
            groups = fill(shard, room, epoch);
        } catch (SynapClientException | IOException e) {
            try {
                var _ = step(room, "ABORT", epoch);
            } catch (SynapClientException abortFailure) {
                // The staging room expires, and the next import replaces it.
                e.addSuppressed(abortFailure);
            }
            throw e;
        }
        summary.add("events", room.length());
        for (SharedConsumerGroup group : groups) {
            summary.add("groups", 1);
            summary.add("group_pending", group.pendingCount());
            summary.add("group_dead_letters", group.deadLetterCount());
            RedriveJob redrive = group.lastRedriveJob();
            if (redrive != null && redrive.isActive()) {
                summary.note("a redrive was running in " + describe(room) + "; start it again");
            }
        }
    }

    /** Fills and renames the staging room, and returns the groups that it has. */
    private List<SharedConsumerGroup> fill(Shard shard, StreamRoom room, long epoch) throws IOException {
        StreamRoom.Config config = room.config();
        long memoryBytes = enableSealing(room, epoch);
        var _ = payload.take();
        sendEvents(shard, room, epoch);
        List<SharedConsumerGroup> groups = new ArrayList<>();
        for (SharedConsumerGroup group : groupsOf(room)) {
            payload.addGroup(group);
            if (payload.size() > RespRoomLoadCommand.PAYLOAD_BYTES_MAX) {
                var _ = payload.take();
                summary.leaveOut(
                        "its pending deliveries and dead letters exceed "
                                + (RespRoomLoadCommand.PAYLOAD_BYTES_MAX >> 20) + " MiB",
                        describe(room, group));
            } else {
                sendPayload(room, "GROUP", epoch);
                groups.add(group);
            }
        }
        // Retention follows the groups, because they protect events from it.
        if (!config.equals(StreamRoom.Config.UNBOUNDED)) {
            var _ = step(
                    room,
                    "SETTINGS",
                    epoch,
                    config.eventsMax(),
                    config.bytesMax(),
                    config.ageMillisMax(),
                    config.compacted() ? 1 : 0,
                    memoryBytes);
        }
        long deadline = folder.toWall(room.expiresAt());
        String mode = modeOf(shard, room);
        var _ = step(room, "FINISH", epoch, mode, room.maxDeletedIdMillis(), room.maxDeletedIdNumber(), deadline);
        return groups;
    }

    /** Sets {@code memory_bytes} before the events, which may not fit into the memory. Returns the setting in effect. */
    private long enableSealing(StreamRoom room, long epoch) {
        long memoryBytes = room.config().memoryBytes();
        try {
            if (memoryBytes != 0) {
                var _ = step(room, "SETTINGS", epoch, 0, 0, 0, 0, memoryBytes);
            }
            return memoryBytes;
        } catch (SynapClientException e) {
            if (!RespImportSession.isRefusal(e)) {
                throw e;
            }
            summary.leaveOut("the server refuses it: " + e.detail(), "memory_bytes of " + describe(room));
            return 0;
        }
    }

    private void sendEvents(Shard shard, StreamRoom room, long epoch) throws IOException {
        long retained = RoomPayloadWriter.retainedCeiling(room, 0);
        for (; retained >= 0; retained = RoomPayloadWriter.retainedCeiling(room, retained + 1)) {
            long outline = RoomPayloadWriter.retainedEvent(room, retained);
            payload.addEvent(LoadedFolder.readSealed(shard, () -> room.withFields(outline)));
            sendEventsIfAtLeast(session.chunkBytes(), room, epoch);
        }
        long next = room.length() == 0 ? -1 : room.firstOffset();
        while (next >= 0) {
            long from = next;
            next = LoadedFolder.readSealed(
                    shard,
                    () -> room.read(
                            from, room.nextOffset() - 1, EVENTS_PER_READ, session.chunkBytes(), payload::addEvent));
            sendEventsIfAtLeast(session.chunkBytes(), room, epoch);
        }
        sendEventsIfAtLeast(1, room, epoch);
    }

    private void sendEventsIfAtLeast(int bytes, StreamRoom room, long epoch) {
        if (payload.size() >= bytes) {
            sendPayload(room, "EVENTS", epoch);
        }
    }

    /** Sends the payload as several arguments, because the server limits the size of one. */
    private void sendPayload(StreamRoom room, String step, long epoch) {
        byte[] bytes = payload.take();
        List<Object> arguments = new ArrayList<>(List.of(step, epoch));
        for (int from = 0; from < bytes.length; from += session.chunkBytes()) {
            arguments.add(Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + session.chunkBytes())));
        }
        var _ = step(room, arguments.toArray());
    }

    private Value step(StreamRoom room, Object... arguments) {
        List<Object> command = new ArrayList<>(List.of("SLOAD", room.name()));
        command.addAll(List.of(arguments));
        return session.call(room.database(), room.name(), command);
    }

    /**
     * Finds out whether the server's room is the folder's one, with or without later events. Only its creation time
     * identifies a room without events.
     */
    private Result compare(StreamRoom room, boolean hasSameCreationTime) {
        try {
            if (room.length() == 0 ? !hasSameCreationTime : !hasEventsOf(room)) {
                return leaveOut(ImportSummary.EXISTS, room);
            }
            Set<String> liveGroups = call(room, "XINFO", "GROUPS", room.name()).elements().stream()
                    .map(group -> group.elements().get(1).text())
                    .collect(Collectors.toSet());
            for (SharedConsumerGroup group : groupsOf(room)) {
                if (!liveGroups.contains(new String(group.name(), StandardCharsets.ISO_8859_1))) {
                    summary.leaveOut(
                            "its room exists without it; --replace overwrites the room", describe(room, group));
                }
            }
            return Result.UNCHANGED;
        } catch (SynapClientException e) {
            if (!RespImportSession.isRefusal(e)) {
                throw e;
            }
            return leaveOut("it exists, and the server refuses to compare it: " + e.detail(), room);
        }
    }

    private boolean hasEventsOf(StreamRoom room) {
        return call(room, "XLEN", room.name()).integer() >= room.length()
                && hasEvent(room, room.firstEvent())
                && hasEvent(room, room.lastEvent());
    }

    private boolean hasEvent(StreamRoom room, long event) {
        long offset = StoredStreamEvent.offset(event);
        String id = new StreamId(StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event)).toString();
        // An event is a list of names and values, which starts with the id and the offset.
        return call(room, "SREAD", room.name(), "import", offset, 1).elements().stream()
                .map(Value::elements)
                .anyMatch(live -> live.get(1).text().equals(id) && live.get(3).integer() == offset);
    }

    private Value call(StreamRoom room, Object... command) {
        return session.call(room.database(), room.name(), List.of(command));
    }

    private static Iterable<SharedConsumerGroup> groupsOf(StreamRoom room) {
        RoomConsumerGroups groups = room.groups();
        return groups == null ? List.of() : groups.all();
    }
}
