package io.synap.server.data.pubsub;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;

/** Reports messages that were dropped at this point. */
final class DroppedMessagesEvent extends SubscriptionEvent {
    private final long dropped;

    /** Whether further messages may be lost, which nobody has counted. */
    private final boolean unknown;

    DroppedMessagesEvent(long dropped, boolean unknown) {
        super("gap", null);
        this.dropped = dropped;
        this.unknown = unknown;
    }

    @Override
    public int credit() {
        return 0;
    }

    @Override
    protected void members(ResultEncoder out) {
        out.name("dropped").number(dropped);
        if (unknown) {
            out.name("unknown").flag(true);
        }
    }
}
