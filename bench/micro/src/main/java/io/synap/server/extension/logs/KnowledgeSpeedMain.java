package io.synap.server.extension.logs;

import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.util.Random;

/** Measures suggestions and lists over HTTP, and the heap, of a knowledge base with 10,000 entries. */
final class KnowledgeSpeedMain {
    private KnowledgeSpeedMain() {}

    public static void main(String[] arguments) throws IOException {
        KnowledgeSamples samples = new KnowledgeSamples();
        Random random = new Random(1);
        try (LogServerFixture server = LogServerFixture.start("logs.knowledge_entries_max=30000")) {
            KnowledgeBaseFixture base = KnowledgeBaseFixture.in(server);
            base.load(samples.entries);
            var _ = base.ids("disk");
            long heap = LatencyAndHeapProbe.heapBytes();
            samples.loadTenThousand(base, random);
            LatencyAndHeapProbe.latency("the first suggestion", 1, () -> base.ids("disk"));
            System.out.printf("heap for each entry: %d bytes%n", (LatencyAndHeapProbe.heapBytes() - heap) / 10_000);
            LatencyAndHeapProbe.latency("a suggestion", 300, () -> {
                int question = random.nextInt(samples.questions.size());
                base.ids(samples.questions.get(question).text());
            });
            LatencyAndHeapProbe.latency("a page of the list", 100, () -> base.get("/knowledge"));
            LatencyAndHeapProbe.latency("a search in the list", 20, () -> base.get("/knowledge?search=disk"));
        }
    }
}
