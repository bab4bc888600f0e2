package io.synap.server.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
@Timeout(600)
class FullProjectsTest {
    @Test
    void aHundredThousandAnalysesAreFoundAfterARestart(@TempDir Path data) {
        String[] settings = {"persistence.enabled=true", "persistence.dir=" + data};
        String project;
        String oldest;
        try (LogServer server = LogServer.start(settings)) {
            project = server.newProject();
            oldest = FullProjects.addAnalyses(new Analyses(server, project));
        }
        try (LogServer server = LogServer.start(settings)) {
            Analyses analyses = new Analyses(server, project);
            assertThat(analyses.get(oldest).has("result")).isTrue();
            assertThat(analyses.list("").path("data")).isNotEmpty();
            assertThat(analyses.list("name=n7").path("data")).hasSize(1);
            analyses.post("{'refresh':true,'wait':true}").ok();
            assertThat(analyses.start("{'search':'cart','refresh':true}")).isNotEmpty();
            JsonNode page = analyses.list("status=completed&name__startswith=n&count=true");
            assertThat(page.at("/metadata/total").asLong()).isEqualTo(FullProjects.ANALYSES);
        }
    }

    @Test
    void aHundredThousandPatternsAreListedByCategory() {
        try (LogServer server = LogServer.start()) {
            String project = server.newProject();
            String base = "/api/v1/projects/" + project;
            FullProjects.addPatterns(server, project);
            // The second filter reads the cached classes.
            for (String query : List.of("", "category=infrastructure", "category=infrastructure", "")) {
                JsonNode page = server.get(base + "/patterns?" + query).ok();
                assertThat(page.at("/metadata/total").asLong()).as(query).isGreaterThan(90_000);
            }
            server.delete(base + "?hard=true").ok();
        }
    }
}
