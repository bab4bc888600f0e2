package io.synap.server.data.presence;

import io.synap.protocol.operation.BinaryNameEscaper;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Sends a room's changes to the subscribers of one event loop and encodes each change once. Confined to that loop, except
 * {@link #changed}.
 *
 * <p>A turn of the event loop sends a limited number of changes. If changes arrive faster, some are dropped and all
 * subscribers receive the number of members instead.
 */
final class PresenceFanOut {
    /** Maximum number of waiting changes. */
    static final int WAITING_MAX = 16_384;
    /** Approximate number of frames in a turn. */
    private static final int TURN_FRAMES = 4_096;

    private final PresenceService presence;
    private final Bytes name;
    private final String shown;
    private final Executor loop;
    private final PresenceService.Hold watching;
    private final Set<PresenceEventSender> views = new LinkedHashSet<>();

    /** Guarded by itself, as are the next two fields. */
    private final ArrayDeque<PresenceChange> waiting = new ArrayDeque<>();

    private boolean armed;
    private boolean overrun;

    PresenceFanOut(PresenceService presence, Bytes name, Executor loop) {
        this.presence = presence;
        this.name = name;
        this.shown = BinaryNameEscaper.of(name);
        this.loop = loop;
        this.watching = presence.watch(name, this::changed);
    }

    private void changed(PresenceChange change) {
        synchronized (waiting) {
            if (waiting.size() < WAITING_MAX) {
                waiting.add(change);
            } else {
                overrun = true;
            }
            if (armed) {
                return;
            }
            armed = true;
        }
        loop.execute(this::turn);
    }

    private void turn() {
        boolean more = true;
        int budget = TURN_FRAMES;
        while (more && budget > 0 && !views.isEmpty()) {
            List<PresenceChange> some = take(Math.max(1, budget / views.size()));
            more = !some.isEmpty();
            List<PresenceEventSender> present = List.copyOf(views);
            for (PresenceChange each : some) {
                SubscriptionEvent event = new PresenceEvent(shown, each);
                present.forEach(view -> view.send(event));
                budget -= present.size();
            }
        }
        end();
    }

    private List<PresenceChange> take(int most) {
        List<PresenceChange> some = new ArrayList<>();
        synchronized (waiting) {
            while (some.size() < most && !waiting.isEmpty()) {
                some.add(waiting.remove());
            }
        }
        return some;
    }

    private void end() {
        boolean again;
        boolean missed;
        synchronized (waiting) {
            again = !waiting.isEmpty() && !views.isEmpty();
            armed = again;
            missed = overrun && !again;
            overrun &= !missed;
            if (views.isEmpty()) {
                waiting.clear();
            }
        }
        for (PresenceEventSender each : List.copyOf(views)) {
            each.endTurn(missed);
        }
        if (again) {
            EventLoopTimeSlices.next(loop, this::turn);
        }
    }

    Bytes name() {
        return name;
    }

    void add(PresenceEventSender view) {
        views.add(view);
    }

    /** Removes a subscriber; true if it was the last one, which ends this feed. */
    boolean remove(PresenceEventSender view) {
        views.remove(view);
        if (views.isEmpty()) {
            watching.close();
            return true;
        }
        return false;
    }

    SubscriptionEvent missed() {
        return new PresenceEvent.Missed(shown, presence.count(name));
    }
}
