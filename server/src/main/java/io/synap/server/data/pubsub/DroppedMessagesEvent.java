package io.synap.server.data.pubsub;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;

/** The {@code gap} event, which tells a subscriber that messages were dropped at this point of its subscription. */
final class DroppedMessagesEvent extends SubscriptionEvent {
    private final long dropped;

    /** Whether an unknown number of additional messages may have been lost. */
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
    protected void writeFields(ResultEncoder out) {
        out.name("dropped").number(dropped);
        if (unknown) {
            out.name("unknown").flag(true);
        }
    }
}
