package io.synap.server.data.pubsub;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Objects;

/**
 * A channel or pattern for which a follower has subscribers. The follower reports it to the leader with a subscriber
 * count, instead of reporting each subscription.
 *
 * @param group the queue group, in which only one subscriber receives each message; empty for none
 * @param full if true, the reported count covers only the group's subscribers that have a backlog
 */
record ChannelInterest(ChannelPattern pattern, String group, boolean full) {
    static ChannelInterest of(PubSubSubscription subscription) {
        return new ChannelInterest(
                subscription.pattern(), Objects.requireNonNullElse(subscription.group(), ""), /* full= */ false);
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
