package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.server.Eventually;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A shard with sealed events migrates to a group of three voters, which fail. */
@Timeout(240)
@Tag("nightly")
class HistoryMigrationFailoverTest {
    private static final String ROOM = "orders";
    private static final int SHARD = TestCluster.shardOf(ROOM);
    private static final int EVENTS = 8;

    private ThreeVoterCluster target;
    private TestServer source;
    private List<HistoryFileId> files;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        target = new ThreeVoterCluster(folder);
        String leader = target.leader();
        Eventually.until(() -> target.node(leader).featureLevel().recorded() == FeatureLevel.MAX);
        source = target.addGroupWith(ROOM);
        assertThat(request("PUT", "/streams/orders", "{}")).startsWith("20");
        for (int number = 0; number < EVENTS; number++) {
            assertThat(request("POST", "/streams/orders/events", "{'data':'" + value(number) + "'}"))
                    .startsWith("20");
        }
        assertThat(request("PUT", "/streams/orders", "{'retention':{'memory_bytes':1}}"))
                .startsWith("20");
        MigrationProbe sealed = new MigrationProbe(source);
        Eventually.until(() -> !sealed.stored().isEmpty());
        files = sealed.stored();
    }

    @AfterEach
    void stop() throws Exception {
        source.close();
        target.close();
    }

    /** The followers cannot fetch the files from the leader, because it stops as soon as the shard has moved. */
    @Test
    void migratedSegmentFilesStayReadableIfTheTargetGroupsLeaderDies() {
        String leader = target.leader();
        List<MigrationProbe> followers =
                target.followers().stream().map(this::probe).toList();
        AtomicBoolean lacksFiles = new AtomicBoolean();
        probe(leader)
                .beforePiece(() -> lacksFiles.compareAndSet(
                        false,
                        followers.stream().anyMatch(each -> !each.stored().containsAll(files))));

        assertThat(move()).startsWith("200");
        target.stop(leader);

        assertThat(lacksFiles)
                .as("a voter lacks files while the shard is loaded")
                .isFalse();
        assertReads();
    }

    @Test
    void retriedMigrationReusesFilesAfterTargetLeaderChange() {
        String leader = target.leader();
        probe(leader).beforePiece(() -> {
            throw MigrationProbe.refusal();
        });
        assertThat(move()).startsWith("409");
        AtomicInteger chunks = new AtomicInteger();
        for (String each : ThreeVoterCluster.VOTERS) {
            probe(each).snapshotTwice();
        }
        target.transferTo(target.followers().getFirst());
        Eventually.until(() -> !target.leader().equals(leader));
        ThreeVoterCluster.VOTERS.forEach(each -> probe(each).beforeFileChunk(chunks::incrementAndGet));

        assertThat(move()).startsWith("200");

        assertThat(chunks).hasValue(0);
        assertReads();
    }

    @Test
    void migrationIsRejectedWhileTargetVoterIsDown() throws IOException {
        String down = target.followers().getFirst();
        target.stop(down);

        assertThat(move()).startsWith("409").contains(down + " of group 1", "start or remove it");

        assertThat(target.node(target.leader())
                        .engine()
                        .shard(SHARD)
                        .placement()
                        .state())
                .isEqualTo(State.AWAY);
        assertReads();
        target.start(down);
        assertThat(move()).startsWith("200");
        assertThat(probe(down).stored()).containsAll(files);
    }

    @Test
    void migrationInItsFinalPhaseCompletesEvenIfOneTargetNodeGoesDown() {
        AtomicBoolean refuses = new AtomicBoolean(true);
        probe(target.leader()).beforePiece(() -> {
            if (sourceState() == State.LEAVING && refuses.get()) {
                throw MigrationProbe.refusal();
            }
        });
        assertThat(move()).startsWith("409");
        target.stop(target.followers().getFirst());

        refuses.set(false);

        Eventually.until(() -> sourceState() == State.AWAY);
        assertReads();
    }

    private State sourceState() {
        return source.node().engine().shard(SHARD).placement().state();
    }

    private MigrationProbe probe(String member) {
        return new MigrationProbe(target.member(member));
    }

    private static String value(int number) {
        return ("event" + number).repeat(20_000);
    }

    private String move() {
        return request("POST", "/cluster/move", "{'shard':" + SHARD + ",'group':1}");
    }

    private String request(String method, String path, String json) {
        HttpResponse<String> response =
                target.request(target.leader(), method, path, json).join();
        return response.statusCode() + " " + response.body();
    }

    private void assertReads() {
        String page = request("GET", "/streams/orders/events?from=first&limit=" + EVENTS, "");
        for (int number = 0; number < EVENTS; number++) {
            assertThat(page.contains(value(number)))
                    .as("event %d in %.300s", number, page)
                    .isTrue();
        }
    }
}
