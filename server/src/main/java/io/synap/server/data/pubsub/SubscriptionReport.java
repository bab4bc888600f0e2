package io.synap.server.data.pubsub;

import io.synap.protocol.resp.Glob;
import io.synap.server.core.dispatch.PartialGather;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The subscriptions and counters of other shard groups. Immutable.
 *
 * @param patterns the requested channels with their subscription counts, and wildcard patterns with 0
 * @param omittedChannels the requested channels that did not fit into {@code patterns}
 * @param omittedWildcards the same for wildcard patterns
 */
record SubscriptionReport(
        long subscriptions,
        long published,
        long delivered,
        long slowConsumers,
        int omittedChannels,
        int omittedWildcards,
        Map<ChannelPattern, Integer> patterns) {
    static final SubscriptionReport EMPTY = new SubscriptionReport(0, 0, 0, 0, 0, 0, Map.of());

    /** The limit for the {@link ChannelPattern#heapBytes} in the reports of all groups together. */
    static final long BYTES_MAX = 8L << 20;

    /** The sum of the reports, and the groups that it does not fully cover. */
    record Merged(SubscriptionReport sum, List<Integer> missingGroups) {}

    /** @param needsNames whether a group that has omitted channels counts as missing */
    static Merged merge(PartialGather<SubscriptionReport> reports, boolean needsNames) {
        Set<Integer> missing = new TreeSet<>(reports.missingGroups());
        reports.responses().forEach((group, report) -> {
            if (needsNames && report.omittedChannels() > 0) {
                missing.add(group);
            }
        });
        return new Merged(
                reports.responses().values().stream().reduce(EMPTY, SubscriptionReport::plus), List.copyOf(missing));
    }

    /** Creates the report of this group, on its leader. */
    static SubscriptionReport of(PubSubService pubSub, PubSubRpcs.ReportRequest request) {
        Map<ChannelPattern, Integer> patterns = new HashMap<>();
        long bytes = 0;
        int omittedChannels = 0;
        int omittedWildcards = 0;
        for (ChannelPattern pattern : select(pubSub, request.filter()).toList()) {
            bytes += pattern.heapBytes();
            if (bytes <= request.bytesMax()) {
                patterns.put(
                        pattern,
                        pattern.isExact() ? pubSub.channelSubscriptionCount(pattern.bytes(), /* sharded= */ false) : 0);
            } else if (pattern.isExact()) {
                omittedChannels++;
            } else {
                omittedWildcards++;
            }
        }
        return new SubscriptionReport(
                pubSub.subscriptionCount(),
                pubSub.publishedCount(),
                pubSub.deliveryCount(),
                pubSub.slowConsumerCount(),
                omittedChannels,
                omittedWildcards,
                patterns);
    }

    private static Stream<ChannelPattern> select(PubSubService pubSub, Optional<ChannelPattern> filter) {
        if (filter.isEmpty()) {
            return pubSub.index().patterns().filter(pattern -> pattern.kind() != ChannelPattern.Kind.SHARD_CHANNEL);
        }
        if (filter.get().isExact()) {
            return filter.stream();
        }
        Glob glob = new Glob(filter.get().bytes());
        return pubSub.index()
                .patterns()
                .filter(pattern -> pattern.kind() == ChannelPattern.Kind.CHANNEL && glob.matches(pattern.latin1()));
    }

    SubscriptionReport plus(SubscriptionReport other) {
        Map<ChannelPattern, Integer> merged = new HashMap<>(patterns);
        other.patterns.forEach((pattern, count) -> merged.merge(pattern, count, Integer::sum));
        return new SubscriptionReport(
                subscriptions + other.subscriptions,
                published + other.published,
                delivered + other.delivered,
                slowConsumers + other.slowConsumers,
                omittedChannels + other.omittedChannels,
                omittedWildcards + other.omittedWildcards,
                merged);
    }

    /** The reported channels, or wildcard patterns, that have no subscriber in this group. */
    Stream<ChannelPattern> absentFrom(SubscriptionIndex index, boolean exact) {
        return patterns.keySet().stream().filter(pattern -> pattern.isExact() == exact && !index.contains(pattern));
    }
}
