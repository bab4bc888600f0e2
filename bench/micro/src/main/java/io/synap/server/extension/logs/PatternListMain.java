package io.synap.server.extension.logs;

import io.synap.server.extension.LogServerFixture;
import java.util.List;

/** Measures the list of 100,000 patterns over HTTP. The first filter by category classifies all of them. */
final class PatternListMain {
    private PatternListMain() {}

    public static void main(String[] arguments) {
        try (LogServerFixture server = LogServerFixture.start()) {
            String project = server.newProject();
            ProjectSeeder.addPatterns(server, project);
            for (String list : List.of("patterns", "patterns?category=infrastructure")) {
                String path = "/api/v1/projects/" + project + "/" + list;
                LatencyAndHeapProbe.printLatency(list, 3, () -> server.get(path).ok());
            }
        }
    }
}
