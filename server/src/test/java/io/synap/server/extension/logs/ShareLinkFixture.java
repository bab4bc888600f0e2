package io.synap.server.extension.logs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture.Answer;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The share links of one analysis over HTTP. */
record ShareLinkFixture(AnalysisFixture analyses, String analysis) {
    /** A part of the report. */
    static final String SHOWN = "could not be charged";

    static final String PERSONAL = "ann.lee@example.com";

    record Link(String id, String path) {}

    static ShareLinkFixture of(AnalysisFixture analyses) {
        String log = AnalysisFixture.log(5, i -> "ERROR order " + i + " of " + PERSONAL + " " + SHOWN);
        return new ShareLinkFixture(analyses, analyses.of(log).path("id").asText());
    }

    /** @param more further members with single quotes, each after a comma */
    Answer post(String more, String... headers) {
        String json = "{'analysis_id':'" + analysis + "'" + more + "}";
        return analyses.server().post(analyses.path("/share"), json.replace('\'', '"'), headers);
    }

    Link create(String more) {
        JsonNode created = post(more).ok();
        return new Link(
                created.path("id").asText(),
                URI.create(created.path("url").asText()).getPath());
    }

    /** A missing node if it is not listed. */
    JsonNode listed(Link link) {
        return analyses.server()
                .get(analyses.path("/share?id=" + link.id()))
                .ok()
                .at("/data/0");
    }

    Answer revoke(Link link) {
        return analyses.server().delete(analyses.path("/share/" + link.id()));
    }

    /** The statuses of requests that are sent at the same time. */
    static List<Integer> together(int count, IntFunction<Answer> request) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<CompletableFuture<Answer>> all = IntStream.range(0, count)
                    .mapToObj(i -> CompletableFuture.supplyAsync(() -> request.apply(i), threads))
                    .toList();
            return all.stream().map(each -> each.join().status()).toList();
        }
    }
}
