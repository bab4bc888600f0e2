package io.synap.server.call.pubsub;

import io.synap.server.call.SubscriptionEvent;
import io.synap.server.value.ResultEncoder;

/** Reports messages that were dropped at this point. */
final class DroppedMessagesEvent extends SubscriptionEvent {
    private final long dropped;

    DroppedMessagesEvent(long dropped) {
        super("gap", null);
        this.dropped = dropped;
    }

    @Override
    public int credit() {
        return 0;
    }

    @Override
    protected void members(ResultEncoder out) {
        out.name("dropped").number(dropped);
    }
}
