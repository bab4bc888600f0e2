package io.synap.server.data.topic;

import static io.synap.engine.stream.StreamRoom.Config.UNBOUNDED;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.event.RoomStatsSnapshot;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The statistics of rooms with more events than 32 bits can count. */
final class LargeRoomStatsTest {
    private static final long EVENTS = 5_000_000_000L;

    @Test
    void eventCountsAbove32BitsDoNotOverflow() {
        JsonResultEncoder out = new JsonResultEncoder(256);
        new RoomStatsSnapshot(
                        new RoomIdentity("r", 1),
                        10,
                        EVENTS - 10,
                        EVENTS,
                        "1-0",
                        0,
                        0,
                        EVENTS,
                        0,
                        0,
                        null,
                        UNBOUNDED,
                        false)
                .writeStats(out, 0);

        assertThat(new String(out.toArray(), StandardCharsets.UTF_8))
                .contains("\"total_published\":5000000000,", "\"dropped\":4999999990,");
    }

    @Test
    void consumerLagAboveIntegerMaxValueDoesNotOverflow() {
        PartitionStats partition = new PartitionStats(1, 0, EVENTS, EVENTS, 0, UNBOUNDED, 0);

        assertThat(partition.lag(2_000_000_000)).isEqualTo(3_000_000_000L);
    }
}
