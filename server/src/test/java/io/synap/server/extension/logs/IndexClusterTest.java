package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each member of a cluster has an index of its own. */
@Timeout(300)
@Tag("nightly")
class IndexClusterTest {
    private static final int MEMBERS = 3;
    private static final int LINES = 5000;

    @TempDir
    Path folder;

    private final List<LogServerFixture> members = new ArrayList<>();

    @AfterEach
    void stop() {
        members.forEach(LogServerFixture::close);
    }

    private void uploadAndAwaitAllMembers(SearchFixture project, int lines) {
        project.upload(IntStream.range(0, LINES).mapToObj(i -> "job " + i).toArray(String[]::new));
        // The metrics do not start an index.
        for (LogServerFixture member : members) {
            Eventually.untilAskingRarely(() -> indexed(member) >= lines);
        }
        project.await(lines);
        assertThat(members).map(IndexClusterTest::indexed).containsOnly((double) lines);
    }

    private static double indexed(LogServerFixture member) {
        return Double.parseDouble(
                member.get("/metrics").text().replaceFirst("(?s).*\nsynap_logs_indexed_records_total (\\S+).*", "$1"));
    }

    @Test
    void followersIndexEachRecordOnceAndServeSearchesAfterFailover() throws IOException {
        members.addAll(LogServerFixture.cluster(folder, MEMBERS));
        LogServerFixture any = members.getFirst();
        Eventually.untilAskingRarely(() -> any.get("/api/v1/projects").status() == 200);
        any.post("/api/v1/projects", "{\"id\":\"shop\"}").ok();
        SearchFixture project = new SearchFixture(any, "shop");
        uploadAndAwaitAllMembers(project, LINES);

        JsonNode leader = any.get("/api/v1/cluster").ok().path("leader");
        any.post("/api/v1/cluster/drain", "{\"node\":" + leader + "}").ok();
        Eventually.untilAskingRarely(() -> project.ask("/search/index").status() == 200);
        assertThat(project.find("4711")).containsExactly("job 4711");
        uploadAndAwaitAllMembers(project, 2 * LINES);
    }
}
