package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.PatternRegistryFixture.NOW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PatternStatisticsTest {
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    private final PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 20);
    private final Random random = new Random(1);

    private List<JsonNode> buckets(String id, long width, long from, long to) {
        return fixture.details(id)
                .path("timeline")
                .valueStream()
                .filter(each -> each.path("width_ms").asLong() == width)
                .filter(each -> each.path("start_ms").asLong() >= from
                        && each.path("start_ms").asLong() < to)
                .toList();
    }

    @Test
    void timelineIsDownsampledFromMinutesToHoursToDays() {
        String id = "";
        for (long time = NOW - 100 * DAY; time < NOW; time += time < NOW - DAY ? HOUR : MINUTE) {
            id = fixture.add("tick", time, time);
        }
        assertThat(buckets(id, MINUTE, NOW - HOUR, NOW)).hasSize(60);
        assertThat(buckets(id, HOUR, NOW - 2 * DAY, NOW - 3 * HOUR)).hasSize(45);
        assertThat(buckets(id, DAY, NOW - 30 * DAY, NOW - 5 * DAY)).hasSize(25);
        assertThat(fixture.details(id).path("timeline").size()).isLessThan(330);
    }

    @Test
    void timelineKeepsOneMinuteResolutionDespiteWildlyWrongTimestamps() {
        long old = NOW - 2_000 * DAY;
        String id = "";
        for (int i = 0; i < 60 * 20; i++) {
            id = fixture.add("tick", old + i * 3_000L, NOW);
        }
        for (int i = 0; i < 60 * 50; i++) {
            long now = NOW + i * 1_200L;
            fixture.add("tick", now, now);
            fixture.add("tick", now + 9 * HOUR, now);
            fixture.add("tick", random.nextLong(1, 3 * NOW), now);
        }
        fixture.add("tick", Long.MAX_VALUE, NOW);
        fixture.restart();

        assertThat(buckets(id, MINUTE, NOW, NOW + HOUR))
                .hasSize(60)
                .allMatch(each -> each.path("count").asInt() == 50);
        assertThat(buckets(id, MINUTE, old, old + HOUR))
                .hasSize(60)
                .allMatch(each -> each.path("count").asInt() == 20);
        assertThat(fixture.details(id).path("last_seen_ms").asLong()).isLessThan(NOW + DAY);
        assertThat(fixture.stored.get(id)).hasSizeLessThan(6_000);
    }

    @Test
    void topValuesAndPercentilesAreEstimatedForVariablesWithManyDistinctValues() {
        String id = "";
        for (int i = 0; i < 10_000; i++) {
            id = fixture.add("get " + (i % 5 == 4 ? "/index.html" : "/item/" + i) + " took " + (i + 1) + " ms");
            if (i % 3_000 == 0) {
                fixture.restart();
            }
        }
        JsonNode paths = fixture.details(id).at("/variables/0");
        assertThat(paths.at("/top/0")).hasToString("{\"value\":\"/index.html\",\"count\":2000}");
        assertThat(paths.path("exact").asBoolean()).isFalse();
        assertThat(paths.path("distinct").asLong()).isCloseTo(8_001, withinPercentage(15));
        assertThat(paths.path("numbers").isNull()).isTrue();

        JsonNode times = fixture.details(id).at("/variables/1/numbers");
        assertThat(times.path("min").asDouble()).isEqualTo(1);
        assertThat(times.path("max").asDouble()).isEqualTo(10_000);
        assertThat(times.path("mean").asDouble()).isEqualTo(5_000.5);
        assertThat(times.path("p50").asDouble()).isCloseTo(5_000, withinPercentage(5));
        assertThat(times.path("p90").asDouble()).isCloseTo(9_000, withinPercentage(5));
    }

    @Test
    void durationsAreAggregatedInMillisecondsButIpAddressesAreNotTreatedAsNumbers() {
        String id = fixture.add("from 10.0.0.7:5432 on eth0 in 1.5 s at -0.25");
        fixture.add("from 10.0.0.7:5432 on eth1 in 300ms at -7");
        fixture.add("from 10.0.0.7:5432 on eth1 in 600 ms at 0");

        JsonNode variables = fixture.details(id).path("variables");
        assertThat(variables.at("/0/top/0/value").asText()).isEqualTo("10.0.0.7:5432");
        assertThat(variables.at("/0/numbers").isNull()).isTrue();
        assertThat(variables.at("/1/top/0/value").asText()).isEqualTo("eth1");
        assertThat(variables.at("/2/numbers").toString().replace("\"", ""))
                .isEqualTo("{count:3,unit:ms,min:300,max:1500,mean:800,p50:600,p90:1500,p99:1500}");
        assertThat(variables.at("/3/numbers/p50").asDouble()).isEqualTo(-0.25);
    }
}
