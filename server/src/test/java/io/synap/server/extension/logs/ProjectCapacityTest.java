package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
@Timeout(600)
class ProjectCapacityTest {
    @Test
    void hundredThousandLogAnalysesInOneProjectCanBeListedAfterARestart(@TempDir Path data) {
        String[] settings = {"persistence.enabled=true", "persistence.dir=" + data};
        String project;
        String oldest;
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            project = server.newProject();
            oldest = ProjectSeeder.addAnalyses(new AnalysisFixture(server, project));
        }
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            AnalysisFixture analyses = new AnalysisFixture(server, project);
            assertThat(analyses.get(oldest).has("result")).isTrue();
            assertThat(analyses.list("").path("data")).isNotEmpty();
            assertThat(analyses.list("name=n7").path("data")).hasSize(1);
            analyses.post("{'refresh':true,'wait':true}").ok();
            assertThat(analyses.start("{'search':'cart','refresh':true}")).isNotEmpty();
            JsonNode page = analyses.list("status=completed&name__startswith=n&count=true");
            assertThat(page.at("/metadata/total").asLong()).isEqualTo(ProjectSeeder.ANALYSES);
        }
    }

    @Test
    void hundredThousandLogPatternsInOneProjectCanBeListedByCategory() {
        try (LogServerFixture server = LogServerFixture.start()) {
            String project = server.newProject();
            String base = "/api/v1/projects/" + project;
            ProjectSeeder.addPatterns(server, project);
            // The second filter reads the cached classes.
            for (String query : List.of("", "category=infrastructure", "category=infrastructure", "")) {
                JsonNode page = server.get(base + "/patterns?" + query).ok();
                assertThat(page.at("/metadata/total").asLong()).as(query).isGreaterThan(90_000);
            }
            server.delete(base + "?hard=true").ok();
        }
    }
}
