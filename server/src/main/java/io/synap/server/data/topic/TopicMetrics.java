package io.synap.server.data.topic;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.stream.StreamGauges;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;

/**
 * The metrics of topics and exclusive groups. Called by the scraping thread. To bound cardinality, only the first
 * {@code seriesMax} series of a family keep their labels; the rest are summed under {@code other}.
 */
public final class TopicMetrics implements MetricSource {

    private static final String OTHER = "other";

    private final TopicGaugeSource gauges;
    private final int seriesMax;

    public TopicMetrics(DataNode node, int seriesMax) {
        this(new TopicGaugeReader(node), seriesMax);
    }

    TopicMetrics(TopicGaugeSource gauges, int seriesMax) {
        this.gauges = gauges;
        this.seriesMax = seriesMax;
    }

    @Override
    public void collect(MetricFamilies families) {
        collectGroups(families);
        BoundedSeries events = new BoundedSeries("topic", "partition");
        BoundedSeries bytes = new BoundedSeries("topic", "partition");
        BoundedSeries offsets = new BoundedSeries("topic", "partition");
        gauges.partitions(partition -> {
            Supplier<List<String>> labels = () -> List.of(partition.topic(), Integer.toString(partition.number()));
            events.add(partition.events(), labels);
            bytes.add(partition.bytes(), labels);
            offsets.add(partition.nextOffset(), labels);
        });
        families.gauge("partition_events", "Events in partitions.", events::write);
        families.gauge("partition_bytes", "Bytes of events in partitions.", bytes::write);
        families.gauge("partition_next_offset", "Next offsets of partitions.", offsets::write);
    }

    private void collectGroups(MetricFamilies families) {
        BoundedSeries members = new BoundedSeries("group", "topic");
        BoundedSeries lags = new BoundedSeries("group", "topic");
        BoundedSeries offsets = new BoundedSeries("group", "topic", "partition");
        gauges.groups(families.remoteTimeout(), group -> {
            members.add(group.members(), () -> List.of(group.name(), group.source()));
            lags.add(group.lag(), () -> List.of(group.name(), group.source()));
            for (int i = 0; i < group.committed().size(); i++) {
                int partition = i;
                offsets.add(
                        Math.max(0, group.committed().get(partition)),
                        () -> List.of(group.name(), group.source(), Integer.toString(partition)));
            }
        });
        families.gauge("consumer_group_members", "Members of exclusive groups.", members::write);
        // Label names and values alternate, so index 1 is the group and index 3 the topic.
        families.gauge(
                StreamGauges.GROUP_LAG,
                StreamGauges.GROUP_LAG_HELP,
                points -> lags.write(
                        (lag, group) -> StreamGauges.addLag(points, lag.longValue(), "exclusive", group[1], group[3])));
        families.gauge("consumer_group_committed_offset", "Committed offsets of exclusive groups.", offsets::write);
    }

    private record Series(long value, List<String> labels) {}

    /**
     * The series of one metric family. Only the exported series are kept, because groups can have millions of offsets.
     */
    private final class BoundedSeries {
        private final String[] labelNames;
        private final List<Series> exported = new ArrayList<>();
        private boolean hasOthers;
        private long othersSum;

        BoundedSeries(String... labelNames) {
            this.labelNames = labelNames;
        }

        void add(long value, Supplier<List<String>> labels) {
            if (exported.size() < seriesMax) {
                exported.add(new Series(value, labels.get()));
            } else {
                hasOthers = true;
                othersSum += value;
            }
        }

        void write(MetricFamilies.Points<Number> points) {
            exported.forEach(series -> points.add(series.value(), labels(series.labels())));
            if (hasOthers) {
                points.add(othersSum, labels(Collections.nCopies(labelNames.length, OTHER)));
            }
        }

        private String[] labels(List<String> values) {
            String[] labels = new String[2 * labelNames.length];
            for (int i = 0; i < labelNames.length; i++) {
                labels[2 * i] = labelNames[i];
                labels[2 * i + 1] = values.get(i);
            }
            return labels;
        }
    }
}
