package io.synap.scripts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class McpIT {
    @Test
    void serverWorksWithTheOfficialMcpClientsAndPassesTheMcpConformanceSuite() throws Exception {
        CheckoutProcessRunner.withNode("tests/mcp").assertTestsPass();
    }
}
