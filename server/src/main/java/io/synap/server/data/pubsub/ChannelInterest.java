package io.synap.server.data.pubsub;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Objects;

/**
 * A subscription interest, which a member registers with the leader once for all its subscribers.
 *
 * @param group the queue group; empty for none
 * @param full whether the interest counts only the subscribers of the queue group that have a backlog
 */
record ChannelInterest(ChannelPattern pattern, String group, boolean full) {
    static ChannelInterest of(PubSubSubscription subscription) {
        return new ChannelInterest(subscription.pattern(), Objects.requireNonNullElse(subscription.group(), ""), false);
    }

    ChannelInterest withFull(boolean onlyFull) {
        return new ChannelInterest(pattern, group, onlyFull);
    }

    void writeTo(DataOutputStream out) throws IOException {
        pattern.writeTo(out);
        out.writeUTF(group);
        out.writeBoolean(full);
    }

    static ChannelInterest read(DataInputStream in) throws IOException {
        return new ChannelInterest(ChannelPattern.read(in), in.readUTF(), in.readBoolean());
    }
}
