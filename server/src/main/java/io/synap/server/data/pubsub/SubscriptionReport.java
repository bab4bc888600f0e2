package io.synap.server.data.pubsub;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.dispatch.PartialGather;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The subscriptions and counters of other shard groups. Immutable.
 *
 * @param patterns the requested channels with their subscription counts, and wildcard patterns with 0
 * @param omittedChannels the requested channels that did not fit into {@code patterns}
 * @param omittedWildcards the same for wildcard patterns
 * @param omittedFingerprints the {@link ChannelPattern#fingerprint}s of the omitted patterns, as far as they fit, if the
 *     request has no filter. Version 1.2 ignores this field
 */
record SubscriptionReport(
        long subscriptions,
        long published,
        long delivered,
        long slowConsumers,
        int omittedChannels,
        int omittedWildcards,
        Map<ChannelPattern, Integer> patterns,
        Optional<Bytes> omittedFingerprints) {
    static final SubscriptionReport EMPTY = new SubscriptionReport(0, 0, 0, 0, 0, 0, Map.of(), Optional.empty());

    /** The limit for the {@link ChannelPattern#heapBytes} in the reports of all groups, and for their fingerprints. */
    static final long BYTES_MAX = 8L << 20;

    /**
     * The sum of the reports, and the groups that it does not fully cover. The sum counts an omitted pattern once, and only
     * if neither this group nor a report names it.
     */
    record Merged(SubscriptionReport sum, List<Integer> missingGroups) {}

    /** A group is missing if it has omitted a pattern without a fingerprint. */
    static Merged merge(PartialGather<SubscriptionReport> reports, Stream<ChannelPattern> ownPatterns) {
        Set<Integer> missing = new TreeSet<>(reports.missingGroups());
        reports.responses().forEach((group, report) -> {
            if (report.fingerprints().count() < report.omittedChannels() + report.omittedWildcards()) {
                missing.add(group);
            }
        });
        Collection<SubscriptionReport> responses = reports.responses().values();
        SubscriptionReport sum = responses.stream().reduce(EMPTY, SubscriptionReport::plus);
        long[] omitted = responses.stream()
                .flatMapToLong(SubscriptionReport::fingerprints)
                .sorted()
                .toArray();
        return new Merged(omitted.length == 0 ? sum : sum.withOmitted(omitted, ownPatterns), List.copyOf(missing));
    }

    private LongStream fingerprints() {
        ByteBuffer encoded =
                ByteBuffer.wrap(omittedFingerprints.map(Bytes::toArray).orElse(new byte[0]));
        return LongStream.range(0, encoded.capacity() / Long.BYTES).map(i -> encoded.getLong((int) i * Long.BYTES));
    }

    /** Counts the distinct patterns among the sorted fingerprints that are not known by name. */
    private SubscriptionReport withOmitted(long[] omitted, Stream<ChannelPattern> ownPatterns) {
        long[] named = Stream.concat(ownPatterns, patterns.keySet().stream())
                .mapToLong(ChannelPattern::fingerprint)
                .sorted()
                .toArray();
        int channels = 0;
        int wildcards = 0;
        for (int i = 0; i < omitted.length; i++) {
            if ((i > 0 && omitted[i] == omitted[i - 1]) || Arrays.binarySearch(named, omitted[i]) >= 0) {
                continue;
            }
            if (ChannelPattern.isExactFingerprint(omitted[i])) {
                channels++;
            } else {
                wildcards++;
            }
        }
        return new SubscriptionReport(
                subscriptions, published, delivered, slowConsumers, channels, wildcards, patterns, Optional.empty());
    }

    /** Creates the report of this group, on its leader. */
    static SubscriptionReport of(PubSubService pubSub, PubSubRpcs.ReportRequest request) {
        Map<ChannelPattern, Integer> patterns = new HashMap<>();
        long bytes = 0;
        int omittedChannels = 0;
        int omittedWildcards = 0;
        List<ChannelPattern> selected = select(pubSub, request.filter()).toList();
        for (ChannelPattern pattern : selected) {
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
                patterns,
                request.filter().isPresent() || omittedChannels + omittedWildcards == 0
                        ? Optional.empty()
                        : Optional.of(
                                fingerprintsOfLast(selected, omittedChannels + omittedWildcards, request.bytesMax())));
    }

    private static Bytes fingerprintsOfLast(List<ChannelPattern> selected, int count, long bytesMax) {
        int fitting = (int) Math.min(count, bytesMax / Long.BYTES);
        ByteBuffer encoded = ByteBuffer.allocate(fitting * Long.BYTES);
        selected.subList(selected.size() - fitting, selected.size())
                .forEach(pattern -> encoded.putLong(pattern.fingerprint()));
        return Bytes.of(encoded.array());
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

    /** Adds the counters and the named patterns. */
    private SubscriptionReport plus(SubscriptionReport other) {
        Map<ChannelPattern, Integer> merged = new HashMap<>(patterns);
        other.patterns.forEach((pattern, count) -> merged.merge(pattern, count, Integer::sum));
        return new SubscriptionReport(
                subscriptions + other.subscriptions,
                published + other.published,
                delivered + other.delivered,
                slowConsumers + other.slowConsumers,
                /* omittedChannels= */ 0,
                /* omittedWildcards= */ 0,
                merged,
                Optional.empty());
    }

    /** The reported channels, or wildcard patterns, that have no subscriber in this group. */
    Stream<ChannelPattern> absentFrom(SubscriptionIndex index, boolean exact) {
        return patterns.keySet().stream().filter(pattern -> pattern.isExact() == exact && !index.contains(pattern));
    }
}
