package io.synap.server.extension.logs;

import io.synap.server.TempDirectories;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;

/** Measures requests over HTTP to a project with 100,000 analyses, with persistence. */
final class AnalysisSpeedMain {
    private AnalysisSpeedMain() {}

    public static void main(String[] arguments) throws IOException {
        String[] settings = {
            "persistence.enabled=true",
            "persistence.fsync=everysec",
            "persistence.dir=" + TempDirectories.temporary("analyses")
        };
        String project;
        String oldest;
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            project = server.newProject();
            oldest = ProjectSeeder.addAnalyses(new AnalysisFixture(server, project));
        }
        long stopped = System.nanoTime();
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            AnalysisFixture analyses = new AnalysisFixture(server, project);
            var _ = analyses.get(oldest);
            System.out.printf("restart and first result: %d ms%n", (System.nanoTime() - stopped) / 1_000_000);
            LatencyAndHeapProbe.printLatency("the oldest result", 200, () -> analyses.get(oldest));
            LatencyAndHeapProbe.printLatency("the first page", 20, () -> analyses.list(""));
            LatencyAndHeapProbe.printLatency("a filter over all", 3, () -> analyses.list("name=n7"));
            LatencyAndHeapProbe.printLatency(
                    "one more is completed", 20, () -> analyses.start("{'refresh':true,'wait':true}"));
            LatencyAndHeapProbe.printLatency(
                    "one more is accepted", 20, () -> analyses.start("{'search':'cart','refresh':true}"));
            System.out.printf(
                    "kept %s, heap %d MB%n",
                    analyses.list("").at("/metadata/kept"), LatencyAndHeapProbe.heapBytes() >> 20);
        }
    }
}
