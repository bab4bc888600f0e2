package io.synap.server.data.completion;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.RedriveStatus;
import io.synap.engine.retry.RedriveJob;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Polls redrives (jobs that redeliver dead-lettered messages) until they end, and builds their completion events.
 * Confined to one thread. A redrive continues after a restart, but is no longer watched.
 */
final class RedriveCompletionPoller {
    /**
     * A redrive that is being polled.
     *
     * @param source the queue, or the room (stream) of the consumer group
     * @param group the consumer group; empty for a queue
     */
    record Watched(OperationRequester requester, Bytes source, Bytes group) {
        private String displayName() {
            String room = BinaryNameEscaper.escape(source);
            return group.length() == 0 ? room : room + "/" + BinaryNameEscaper.escape(group);
        }
    }

    private final ShardAccessor accessor;
    private final NativeBuffer name = new NativeBuffer(256);
    private final List<Watched> watched = new ArrayList<>();

    RedriveCompletionPoller(ShardAccessor accessor) {
        this.accessor = accessor;
    }

    boolean isFull() {
        return watched.size() >= CompletionRoomSettings.REDRIVES_MAX;
    }

    boolean isEmpty() {
        return watched.isEmpty();
    }

    void add(Watched redrive) {
        watched.add(redrive);
    }

    /** Removes and returns the redrives whose shards another shard group serves by now. */
    List<Watched> removeMigrated() {
        ShardGroupTopology topology = accessor.groups();
        List<Watched> moved = watched.stream()
                .filter(redrive ->
                        topology.owner(HashSlots.shardOf(redrive.source().toArray())) != topology.ownGroup())
                .toList();
        watched.removeAll(moved);
        return moved;
    }

    /** Removes and returns the redrives that have ended. */
    List<OperationCompletionEvent> removeCompleted() {
        List<OperationCompletionEvent> ended = new ArrayList<>();
        accessor.refreshClockAndBudget();
        watched.removeIf(redrive -> {
            OperationCompletionEvent event = poll(redrive);
            if (event != null) {
                ended.add(event);
            }
            return event != null;
        });
        // Discard the log position to wait for, because no client reply depends on these reads.
        accessor.discardAwaitedPosition();
        return ended;
    }

    /** The result; null while the redrive continues. */
    private @Nullable OperationCompletionEvent poll(Watched redrive) {
        byte[] source = redrive.source().toArray();
        long address = name.ensureCapacity(source.length, 0);
        RawMemory.copy(source, 0, address, source.length);
        try {
            var shard = accessor.openIfServed(HashSlots.shardOf(source));
            if (shard == null) {
                return null;
            }
            if (redrive.group().length() == 0) {
                Queue queue = shard.queues().find(address, source.length);
                return queue == null ? sourceDeletedEvent(redrive) : queueResult(redrive, queue.redriveStatus());
            }
            StreamRoom room = shard.streams().find(address, source.length);
            RoomConsumerGroups groups = room == null ? null : room.groups();
            SharedConsumerGroup group = groups == null ? null : find(groups, redrive.group());
            return group == null ? sourceDeletedEvent(redrive) : groupResult(redrive, group.lastRedriveJob());
        } finally {
            accessor.close();
        }
    }

    private static @Nullable SharedConsumerGroup find(RoomConsumerGroups groups, Bytes groupName) {
        for (SharedConsumerGroup group : groups.all()) {
            if (Bytes.of(group.name()).equals(groupName)) {
                return group;
            }
        }
        return null;
    }

    private static @Nullable OperationCompletionEvent queueResult(Watched redrive, RedriveStatus status) {
        if (status.active() && !status.halted()) {
            return null;
        }
        return event(redrive, status.halted(), status.redriven(), status.deadLetteredAgain());
    }

    private static @Nullable OperationCompletionEvent groupResult(Watched redrive, @Nullable RedriveJob job) {
        if (job == null) {
            return event(redrive, /* halted= */ false, /* redriven= */ 0, /* deadLetteredAgain= */ 0);
        }
        if (job.isActive() && !job.isPaused()) {
            return null;
        }
        return event(redrive, job.isPaused(), job.redriven(), job.deadLetteredAgain());
    }

    private static OperationCompletionEvent event(
            Watched redrive, boolean halted, long redriven, long deadLetteredAgain) {
        Map<String, Object> data = new LinkedHashMap<>();
        data.put("redriven", redriven);
        data.put("died_again", deadLetteredAgain);
        return event(redrive, data, halted ? "halted: the messages died again" : null);
    }

    private static OperationCompletionEvent sourceDeletedEvent(Watched redrive) {
        return event(redrive, Map.of(), "it does not exist any more");
    }

    private static OperationCompletionEvent event(Watched redrive, Map<String, Object> data, @Nullable String error) {
        String type = redrive.group().length() == 0 ? "queue" : "group";
        return new OperationCompletionEvent(redrive.requester(), "redrive", type, redrive.displayName(), data, error);
    }
}
