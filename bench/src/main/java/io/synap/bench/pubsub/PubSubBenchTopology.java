package io.synap.bench.pubsub;

import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The channels and subscriptions of a benchmark. All channels have names of the same length, and so have all
 * subscriptions, so all messages have the same length too. Immutable.
 *
 * @param channels the channels, which are used in turn
 * @param subscriptions the subscriptions of every subscriber; each channel matches exactly one
 * @param patterns whether the subscriptions are patterns
 * @param matching the index of the pattern that the only channel matches; without patterns, channels and subscriptions
 * are the same
 */
public record PubSubBenchTopology(List<String> channels, List<String> subscriptions, boolean patterns, int matching) {
    public PubSubBenchTopology {
        channels = List.copyOf(channels);
        subscriptions = List.copyOf(subscriptions);
    }

    public static PubSubBenchTopology oneChannel() {
        return channels(1);
    }

    public static PubSubBenchTopology channels(int count) {
        List<String> names = names("channel.%05d", count);
        return new PubSubBenchTopology(names, names, /* patterns= */ false, 0);
    }

    /** Creates a topology with this many patterns, of which only the middle one matches the channel. */
    public static PubSubBenchTopology patterns(int count) {
        String channel = String.format(Locale.ROOT, "news.%05d.today", count / 2);
        return new PubSubBenchTopology(List.of(channel), names("news.%05d.*", count), /* patterns= */ true, count / 2);
    }

    private static List<String> names(String format, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> String.format(Locale.ROOT, format, i))
                .toList();
    }

    /** The index of the subscription for a channel. */
    int subscriptionOf(int channel) {
        return patterns ? matching : channel;
    }
}
