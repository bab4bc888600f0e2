package io.synap.engine.stream;

import java.util.IdentityHashMap;

/**
 * Predicts which sealed events the consumer group reads of a transaction will deliver. Confined to the dry run of that
 * transaction, which applies no operation, and so moves no group. A wrong prediction only causes a later cache miss.
 */
public final class GroupDeliveryForecast {
    /** The offsets at which the next read of a group continues. */
    static final class Position {
        long redeliveryOffset;
        long unreadOffset;
    }

    private final IdentityHashMap<SharedConsumerGroup, Position> positions = new IdentityHashMap<>();

    /** Whether an earlier command may have acknowledged events of the current command's rooms. */
    boolean mayFollowAck;

    public void setMayFollowAck(boolean mayFollow) {
        mayFollowAck = mayFollow;
    }

    Position position(SharedConsumerGroup group) {
        return positions.computeIfAbsent(group, _ -> new Position());
    }
}
