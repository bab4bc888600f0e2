package io.synap.server.extension.logs;

import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.util.Random;

/** Measures the HTTP latency of suggestions and listings, and the heap use, of a knowledge base with 10,000 entries. */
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
            LatencyAndHeapProbe.printLatency("the first suggestion", 1, () -> base.ids("disk"));
            System.out.printf("heap for each entry: %d bytes%n", (LatencyAndHeapProbe.heapBytes() - heap) / 10_000);
            LatencyAndHeapProbe.printLatency("a suggestion", 300, () -> {
                int question = random.nextInt(samples.questions.size());
                base.ids(samples.questions.get(question).text());
            });
            LatencyAndHeapProbe.printLatency("a page of the list", 100, () -> base.get("/knowledge"));
            LatencyAndHeapProbe.printLatency("a search in the list", 20, () -> base.get("/knowledge?search=disk"));
        }
    }
}
