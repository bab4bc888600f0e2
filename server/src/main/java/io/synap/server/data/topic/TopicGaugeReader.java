package io.synap.server.data.topic;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.operation.BinaryNameEscaper;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.TopicOperation.Source;
import io.synap.server.core.node.DataNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Metrics of topics and exclusive groups. Called by one scraping thread at a time. */
final class TopicGaugeReader implements TopicGaugeSource {
    private static final int PAGE = 256;

    private final DataNode node;

    TopicGaugeReader(DataNode node) {
        this.node = node;
    }

    /** Created for each scrape, because the scraping thread has no access of its own. */
    private TopicService commands() {
        return new TopicService(node.newAccessForMetrics(), TopicLimits.DEFAULTS);
    }

    private interface Names {
        List<Bytes> after(@Nullable Bytes name);
    }

    private static void each(Names names, Consumer<Bytes> action) {
        List<Bytes> page = names.after(null);
        while (!page.isEmpty()) {
            page.forEach(action);
            page = page.size() < PAGE ? List.of() : names.after(page.getLast());
        }
    }

    @Override
    public void groups(Consumer<Group> action) {
        ExclusiveGroupService groups = commands().groups();
        Map<Bytes, List<@Nullable PartitionStats>> topics = new HashMap<>();
        each(after -> groups.names(after, PAGE), name -> {
            ExclusiveGroupState group = groups.find(name);
            if (group != null) {
                action.accept(new Group(
                        BinaryNameEscaper.of(name),
                        BinaryNameEscaper.of(group.sourceName()),
                        group.members().size(),
                        lag(
                                group,
                                group.source() == Source.TOPIC
                                        ? topics.computeIfAbsent(group.sourceName(), _ -> partitions(groups, group))
                                        : partitions(groups, group)),
                        group.committed()));
            }
        });
    }

    private static List<@Nullable PartitionStats> partitions(ExclusiveGroupService groups, ExclusiveGroupState group) {
        List<@Nullable PartitionStats> partitions = new ArrayList<>();
        for (int partition = 0; partition < group.partitions(); partition++) {
            partitions.add(groups.findPartition(group, partition));
        }
        return partitions;
    }

    /** @param partitions shared by the groups of a topic, which can have been created again meanwhile */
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
        TopicService commands = commands();
        each(after -> commands.topicNames(after, PAGE), name -> {
            TopicState topic = commands.findTopicByName(name);
            int partitions = topic == null ? 0 : topic.partitions();
            for (int partition = 0; partition < partitions; partition++) {
                PartitionStats state = commands.find(TopicService.room(name, partition));
                if (state != null) {
                    action.accept(new Partition(
                            BinaryNameEscaper.of(name), partition, state.events(), state.bytes(), state.nextOffset()));
                }
            }
        });
    }
}
