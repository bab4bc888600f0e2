package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.logs.Analysis;
import io.synap.client.logs.BlockingLogs;
import io.synap.client.logs.Evidence;
import io.synap.client.logs.Explanation;
import io.synap.client.logs.LogFilter;
import io.synap.client.logs.LogPattern;
import io.synap.client.logs.LogProject;
import io.synap.client.logs.LogRecord;
import io.synap.client.logs.SearchPage;
import io.synap.client.logs.Share;
import io.synap.client.logs.Solution;
import io.synap.client.logs.TailItem;
import io.synap.client.logs.Ticket;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Log analysis with the Java client, over a WebSocket and in the process. */
@Timeout(120)
final class LogClientTest {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final LogFilter ALL = LogFilter.all();
    private static final LogFilter ERRORS = ALL.where("level", "gte", "error");
    private static final String FAILURE = """
        {"level":"error","message":"payment 17 was declined by the bank","trace_id":"4bf92f35","region":"süd"}\
        """;

    private static final LogServerFixture server = LogServerFixture.shared();
    private static final SynapClient remote = SynapClient.connect("127.0.0.1:" + server.port());

    @AfterAll
    static void stop() {
        remote.close();
    }

    private static BlockingLogs logs(boolean embedded) {
        return (embedded ? server.client() : remote).logs().blocking();
    }

    private static Analysis analyse(BlockingLogs logs, String project) {
        return logs.awaitAnalysis(
                project, logs.startAnalysis(project, "today", ALL).id(), SOON);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ingestedLinesAreQueryableAsRecordsAndPatterns(boolean embedded) {
        BlockingLogs logs = logs(embedded);
        String project = LogServerFixture.newId();
        LogProject created = logs.createProject(project);
        assertThat(logs.getOrCreateProject(project)).isFalse();
        assertThat(logs.project(project)).isEqualTo(created);
        assertThat(logs.projects(ALL.where("id", project))).containsExactly(created);
        List<String> orders =
                IntStream.range(0, 450).mapToObj(i -> "order " + i + " is paid").toList();
        assertThat(logs.send(project, "till", orders).accepted()).isEqualTo(450);
        assertThat(logs.send(project, "bank", List.of(FAILURE, "x ".repeat(40_000)))
                        .accepted())
                .isEqualTo(2);

        Analysis analysis = analyse(logs, project);
        assertThat(analysis.records()).hasValue(452);
        assertThat(analysis.result().orElseThrow().get("summary").get("errors").integer())
                .isEqualTo(1);
        assertThat(logs.awaitAnalysis(project, analysis.id(), SOON).status()).isEqualTo("completed");
        assertThat(logs.analyses(project, ALL)).extracting(Analysis::name).containsExactly("today");
        assertThat(logs.records(project, ALL.where("source", "till")).map(LogRecord::message))
                .containsExactlyElementsOf(orders.reversed());
        assertThat(logs.records(project, ALL.to(Instant.EPOCH))).isEmpty();
        LogRecord failure = logs.records(
                        project, ALL.where("attributes.region", "süd").containing("declined"))
                .findFirst()
                .orElseThrow();
        assertThat(failure.body()).isEqualTo(FAILURE);
        assertThat(failure.attributes()).containsEntry("region", "süd");
        LogPattern frequent =
                logs.patterns(project, ALL.orderBy("count", true)).findFirst().orElseThrow();
        assertThat(frequent.count() + " " + frequent.template()).isEqualTo("450 order <*> is paid");

        Eventually.untilAskingRarely(
                () -> logs.search(project, "declined", ERRORS, 10).records().equals(List.of(failure)));
        SearchPage first = logs.search(project, "paid", ALL, 400);
        SearchPage second =
                logs.search(project, "paid", ALL.after(first.cursor().orElseThrow()), 400);
        assertThat(second.records()).hasSize(50).doesNotContainAnyElementsOf(first.records());
        assertThat(second.cursor()).isEmpty();

        assertThatThrownBy(
                        () -> logs.records(project, ALL.where("lvel", "error")).count())
                .hasMessageContaining("lvel");
        assertThatThrownBy(() -> logs.startAnalysis(project, "", ALL.where("lvel", "error")))
                .hasMessageContaining("lvel");
        assertThatThrownBy(() -> logs.awaitAnalysis(project, project + "-9-00000000", SOON))
                .hasMessageContaining("ANALYSIS_NOT_FOUND");
        logs.deleteProject(project, true);
        assertThatThrownBy(() -> logs.project(project)).hasMessageContaining("PROJECT_NOT_FOUND");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void liveTailFiltersLogRecordsAndResumesFromCursorOrTimestamp(boolean embedded) {
        BlockingLogs logs = logs(embedded);
        String project = server.newProject();
        TailItem.Logged first;
        try (LiveItems<TailItem> items = Live.items(logs.async().tail(project, ERRORS))) {
            logs.send(project, "bank", List.of("all is well", FAILURE, FAILURE.replace("17", "18")));
            first = (TailItem.Logged) items.next();
            assertThat(first.record().body()).isEqualTo(FAILURE);
        }
        for (LogFilter start :
                List.of(ERRORS.after(first.cursor()), ERRORS.from(Instant.EPOCH).containing("18"))) {
            try (LiveItems<TailItem> items = Live.items(logs.async().tail(project, start))) {
                assertThat(((TailItem.Logged) items.next()).record().message()).startsWith("payment 18");
            }
        }
    }

    @Test
    void awaitAnalysisEndsOnTimeoutOrCancellation() {
        try (LogServerFixture idle = LogServerFixture.start("logs.worker_threads=0")) {
            BlockingLogs logs = idle.client().logs().blocking();
            String project = idle.newProject();
            logs.send(project, "bank", List.of(FAILURE));
            String id = logs.startAnalysis(project, "", ALL).id();
            assertThatThrownBy(() -> logs.awaitAnalysis(project, id, Duration.ofMillis(20)))
                    .hasMessageContaining("DEADLINE_PASSED");
            idle.delete("/api/v1/projects/" + project + "/analyses/" + id).ok();
            assertThat(logs.awaitAnalysis(project, id, SOON).status()).isEqualTo("cancelled");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loggedErrorIsAnalysedAndReportCanBeShared(boolean embedded) {
        BlockingLogs logs = logs(embedded);
        String project = server.newProject();
        logs.send(project, "bank", List.of(FAILURE));
        String analysis = analyse(logs, project).id();
        String pattern = logs.patterns(project, ALL).findFirst().orElseThrow().id();

        Solution solution = logs.addSolution(
                project, "Declined", "payment 1 was declined by the bank", "No credit.", "Ask for another card.");
        assertThat(logs.solutions(project, ALL)).containsExactly(solution);
        Solution suggested =
                logs.suggest(project, "payment 5 was declined by the bank", 1).getFirst();
        assertThat(suggested.id()).isEqualTo(solution.id());
        logs.vote(project, solution.id(), false);
        assertThat(logs.suggest(project, "payment 5 was declined by the bank", 1)
                        .getFirst()
                        .score())
                .isLessThan(suggested.score());

        List<Explanation> answers = List.of(
                logs.explain(project, "payment 5 was declined by the bank"),
                logs.explainPattern(project, pattern),
                logs.chat(project, analysis, List.of("Is all well?", "No.", "Why was the payment declined?")));
        assertThat(answers).allSatisfy(answer -> {
            assertThat(answer.text()).contains("Ask for another card.");
            assertThat(answer.solutionIds()).contains(solution.id());
            assertThat(answer.model()).isEmpty();
            assertThat(answer.notice()).isPresent();
        });

        Evidence evidence = logs.context(project, analysis, Evidence.Tier.MINIMAL, Optional.empty());
        assertThat(evidence.tokens()).isBetween(1L, 800L);
        assertThat(evidence.data().toString()).contains("declined");
        Ticket ticket = logs.createTicket(project, "Payments fail", "Since today.", List.of(pattern));
        assertThat(ticket.patternIds()).containsExactly(pattern);
        assertThat(logs.tickets(project, ALL.where("status", "open"))).containsExactly(ticket);
        assertThat(logs.updateTicket(project, ticket.id(), "resolved").status()).isEqualTo("resolved");

        Share share = logs.share(project, analysis, Duration.ofHours(1), Optional.empty());
        String path = URI.create(share.url().orElseThrow()).getPath();
        assertThat(share.toString()).doesNotContain(path);
        assertThat(server.get(path).text()).contains("declined");
        assertThat(logs.shares(project, ALL)).extracting(Share::views).containsExactly(1L);
        assertThat(logs.revokeShare(project, share.id()).status()).isEqualTo("revoked");
        String locked = logs.share(project, analysis, Duration.ofHours(1), Optional.of("correct horse"))
                .url()
                .orElseThrow();
        assertThat(server.get(URI.create(locked).getPath()).text()).doesNotContain("declined");
    }
}
