package io.synap.server.logs;

import io.synap.server.Folders;
import java.io.IOException;

/** Measures requests over HTTP to a project with 100,000 analyses, with persistence. */
final class AnalysisSpeedMain {
    private AnalysisSpeedMain() {}

    public static void main(String[] arguments) throws IOException {
        String[] settings = {"persistence.enabled=true", "persistence.dir=" + Folders.temporary("analyses")};
        String project;
        String oldest;
        try (LogServer server = LogServer.start(settings)) {
            project = server.newProject();
            oldest = FullProjects.addAnalyses(new Analyses(server, project));
        }
        long stopped = System.nanoTime();
        try (LogServer server = LogServer.start(settings)) {
            Analyses analyses = new Analyses(server, project);
            var _ = analyses.get(oldest);
            System.out.printf("restart and first result: %d ms%n", (System.nanoTime() - stopped) / 1_000_000);
            Measure.latency("the oldest result", 200, () -> analyses.get(oldest));
            Measure.latency("the first page", 20, () -> analyses.list(""));
            Measure.latency("a filter over all", 3, () -> analyses.list("name=n7"));
            Measure.latency("one more is completed", 20, () -> analyses.start("{'refresh':true,'wait':true}"));
            Measure.latency("one more is accepted", 20, () -> analyses.start("{'search':'cart','refresh':true}"));
            System.out.printf(
                    "kept %s, heap %d MB%n", analyses.list("").at("/metadata/kept"), Measure.heapBytes() >> 20);
        }
    }
}
