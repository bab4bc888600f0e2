package io.synap.server.data.topic;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.topology.SharedTopic;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Metrics of topics and exclusive groups. Called by one scraping thread at a time. */
final class TopicGaugeReader implements TopicGaugeSource {
    private static final int PAGE_SIZE = 256;

    private static final Logger LOG = LoggerFactory.getLogger(TopicGaugeReader.class);

    private final DataNode node;

    /** The statistics from the previous scrape, used when a shard group does not respond. */
    private volatile Map<Bytes, Optional<PartitionStats>> lastRemoteStats = Map.of();

    TopicGaugeReader(DataNode node) {
        this.node = node;
    }

    /** Creates a service for one scrape, because the scraping thread has no shard accessor of its own. */
    private TopicService newTopicService() {
        return new TopicService(node.newMetricsAccessor(), TopicLimits.DEFAULTS);
    }

    private interface NamePager {
        List<Bytes> after(@Nullable Bytes name);
    }

    private static void forEachName(NamePager names, Consumer<Bytes> action) {
        List<Bytes> page = names.after(null);
        while (!page.isEmpty()) {
            page.forEach(action);
            page = page.size() < PAGE_SIZE ? List.of() : names.after(page.getLast());
        }
    }

    @Override
    public void groups(Duration remoteTimeout, Consumer<Group> action) {
        long deadline = System.nanoTime() + remoteTimeout.toNanos();
        Map<Bytes, Optional<PartitionStats>> scrapeStats = new HashMap<>();
        ExclusiveGroupService groups = newTopicService()
                .withRemoteStats(rooms -> fetchRemoteStats(rooms, deadline, scrapeStats))
                .consumerGroups();
        Map<Bytes, List<@Nullable PartitionStats>> partitionsByTopic = new HashMap<>();
        forEachName(after -> groups.names(after, PAGE_SIZE), name -> {
            ExclusiveGroupState group = groups.find(name);
            if (group != null) {
                action.accept(new Group(
                        BinaryNameEscaper.escape(name),
                        BinaryNameEscaper.escape(group.sourceName()),
                        group.members().size(),
                        lag(
                                group,
                                group.source() == Source.TOPIC
                                        ? partitionsByTopic.computeIfAbsent(
                                                group.sourceName(), _ -> groups.findAllPartitionStats(group))
                                        : groups.findAllPartitionStats(group)),
                        group.committed()));
            }
        });
        lastRemoteStats = scrapeStats;
    }

    /**
     * Fetches partition statistics from other shard groups, and falls back to those of the previous scrape.
     *
     * @param deadline a {@link System#nanoTime} value
     * @param scrapeStats accumulates the results of this scrape
     */
    private RemotePartitionStats fetchRemoteStats(
            List<Bytes> rooms, long deadline, Map<Bytes, Optional<PartitionStats>> scrapeStats) {
        rooms.forEach(room -> scrapeStats.put(room, lastRemoteStats.getOrDefault(room, Optional.empty())));
        long remainingNanos = deadline - System.nanoTime();
        try {
            if (remainingNanos > 0) {
                scrapeStats.putAll(RemotePartitionStats.request(node.groups(), rooms)
                        .get(remainingNanos, TimeUnit.NANOSECONDS)
                        .byRoom());
            }
        } catch (ExecutionException | TimeoutException | SynapException e) {
            LOG.debug("the consumer lag uses the last known state of partitions in other shard groups", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return new RemotePartitionStats(scrapeStats);
    }

    /**
     * Returns the total lag of a group.
     *
     * @param partitions cached for all groups of the topic; its size may differ from the group's if the topic was
     *     recreated meanwhile
     */
    private static long lag(ExclusiveGroupState group, List<@Nullable PartitionStats> partitions) {
        long lag = 0;
        for (int partition = 0; partition < Math.min(group.partitions(), partitions.size()); partition++) {
            PartitionStats state = partitions.get(partition);
            lag += state == null ? 0 : state.lag(group.committed().get(partition));
        }
        return lag;
    }

    @Override
    public void partitions(Consumer<Partition> action) {
        TopicService topicService = newTopicService().withRemoteStats(rooms -> RemotePartitionStats.NONE);
        Map<Bytes, SharedTopic> shared = node.groups().sharedTopics().all();
        Consumer<Bytes> report = name -> report(topicService, name, action);
        // Report local topics first, and then the shared ones, which span shard groups and may be listed by name only
        // in another group.
        forEachName(
                after -> topicService.topicNames(after, PAGE_SIZE, name -> !isActive(shared.get(Bytes.of(name)))),
                report);
        shared.values().stream()
                .filter(TopicGaugeReader::isActive)
                .map(SharedTopic::name)
                .forEach(report);
    }

    private static boolean isActive(@Nullable SharedTopic topic) {
        return topic != null && topic.visible() != null;
    }

    /** Each shard group reports the partitions that it serves. */
    private static void report(TopicService topicService, Bytes name, Consumer<Partition> action) {
        TopicState topic;
        try {
            topic = topicService.findTopicByName(name);
        } catch (ShardNotServedException e) {
            return;
        }
        if (topic == null) {
            return;
        }
        List<@Nullable PartitionStats> partitions = topicService.allPartitionStats(topic);
        for (int partition = 0; partition < partitions.size(); partition++) {
            PartitionStats state = partitions.get(partition);
            if (state != null) {
                action.accept(new Partition(
                        BinaryNameEscaper.escape(name), partition, state.events(), state.bytes(), state.nextOffset()));
            }
        }
    }
}
