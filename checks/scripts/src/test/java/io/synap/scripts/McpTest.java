package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class McpTest {
    @Test
    @Tag("ci")
    void officialClientsAndConformanceSuiteAcceptTheServer() throws Exception {
        assertThat(Script.withNode("checks/mcp").run("npm", "test")).containsPattern("Tests +\\d+ passed");
    }
}
