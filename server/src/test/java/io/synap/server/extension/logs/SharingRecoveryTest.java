package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.logs.ShareLinkFixture.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Share links across a restart, a change of the settings and a change of the leader. */
@Timeout(300)
@Tag("ci")
class SharingRecoveryTest {
    @TempDir
    Path folder;

    @Test
    void viewCountsSurviveARestartAndSharingCanBeDisabled() {
        String data = "persistence.dir=" + folder;
        ShareLinkFixture shares;
        Link link;
        try (LogServerFixture server =
                LogServerFixture.start("persistence.enabled=true", data, "http.public_url=https://logs.test/")) {
            shares = ShareLinkFixture.of(AnalysisFixture.of(server));
            assertThat(shares.post("").ok().path("url").asText()).startsWith("https://logs.test/shared/");
            link = shares.create(",'max_views':1");
            assertThat(server.post(link.path(), "").status()).isEqualTo(200);
        }
        try (LogServerFixture server = LogServerFixture.start("persistence.enabled=true", data, "logs.sharing=false")) {
            ShareLinkFixture again = new ShareLinkFixture(
                    new AnalysisFixture(server, shares.analyses().project()), shares.analysis());
            assertThat(again.listed(link).path("status").asText()).isEqualTo("used_up");
            assertThat(server.get(link.path()).code()).isEqualTo("SHARING_OFF");
            assertThat(again.post("").code()).isEqualTo("SHARING_OFF");
            again.revoke(link).ok();
        }
    }

    @Test
    @Tag("nightly")
    void shareLinkViewLimitIsEnforcedAcrossNodesAndAfterFailover() throws IOException {
        List<LogServerFixture> members = LogServerFixture.cluster(folder, 3);
        try {
            LogServerFixture any = members.getFirst();
            Eventually.untilAskingRarely(() -> any.get("/api/v1/projects").status() == 200);
            any.post("/api/v1/projects", "{\"id\":\"shop\"}").ok();
            ShareLinkFixture shares = ShareLinkFixture.of(new AnalysisFixture(any, "shop"));
            Link link = shares.create(",'max_views':5,'password':'open sesame'");
            for (LogServerFixture member : members) {
                assertThat(member.post(link.path() + "?stale=true", "password=open+sesame")
                                .text())
                        .contains(ShareLinkFixture.SHOWN);
                assertThat(member.get(link.path() + "?stale=true").code()).isEqualTo("SHARE_PASSWORD");
            }

            JsonNode leader = any.get("/api/v1/cluster").ok().path("leader");
            any.post("/api/v1/cluster/drain", "{\"node\":" + leader + "}").ok();
            for (LogServerFixture member : members) {
                Eventually.untilAskingRarely(
                        () -> member.get(link.path(), "accept", "text/html").status() == 200);
            }

            assertThat(any.get("/api/v1/cluster").ok().path("leader")).isNotEqualTo(leader);
            assertThat(ShareLinkFixture.together(9, i -> members.get(i % 3).post(link.path(), "password=open+sesame")))
                    .containsOnly(200, 410)
                    .filteredOn(status -> status == 200)
                    .hasSize(2);
        } finally {
            members.forEach(LogServerFixture::close);
        }
    }
}
