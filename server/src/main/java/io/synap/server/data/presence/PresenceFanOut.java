package io.synap.server.data.presence;

import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Sends a room's changes to the subscribers of one event loop, and encodes each change once. Confined to that loop,
 * except for {@link #enqueue}.
 *
 * <p>Each time slice sends a limited number of changes. If changes arrive faster, some are dropped and all subscribers
 * receive the member count instead.
 */
final class PresenceFanOut {
    /** Maximum number of queued changes. */
    static final int QUEUED_CHANGES_MAX = 16_384;
    /** Approximate number of frames in a time slice. */
    private static final int FRAMES_PER_SLICE = 4_096;

    private final PresenceService presence;
    private final Bytes name;
    private final String displayName;
    private final Executor loop;
    private final PresenceService.Registration watch;
    private final Set<PresenceEventSender> senders = new LinkedHashSet<>();

    /** Guarded by itself, as are the next two fields. */
    private final ArrayDeque<PresenceChange> queue = new ArrayDeque<>();

    private boolean isDrainScheduled;
    private boolean hasOverflowed;

    PresenceFanOut(PresenceService presence, Bytes name, Executor loop) {
        this.presence = presence;
        this.name = name;
        this.displayName = BinaryNameEscaper.escape(name);
        this.loop = loop;
        this.watch = presence.watch(name, this::enqueue);
    }

    private void enqueue(PresenceChange change) {
        synchronized (queue) {
            if (queue.size() < QUEUED_CHANGES_MAX) {
                queue.add(change);
            } else {
                hasOverflowed = true;
            }
            if (isDrainScheduled) {
                return;
            }
            isDrainScheduled = true;
        }
        loop.execute(this::drain);
    }

    private void drain() {
        boolean hasMore = true;
        int budget = FRAMES_PER_SLICE;
        while (hasMore && budget > 0 && !senders.isEmpty()) {
            List<PresenceChange> batch = pollBatch(Math.max(1, budget / senders.size()));
            hasMore = !batch.isEmpty();
            List<PresenceEventSender> currentSenders = List.copyOf(senders);
            for (PresenceChange change : batch) {
                SubscriptionEvent event = new PresenceEvent(displayName, change);
                currentSenders.forEach(sender -> sender.send(event));
                budget -= currentSenders.size();
            }
        }
        finishSlice();
    }

    private List<PresenceChange> pollBatch(int countMax) {
        List<PresenceChange> batch = new ArrayList<>();
        synchronized (queue) {
            while (batch.size() < countMax && !queue.isEmpty()) {
                batch.add(queue.remove());
            }
        }
        return batch;
    }

    private void finishSlice() {
        boolean needsAnotherSlice;
        boolean missed;
        synchronized (queue) {
            needsAnotherSlice = !queue.isEmpty() && !senders.isEmpty();
            isDrainScheduled = needsAnotherSlice;
            missed = hasOverflowed && !needsAnotherSlice;
            hasOverflowed &= !missed;
            if (senders.isEmpty()) {
                queue.clear();
            }
        }
        for (PresenceEventSender sender : List.copyOf(senders)) {
            sender.endBatch(missed);
        }
        if (needsAnotherSlice) {
            EventLoopTimeSlices.scheduleNext(loop, this::drain);
        }
    }

    Bytes name() {
        return name;
    }

    void add(PresenceEventSender sender) {
        senders.add(sender);
    }

    /** Removes a subscriber. Returns true if it was the last one, which ends this fan-out. */
    boolean remove(PresenceEventSender sender) {
        senders.remove(sender);
        if (senders.isEmpty()) {
            watch.close();
            return true;
        }
        return false;
    }

    SubscriptionEvent missedEvent() {
        return new PresenceEvent.Missed(displayName, presence.memberCount(name));
    }
}
