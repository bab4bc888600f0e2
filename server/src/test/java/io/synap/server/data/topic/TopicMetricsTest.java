package io.synap.server.data.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.config.MetricsConfig;
import io.synap.server.core.metrics.ExpositionFormat;
import io.synap.server.core.metrics.MetricSourceRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests the exported topic and consumer group metrics. */
class TopicMetricsTest {
    private static final TopicGaugeSource FIGURES = new TopicGaugeSource() {
        @Override
        public void groups(Duration remoteTimeout, Consumer<Group> action) {
            action.accept(new Group("a", "orders", 2, 7, List.of(10L, -1L)));
            action.accept(new Group("b", "orders", 1, 5, List.of(3L)));
            action.accept(new Group("c", "log", 4, 1, List.of(8L)));
        }

        @Override
        public void partitions(Consumer<Partition> action) {
            action.accept(new Partition("orders", 0, 4, 400, 14));
            action.accept(new Partition("orders", 1, 1, 100, 3));
        }
    };

    @Test
    void gaugesAreExportedPerGroupAndPartition() {
        assertThat(scrape(100))
                .contains("synap_consumer_group_members{group=\"a\",topic=\"orders\"} 2.0")
                .contains("synap_consumer_group_lag{group=\"c\",kind=\"exclusive\",room=\"log\",topic=\"log\"} 1.0")
                .contains("synap_consumer_group_committed_offset{group=\"a\",partition=\"0\",topic=\"orders\"} 10.0")
                .contains("synap_consumer_group_committed_offset{group=\"a\",partition=\"1\",topic=\"orders\"} 0.0")
                .contains("synap_partition_events{partition=\"0\",topic=\"orders\"} 4.0")
                .contains("synap_partition_bytes{partition=\"1\",topic=\"orders\"} 100.0")
                .contains("synap_partition_next_offset{partition=\"0\",topic=\"orders\"} 14.0")
                .noneMatch(line -> line.contains("other"));
    }

    @Test
    void seriesBeyondCardinalityLimitAreSummedIntoOneOverflowSeries() {
        List<String> lines = scrape(1);
        assertThat(lines)
                .contains(
                        "synap_consumer_group_lag{group=\"a\",kind=\"exclusive\",room=\"orders\",topic=\"orders\"} 7.0",
                        "synap_consumer_group_lag{group=\"other\",kind=\"exclusive\",room=\"other\",topic=\"other\"}"
                                + " 6.0")
                .contains("synap_partition_events{partition=\"other\",topic=\"other\"} 1.0")
                .noneMatch(line -> line.contains("\"b\"") || line.contains("\"c\""));
    }

    private static List<String> scrape(int seriesMax) {
        MetricsConfig config = new MetricsConfig(true, "synap_", Map.of(), false, seriesMax);
        try (MetricSourceRegistry telemetry = new MetricSourceRegistry(config, Path.of("."))) {
            telemetry.add(new TopicMetrics(FIGURES, seriesMax));
            return telemetry
                    .scrape(ExpositionFormat.PROMETHEUS)
                    .lines()
                    .filter(line -> line.startsWith("synap_consumer_group") || line.startsWith("synap_partition"))
                    .toList();
        }
    }
}
