package io.synap.client.wire;

import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.util.Map;
import java.util.Optional;

/**
 * An event of a subscription. Immutable.
 *
 * @param subscription the name of the subscription
 * @param type for example "event", "message", "change", "gap", "end"
 * @param cursor the position after this event, if the subscription can be resumed
 */
public record WireEvent(String subscription, String type, Optional<String> cursor, Map<String, Value> members) {
    /** A member; the null value if there is no such member. */
    public Value get(String name) {
        return members.getOrDefault(name, Value.nothing());
    }

    /**
     * Reads an event without a frame.
     *
     * @param subscription the subscription's name if the event does not contain it
     * @throws BadFrameException if it is invalid
     */
    public static WireEvent read(String subscription, byte[] event) {
        return read(subscription, new ProtobufReader(event, 0, event.length, Frames.POLICY));
    }

    static WireEvent read(ProtobufReader in) {
        return read("", in);
    }

    private static WireEvent read(String defaultSubscription, ProtobufReader in) {
        String subscription = defaultSubscription;
        String type = "";
        Optional<String> cursor = Optional.empty();
        ProtobufReader all = in.copy();
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.EVENT_SUBSCRIPTION -> subscription = in.readString();
                case ProtobufTags.EVENT_TYPE -> type = in.readString();
                case ProtobufTags.EVENT_CURSOR -> cursor = Optional.of(in.readString());
                default -> in.skipField(tag);
            }
        }
        return new WireEvent(subscription, type, cursor, WireValue.members(all, ProtobufTags.EVENT_MEMBER));
    }
}
