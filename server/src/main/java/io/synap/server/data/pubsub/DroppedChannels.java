package io.synap.server.data.pubsub;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The channels of the messages that did not reach another shard group. If there are too many to list, it stands for all
 * channels. Not thread-safe.
 */
final class DroppedChannels {
    /** The maximum total {@link ChannelPattern#heapBytes} of the listed channels, which allows about 1,800. */
    private static final long BYTES_MAX = 256 << 10;

    private final Set<ChannelPattern> channels = new LinkedHashSet<>();

    /** Above {@link #BYTES_MAX}, no further channel is listed. */
    private long bytes;

    void add(ForwardedPubSubMessage dropped) {
        byte[] name = dropped.message().channel();
        add(dropped.isSharded() ? ChannelPattern.shardChannel(name) : ChannelPattern.channel(name));
    }

    private void add(ChannelPattern channel) {
        if (bytes <= BYTES_MAX && channels.add(channel)) {
            bytes += channel.heapBytes();
        }
    }

    /** Adds all channels to the target, and removes them here. */
    void moveTo(DroppedChannels target) {
        channels.forEach(target::add);
        clear();
    }

    boolean isEmpty() {
        return channels.isEmpty();
    }

    void clear() {
        channels.clear();
        bytes = 0;
    }

    /** Returns the channels, or an empty list for all channels. */
    List<ChannelPattern> toList() {
        return bytes > BYTES_MAX ? List.of() : List.copyOf(channels);
    }
}
