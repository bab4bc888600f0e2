package io.synap.server.completion;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.RedriveStatus;
import io.synap.engine.retry.RedriveJob;
import io.synap.engine.stream.Group;
import io.synap.engine.stream.Room;
import io.synap.engine.stream.RoomGroups;
import io.synap.protocol.Slots;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.NameText;
import io.synap.server.node.Access;
import io.synap.server.node.Groups;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Polls redrives until they end. Confined to one thread. A redrive continues after a restart, but is no longer watched.
 */
final class RedriveWatcher {
    /** A redrive by the source of its dead letters. */
    record Watched(Requester by, Bytes source, Bytes group) {
        private String shown() {
            String room = NameText.of(source);
            return group.length() == 0 ? room : room + "/" + NameText.of(group);
        }
    }

    private final Access access;
    private final NativeBuffer name = new NativeBuffer(256);
    private final List<Watched> watched = new ArrayList<>();

    RedriveWatcher(Access access) {
        this.access = access;
    }

    boolean isFull() {
        return watched.size() >= CompletionSettings.REDRIVES_MAX;
    }

    boolean isEmpty() {
        return watched.isEmpty();
    }

    void add(Watched redrive) {
        watched.add(redrive);
    }

    /** Removes and returns the redrives whose shards another shard group serves by now. */
    List<Watched> moved() {
        Groups groups = access.groups();
        List<Watched> moved = watched.stream()
                .filter(each -> groups.owner(Slots.shardOf(each.source().toArray())) != groups.self())
                .toList();
        watched.removeAll(moved);
        return moved;
    }

    /** Removes and returns the redrives that have ended. */
    List<CompletionEvent> ended() {
        List<CompletionEvent> ended = new ArrayList<>();
        access.tick();
        watched.removeIf(each -> {
            CompletionEvent event = check(each);
            if (event != null) {
                ended.add(event);
            }
            return event != null;
        });
        var _ = access.takeAwaited();
        return ended;
    }

    /** The result; null while the redrive continues. */
    private @Nullable CompletionEvent check(Watched redrive) {
        byte[] source = redrive.source().toArray();
        long address = name.ensure(source.length, 0);
        Memory.copy(source, 0, address, source.length);
        try {
            var shard = access.openIfServed(Slots.shardOf(source));
            if (shard == null) {
                return null;
            }
            if (redrive.group().length() == 0) {
                Queue queue = shard.queues().find(address, source.length);
                return queue == null ? gone(redrive) : ofQueue(redrive, queue.redrive());
            }
            Room room = shard.streams().find(address, source.length);
            RoomGroups groups = room == null ? null : room.groups();
            Group group = groups == null ? null : find(groups, redrive.group());
            return group == null ? gone(redrive) : ofGroup(redrive, group.redrive());
        } finally {
            access.close();
        }
    }

    private static @Nullable Group find(RoomGroups groups, Bytes wanted) {
        for (Group each : groups.all()) {
            if (Bytes.of(each.name()).equals(wanted)) {
                return each;
            }
        }
        return null;
    }

    private static @Nullable CompletionEvent ofQueue(Watched redrive, RedriveStatus status) {
        if (status.active() && !status.halted()) {
            return null;
        }
        return event(redrive, status.halted(), status.redriven(), status.diedAgain());
    }

    private static @Nullable CompletionEvent ofGroup(Watched redrive, @Nullable RedriveJob job) {
        if (job == null) {
            return event(redrive, false, 0, 0);
        }
        if (job.isActive() && !job.isPaused()) {
            return null;
        }
        return event(redrive, job.isPaused(), job.redriven(), job.diedAgain());
    }

    private static CompletionEvent event(Watched redrive, boolean halted, long redriven, long diedAgain) {
        Map<String, Object> data = new LinkedHashMap<>();
        data.put("redriven", redriven);
        data.put("died_again", diedAgain);
        return event(redrive, data, halted ? "halted: the messages died again" : null);
    }

    private static CompletionEvent gone(Watched redrive) {
        return event(redrive, Map.of(), "it does not exist any more");
    }

    private static CompletionEvent event(Watched redrive, Map<String, Object> data, @Nullable String error) {
        String type = redrive.group().length() == 0 ? "queue" : "group";
        return new CompletionEvent(redrive.by(), "redrive", type, redrive.shown(), data, error);
    }
}
