package io.synap.server.extension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.logs.store.LogAnalysisCounters;
import io.synap.server.Eventually;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.extension.LogServerFixture.Answer;
import io.synap.server.extension.jobs.JobQueueFixture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
public class LogsBudgetTest {
    private static final String PROJECTS = "/api/v1/projects/";
    private static final String JOBS = "/api/v1/jobs";
    private static final String LARGE_JOB = "{\"payload\":\"" + "x".repeat(100_000) + "\"}";
    private static final int MB = 1 << 20;

    /** Lines of 4 KB with one pattern, which do not compress. */
    public static String lines(int count) {
        Random fixed = new Random(1);
        return Stream.generate(() -> "{\"msg\":\"done\",\"body\":\"" + word(fixed, 4000) + "\"}\n")
                .limit(count)
                .collect(Collectors.joining());
    }

    private static String word(Random random, int length) {
        char[] letters = new char[length];
        for (int i = 0; i < length; i++) {
            letters[i] = (char) random.nextInt('g', 'z');
        }
        return new String(letters);
    }

    private static Answer upload(LogServerFixture server, String project, String text) {
        return server.post(PROJECTS + project + "/files?wait=true", text);
    }

    private static long recordBytes(LogServerFixture server, String project) {
        return server.get(PROJECTS + project + "/streaming/stats")
                .ok()
                .at("/records/bytes")
                .asLong();
    }

    private static String firstRefusal(Stream<Answer> answers) {
        return answers.limit(2000)
                .filter(each -> each.status() >= 400)
                .findFirst()
                .orElseThrow()
                .toString();
    }

    @Test
    void storageBudgetEvictsOldestRecordsOnlyFromTheLargestProjects() {
        try (LogServerFixture server =
                LogServerFixture.start("logs.stored_bytes_max=8mb", "logs.project_ceilings={capped: 1mb}")) {
            String quiet = server.newProject();
            upload(server, quiet, lines(10)).ok();
            long kept = recordBytes(server, quiet);
            server.post("/api/v1/projects", "{\"id\":\"capped\",\"retention_bytes\":1000000000}")
                    .ok();
            String lines = lines(100);
            for (String project : List.of("capped", server.newProject(), server.newProject())) {
                IntStream.range(0, 10)
                        .forEach(_ -> upload(server, project, lines).ok());
                assertThat(recordBytes(server, project)).isBetween(MB / 2L, project.equals("capped") ? MB : 4L * MB);
            }

            assertThat(server.store().counters().storedBytes.getAsLong()).isBetween(6L * MB, 15L * MB / 2);
            assertThat(recordBytes(server, quiet)).isEqualTo(kept);
        }
    }

    @Test
    void projectWithoutRetentionRejectsUploadsAtItsLimitInsteadOfEvicting() {
        try (LogServerFixture server = LogServerFixture.start("logs.project_bytes_max=1mb")) {
            server.post("/api/v1/projects", "{\"id\":\"audit\",\"retention_bytes\":0}")
                    .ok();
            String first = upload(server, "audit", lines(100)).ok().path("id").asText();

            assertThat(firstRefusal(Stream.generate(() -> upload(server, "audit", lines(10)))))
                    .startsWith("507")
                    .contains("logs.project_bytes_max");
            assertThat(server.store().counters().evictions.getAsLong()).isZero();
            upload(server, server.newProject(), lines(10)).ok();
            server.removeFile(PROJECTS + "audit/files/" + first);
            upload(server, "audit", lines(10)).ok();
        }
    }

    @Test
    void projectCanStillIngestLogsWhileAnotherProjectsIngestBacklogIsFull() {
        try (LogServerFixture server = LogServerFixture.start("logs.stored_bytes_max=4mb", "logs.worker_threads=0")) {
            String busy = PROJECTS + server.newProject() + "/logs";

            assertThat(firstRefusal(Stream.generate(() -> server.post(busy, lines(10)))))
                    .startsWith("429")
                    .contains("logs.stored_bytes_max");
            String quiet = PROJECTS + server.newProject() + "/logs";
            assertThatThrownBy(() -> IntStream.range(0, 4000).forEach(_ -> server.newProject()))
                    .hasMessageContaining("logs.stored_bytes_max");
            server.post(quiet, lines(10)).ok();
        }
    }

    @Test
    void jobsDoNotCountTowardsTheStorageBudget() {
        try (LogServerFixture server = LogServerFixture.start("logs.stored_bytes_max=4mb")) {
            JobQueueFixture jobs = new JobQueueFixture(server, "'handler':'worker'");
            IntStream.range(0, 50).forEach(_ -> jobs.run(LARGE_JOB));
            assertThat(server.store().counters().storedBytes.getAsLong()).isLessThan(LARGE_JOB.length());
        }
    }

    @Test
    void benchmarkDataDoesNotCountTowardsTheStorageBudget() {
        try (LogServerFixture server = LogServerFixture.start("logs.stored_bytes_max=4mb")) {
            var rooms = server.client().rooms().blocking();
            rooms.getOrCreate("{logs}:benchmark:b");
            rooms.publish("{logs}:benchmark:b", LARGE_JOB);

            assertThat(server.store().counters().storedBytes.getAsLong()).isLessThan(LARGE_JOB.length());
        }
    }

    @Test
    void hangingWebhookOfOneJobTypeDoesNotBlockJobsOfOtherTypes() throws IOException {
        try (ServerSocket hanging = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                LogServerFixture server =
                        LogServerFixture.start("logs.heap_bytes_max=8mb", "jobs.webhook_hosts=[127.0.0.1]")) {
            server.post(
                            JOBS,
                            "{\"type\":\"t\",\"handler\":\"webhook\",\"concurrency\":16,\"timeout_ms\":600000,"
                                    + "\"url\":\"http://127.0.0.1:" + hanging.getLocalPort() + "/\"}")
                    .ok();
            IntStream.range(0, 16)
                    .forEach(_ -> server.post(JOBS + "/t/run", LARGE_JOB).ok());
            Eventually.untilAskingRarely(
                    () -> server.get(JOBS + "/t").ok().path("running").asInt() >= 2);

            String other =
                    server.post(JOBS + "/HEALTH_CHECK/run", "").ok().path("id").asText();
            Eventually.untilAskingRarely(
                    () -> server.get(JOBS + "/runs/" + other).text().contains("completed"));
            assertThat(server.get(JOBS + "/t").ok().path("waiting").asInt()).isEqualTo(14);

            server.delete(JOBS + "/t").ok();
            Eventually.until(() -> server.store().counters().heapBytes() == 0);
        }
    }

    @Test
    @Tag("ci")
    void exportsToClientsThatStopReadingDoNotStarveExportOfAnotherProject() throws IOException {
        List<Socket> unread = new ArrayList<>();
        try (LogServerFixture server =
                LogServerFixture.start("logs.heap_bytes_max=8mb", "http.idle_timeout_seconds=3600")) {
            for (int thread = 0; thread < 4; thread++) {
                String project = server.newProject();
                upload(server, project, lines(1).repeat(1500)).ok();
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                unread.add(socket);
                String request = "GET " + PROJECTS + project + "/export/jsonl HTTP/1.1\r\nHost: localhost\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                assertThat(socket.getInputStream().read()).isEqualTo('H');
            }

            assertThat(server.get(PROJECTS + server.newProject() + "/export/json")
                            .status())
                    .isEqualTo(200);
        } finally {
            for (Socket socket : unread) {
                socket.close();
            }
        }
    }

    @Test
    @Tag("nightly")
    void afterFailoverEvictedLogsStayDeletedAndProjectSizeLimitIsStillEnforced(@TempDir Path data) throws IOException {
        List<LogServerFixture> members = new ArrayList<>(
                LogServerFixture.cluster(data, 3, "logs.project_bytes_max=1mb", "logs.history_memory_bytes=0"));
        try {
            LogServerFixture first = leader(members);
            String project = first.newProject();
            IntStream.range(0, 5)
                    .forEach(_ -> upload(first, project, lines(100)).ok());
            long kept = recordBytes(first, project);
            members.remove(first);
            first.close();

            LogServerFixture second = leader(members);
            assertThat(recordBytes(second, project)).isEqualTo(kept);
            upload(second, project, lines(100)).ok();
            assertThat(recordBytes(second, project)).isBetween(MB / 2L, (long) MB);
        } finally {
            members.forEach(LogServerFixture::close);
        }
    }

    private static LogServerFixture leader(List<LogServerFixture> members) {
        List<LogServerFixture> found = new ArrayList<>();
        Eventually.untilAskingRarely(() -> found.addAll(members.stream()
                .filter(each -> each.node().role() == ReplicationRole.PRIMARY)
                .toList()));
        return found.getFirst();
    }

    @Test
    void minedLogPatternsOfTwoLargeProjectsTogetherStayWithinTheHeapBudget() {
        try (LogServerFixture server = LogServerFixture.start("logs.memory_bytes_max=1mb")) {
            Random fixed = new Random(1);
            String distinct = Stream.generate(() -> word(fixed, 7) + " " + word(fixed, 7) + " " + word(fixed, 7) + "\n")
                    .limit(2000)
                    .collect(Collectors.joining());
            List<String> projects = List.of(server.newProject(), server.newProject());
            projects.forEach(project -> upload(server, project, distinct).ok());
            LogAnalysisCounters counters = server.store().counters();

            projects.forEach(project -> upload(server, project, "tick").ok());
            Eventually.until(() -> counters.loadedProjects.get() == 2 && counters.memoryBytes.get() <= MB);
            assertThat(projects)
                    .allMatch(project ->
                            server.store().rooms(project).checkpoint().patterns() > 200);
        }
    }
}
