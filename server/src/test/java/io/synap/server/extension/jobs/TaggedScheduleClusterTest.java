package io.synap.server.extension.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Schedules whose type has its queue in another shard group than the schedule. */
@Tag("nightly")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TaggedScheduleClusterTest {
    private static final String NO_LOGS = "logs.enabled=false";

    @Test
    void otherGroupGetsItsTicksAndItsOutageMakesNoOtherScheduleMissOne(@TempDir Path folder) throws IOException {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(LongElectionTimeout::start, folder, NO_LOGS)) {
            String member = cluster.followers().getFirst();
            try (TestServer _ = cluster.addGroupWith("{far}", NO_LOGS)) {
                for (String type : List.of("{far}mail", "mail")) {
                    var _ = cluster.call(member, "jobs.create_type", "{'type':'" + type + "','handler':'worker'}");
                }
                var _ = cluster.call(
                        member, "jobs.create_schedule", "{'id':'far','type':'{far}mail','cron':'@every 1s'}");
                long tick = awaitTickAfter(cluster, member, "far", 0)
                        .path("last_tick_ms")
                        .asLong();

                String id = "{far}mail:far@" + Instant.ofEpochMilli(tick);
                assertThat(cluster.call(member, "jobs.list_runs", "{'schedule':'far'}")
                                .findValuesAsText("id"))
                        .contains(id);
            }

            long outageMillis = cluster.call(
                            member,
                            "jobs.create_schedule",
                            "{'id':'near','type':'mail','cron':'@every 1s','missed':'skip','late_ms_max':4000}")
                    .path("created_ms")
                    .asLong();
            assertThat(awaitTickAfter(cluster, member, "near", outageMillis + 5000)
                            .has("last_missed_ms"))
                    .isFalse();
            listsAndCleanupOmitTheUnavailableType(cluster, member);
        }
    }

    private static void listsAndCleanupOmitTheUnavailableType(ThreeVoterCluster cluster, String member) {
        JsonNode types = cluster.call(member, "jobs.list", "{'handler':'worker'}");
        assertThat(types.findValuesAsText("type")).containsExactlyInAnyOrder("mail", "{far}mail");
        assertThat(types.findParents("waiting"))
                .extracting(type -> type.path("type").asText())
                .containsExactly("mail");

        JsonNode runs = cluster.call(member, "jobs.list_runs", "{}");
        assertThat(runs.findValuesAsText("type")).containsOnly("mail");
        assertThat(runs.path("truncated").asBoolean()).isTrue();

        JsonNode cleanup = cluster.call(member, "jobs.run", "{'type':'CLEANUP_LOGS','wait_ms':20000}");
        assertThat(cleanup.at("/result/unavailable_types").asInt()).isEqualTo(1);
    }

    private static JsonNode awaitTickAfter(ThreeVoterCluster cluster, String member, String id, long millis) {
        String lookup = "{'id':'" + id + "'}";
        Eventually.untilAskingRarely(() -> cluster.call(member, "jobs.get_schedule", lookup)
                        .path("last_tick_ms")
                        .asLong()
                > millis);
        return cluster.call(member, "jobs.get_schedule", lookup);
    }
}
