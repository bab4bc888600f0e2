package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/** Fills projects through the store, because the API would take too long. The microbenchmarks use it too. No state. */
final class ProjectSeeder {
    static final int ANALYSES = 100_000;

    private ProjectSeeder() {}

    /** Adds about 100,000 patterns of the category infrastructure. */
    static void addPatterns(LogServerFixture server, String project) {
        Random random = new Random(1);
        Supplier<String> word = () -> new String(random.ints(7, 'g', 'z').toArray(), 0, 7);
        for (int batch = 0; batch < 20; batch++) {
            LogIngester ingester = new LogIngester(server.store(), project, "app", "http");
            for (int i = 0; i < 5_000; i++) {
                String message = word.get() + " " + word.get() + " " + word.get() + " timed out";
                ingester.add(RawLogLine.of("{\"level\":\"error\",\"message\":\"" + message + "\"}"));
            }
            assertThat(server.store().rooms(project).awaitCommit(ingester.commit("", true), Duration.ofMinutes(5)))
                    .isTrue();
        }
    }

    /** Adds one analysis and {@link #ANALYSES} copies, named n0, n1 and so on. Returns the id of the original. */
    static String addAnalyses(AnalysisFixture analyses) {
        JsonNode original = analyses.of(AnalysisFixture.log(10, ProjectSeeder::line));
        assertThat(fill(analyses).has("result")).isTrue();
        return original.path("id").asText();
    }

    private static String line(int i) {
        String service = List.of("cart", "stock", "search", "mail", "login", "ship", "bill")
                .get(i % 7);
        return i % 50 == 0
                ? "ERROR " + service + " cannot reach 10.0.0." + i % 9 + ": connection refused"
                : "INFO " + service + " has answered request " + i + " of user u" + i % 997 + " in " + i % 389 + " ms";
    }

    /** Stores copies of the project's one analysis and its result, each with its own id and name. */
    private static JsonNode fill(AnalysisFixture analyses) {
        LogProjectRooms project = analyses.server().store().rooms(analyses.project());
        ObjectNode state = SnakeCaseJson.read(
                project.analyses()
                        .read(ReadOptions.from(From.first()))
                        .events()
                        .getFirst()
                        .value(),
                ObjectNode.class);
        List<RoomEvent<byte[]>> result =
                project.analysisResults().read(ReadOptions.from(From.first())).events();
        for (int next = 0; next < ANALYSES; ) {
            long offset = project.analyses().info().nextOffset();
            long resultOffset = project.analysisResults().info().nextOffset();
            List<NewEvent<byte[]>> states = new ArrayList<>();
            List<NewEvent<byte[]>> results = new ArrayList<>();
            for (; next < ANALYSES && states.size() < 100; next++) {
                String id = analyses.project() + "-" + (offset + states.size()) + "-00000000";
                state.put("id", id).put("name", "n" + next).put("created_ms", System.currentTimeMillis());
                state.withObject("/state/outcome").put("offset", resultOffset + results.size());
                states.add(NewEvent.of(SnakeCaseJson.write(state)).key(id));
                results.add(NewEvent.of(result.getFirst().value()).key(id));
                results.add(NewEvent.of(result.getLast().value()).key(id + "/inventory"));
            }
            project.analysisResults().publishAll(results);
            project.analyses().publishAll(states);
        }
        return analyses.get(state.path("id").asText());
    }
}
