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
import io.synap.protocol.operation.BinaryNameEscaper;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Polls redrives until they end. Confined to one thread. A redrive continues after a restart, but is no longer watched.
 */
final class RedriveCompletionPoller {
    /** A redrive by the source of its dead letters. */
    record Watched(OperationRequester by, Bytes source, Bytes group) {
        private String shown() {
            String room = BinaryNameEscaper.of(source);
            return group.length() == 0 ? room : room + "/" + BinaryNameEscaper.of(group);
        }
    }

    private final ShardAccessor access;
    private final NativeBuffer name = new NativeBuffer(256);
    private final List<Watched> watched = new ArrayList<>();

    RedriveCompletionPoller(ShardAccessor access) {
        this.access = access;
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
    List<Watched> moved() {
        ShardGroupTopology groups = access.groups();
        List<Watched> moved = watched.stream()
                .filter(each -> groups.owner(HashSlots.shardOf(each.source().toArray())) != groups.self())
                .toList();
        watched.removeAll(moved);
        return moved;
    }

    /** Removes and returns the redrives that have ended. */
    List<OperationCompletionEvent> ended() {
        List<OperationCompletionEvent> ended = new ArrayList<>();
        access.tick();
        watched.removeIf(each -> {
            OperationCompletionEvent event = check(each);
            if (event != null) {
                ended.add(event);
            }
            return event != null;
        });
        var _ = access.takeAwaited();
        return ended;
    }

    /** The result; null while the redrive continues. */
    private @Nullable OperationCompletionEvent check(Watched redrive) {
        byte[] source = redrive.source().toArray();
        long address = name.ensure(source.length, 0);
        RawMemory.copy(source, 0, address, source.length);
        try {
            var shard = access.openIfServed(HashSlots.shardOf(source));
            if (shard == null) {
                return null;
            }
            if (redrive.group().length() == 0) {
                Queue queue = shard.queues().find(address, source.length);
                return queue == null ? gone(redrive) : ofQueue(redrive, queue.redrive());
            }
            StreamRoom room = shard.streams().find(address, source.length);
            RoomConsumerGroups groups = room == null ? null : room.groups();
            SharedConsumerGroup group = groups == null ? null : find(groups, redrive.group());
            return group == null ? gone(redrive) : ofGroup(redrive, group.redrive());
        } finally {
            access.close();
        }
    }

    private static @Nullable SharedConsumerGroup find(RoomConsumerGroups groups, Bytes wanted) {
        for (SharedConsumerGroup each : groups.all()) {
            if (Bytes.of(each.name()).equals(wanted)) {
                return each;
            }
        }
        return null;
    }

    private static @Nullable OperationCompletionEvent ofQueue(Watched redrive, RedriveStatus status) {
        if (status.active() && !status.halted()) {
            return null;
        }
        return event(redrive, status.halted(), status.redriven(), status.diedAgain());
    }

    private static @Nullable OperationCompletionEvent ofGroup(Watched redrive, @Nullable RedriveJob job) {
        if (job == null) {
            return event(redrive, false, 0, 0);
        }
        if (job.isActive() && !job.isPaused()) {
            return null;
        }
        return event(redrive, job.isPaused(), job.redriven(), job.diedAgain());
    }

    private static OperationCompletionEvent event(Watched redrive, boolean halted, long redriven, long diedAgain) {
        Map<String, Object> data = new LinkedHashMap<>();
        data.put("redriven", redriven);
        data.put("died_again", diedAgain);
        return event(redrive, data, halted ? "halted: the messages died again" : null);
    }

    private static OperationCompletionEvent gone(Watched redrive) {
        return event(redrive, Map.of(), "it does not exist any more");
    }

    private static OperationCompletionEvent event(Watched redrive, Map<String, Object> data, @Nullable String error) {
        String type = redrive.group().length() == 0 ? "queue" : "group";
        return new OperationCompletionEvent(redrive.by(), "redrive", type, redrive.shown(), data, error);
    }
}
