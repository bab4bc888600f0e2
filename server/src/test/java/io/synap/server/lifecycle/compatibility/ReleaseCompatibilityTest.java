package io.synap.server.lifecycle.compatibility;

import static io.synap.server.lifecycle.compatibility.ReleasedArchive.LATEST;
import static io.synap.server.lifecycle.compatibility.ReleasedArchive.RELEASED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.Eventually;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DeadLetterLimitUpgrade;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/**
 * Tests backward compatibility: the data of every released version loads completely, and the public API names of the
 * latest release still exist, unless the changelog announces their removal. Each folder of {@code released} holds one
 * version:
 *
 * <ul>
 * <li>{@code data-*.zip}, data directories, for example after a shutdown and after a kill, and {@code backup.zip};
 * <li>a {@code .jsonl} for each archive, with a path and its expected response on each line.
 * </ul>
 *
 * <p>Only the latest release also has {@code surface.txt}, the API names; {@code values.schema.json}, the values of the
 * Helm chart; and {@code config.yml}, with which the archives of all versions are opened.
 */
class ReleaseCompatibilityTest {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final String BACKUP = "backup";

    private static final Pattern COMMAND = Pattern.compile("(resp \\S+ arity )-?(\\d+)");

    @TempDir
    Path folder;

    private final TestHttpClient client = new TestHttpClient();

    @AfterEach
    void close() {
        client.close();
    }

    static List<Path> versions() throws IOException {
        try (Stream<Path> inside = Files.list(RELEASED)) {
            return inside.filter(Files::isDirectory).sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("versions")
    void currentBuildLoadsTheDataOfEveryRelease(Path version) throws Exception {
        assertThat(changedResponses(version, LATEST)).isEmpty();
    }

    @Test
    void currentBuildKeepsTheApiOfTheLatestRelease() throws Exception {
        RemovalAnnouncements changelog = new RemovalAnnouncements(Files.readString(Path.of("../CHANGELOG.md")));

        assertThat(changelog.missingFor(removedNames(LATEST))).isEmpty();
        assertThat(HelmChartValues.brokenSince(LATEST.resolve(HelmChartValues.SCHEMA.getFileName())))
                .isEmpty();
    }

    /** @param settings the version whose {@code config.yml} is used */
    private List<String> changedResponses(Path version, Path settings) throws Exception {
        List<String> broken = new ArrayList<>();
        for (String archive : archivesOf(version)) {
            try (TestServer server = open(version, archive, settings)) {
                broken.addAll(new ReleasedArchive(version, archive).changedResponses(server));
            }
        }
        return broken;
    }

    private static List<String> archivesOf(Path version) throws IOException {
        try (Stream<Path> files = Files.list(version)) {
            List<String> archives = files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".zip"))
                    .map(name -> name.replace(".zip", ""))
                    .sorted()
                    .toList();
            assertThat(archives).contains("data-closed", "data-killed");
            return archives;
        }
    }

    private List<String> removedNames(Path version) throws Exception {
        try (TestServer server = open(version, "data-killed", version)) {
            // The names were recorded after these reads, which can register metrics.
            var _ = responsesOf(server);
            Set<String> offered = namesOf(server);
            return Files.readAllLines(version.resolve("surface.txt")).stream()
                    .filter(name -> !isOffered(name, offered))
                    .toList();
        }
    }

    @Test
    void missingMessageIdOfQueuedJobIsBackfilledOnUpgrade() throws Exception {
        TestServer server = open(RELEASED.resolve("11f8138"), "data-closed", LATEST);
        try {
            Eventually.holds(() -> client.ask(server, "GET /api/v1/jobs/runs/report:march")
                    .path("message_id")
                    .asText()
                    .equals("1"));
        } finally {
            server.close();
        }
    }

    @Test
    void formerDefaultLimitOfDeadLettersIsLiftedOnceTheyAccumulateButAChosenOneStays() throws Exception {
        String queue = "/api/v1/queues/paused";
        String group = "/api/v1/streams/orders/groups/billing";
        try (TestServer server = open(LATEST, "data-closed", LATEST)) {
            String expiring = String.join(",", Collections.nCopies(1_000, "{\"payload\":1,\"ttl_ms\":1}"));
            client.ask(server, "POST " + queue + "/messages {\"messages\":[" + expiring + "]}");
            Eventually.holds(() -> deadLettersMax(server, queue) == Integer.MAX_VALUE);
            assertThat(deadLettersMax(server, group)).isEqualTo(100_000);
            client.ask(server, "PUT " + queue + " {\"dead_letters_max\":100000}");
            Eventually.holds(() -> server.node().records().get("dead-letter-limit-chosen") != null);

            try (DeadLetterLimitUpgrade upgrade = new DeadLetterLimitUpgrade(server.node(), 0)) {
                upgrade.liftOnce();
            }
            assertThat(deadLettersMax(server, queue)).isEqualTo(100_000);
        }
    }

    @Test
    void groupWhoseOtherSettingsAreChangedIsStillLifted() throws Exception {
        String group = "/api/v1/streams/orders/groups/billing";
        String record = "dead-letter-limit-chosen";
        try (TestServer server = open(LATEST, "data-closed", LATEST)) {
            SystemRecordService records = server.node().records();
            client.ask(server, "PUT " + group + " {\"dead_letters_max\":100000}");
            Eventually.holds(() -> records.get(record) != null);
            // Without the record, the group is as version 1.2 has left it.
            var _ = records.remove(record, SystemRecordService.ANY_VERSION)
                    .toCompletableFuture()
                    .join();

            client.ask(server, "PUT " + group + " {\"lease_ms\":7000}");
            // Records are written in order, so this waits for one that the request may have stored.
            var _ = records.remove("other", SystemRecordService.ANY_VERSION)
                    .toCompletableFuture()
                    .join();
            try (DeadLetterLimitUpgrade upgrade = new DeadLetterLimitUpgrade(server.node(), 0)) {
                upgrade.liftOnce();
            }

            assertThat(deadLettersMax(server, group)).isEqualTo(Integer.MAX_VALUE);
            assertThat(client.ask(server, "GET " + group).findPath("lease_ms").asInt())
                    .isEqualTo(7000);
        }
    }

    private int deadLettersMax(TestServer server, String path) throws Exception {
        return client.ask(server, "GET " + path).findPath("dead_letters_max").asInt();
    }

    /** With -Dsynap.release=NAME, the recorded fixture is saved as that of a released version. */
    @Test
    @Tag("ci")
    void currentBuildPassesTheCompatibilityCheckAgainstItsOwnDataAndApi() throws Exception {
        String name = System.getProperty("synap.release");
        Path version = Files.createDirectory(name == null ? folder.resolve("record") : RELEASED.resolve(name));
        record(version);

        assertThat(changedResponses(version, version)).isEmpty();
        assertThat(removedNames(version)).isEmpty();
    }

    private void record(Path version) throws Exception {
        Files.copy(Path.of("../config.yml"), version.resolve("config.yml"));
        Files.copy(HelmChartValues.SCHEMA, version.resolve(HelmChartValues.SCHEMA.getFileName()));
        Path data = folder.resolve("filled");
        TestServer server = TestServer.start(config(version, data, "persistence.fsync=always"));
        sealEvents(server);
        String member = "";
        for (String request : requests()) {
            if (!request.startsWith("GET ")) {
                String filled =
                        request.replace("$digits", "0123456789".repeat(30_000)).replace("$member_id", member);
                JsonNode answer = client.ask(server, filled);
                assertThat(answer.has("http_status"))
                        .as("%s: %s", request, answer)
                        .isFalse();
                member = answer.path("member_id").asText(member);
            }
        }
        pack(data, version.resolve("data-killed.zip"));
        Path backup = folder.resolve(BACKUP);
        synap("backup", backup.toString(), "--server", "127.0.0.1:" + server.httpPort());
        pack(backup, version.resolve(BACKUP + ".zip"));
        client.ask(server, "POST /snapshot");
        assertThat(server.stop()).isTrue();
        pack(data, version.resolve("data-closed.zip"));
        for (String archive : archivesOf(version)) {
            try (TestServer opened = open(version, archive, version)) {
                Files.write(version.resolve(archive + ".jsonl"), responsesOf(opened));
                if (archive.equals("data-killed")) {
                    Files.write(version.resolve("surface.txt"), namesOf(opened));
                }
            }
        }
    }

    private static List<String> requests() throws IOException {
        return Files.readAllLines(RELEASED.resolve("requests.txt"));
    }

    /** Sends the reads among the requests, and returns the lines of a {@code .jsonl}. */
    private List<String> responsesOf(TestServer server) throws Exception {
        List<String> lines = new ArrayList<>();
        for (String request : requests()) {
            if (request.startsWith("GET ")) {
                lines.add(MAPPER.writeValueAsString(List.of(request.substring(4), client.ask(server, request))));
            }
        }
        return lines;
    }

    private static void synap(String... arguments) {
        assertThat(new CommandLine(new RootCliCommand()).execute(arguments)).isZero();
    }

    /** Creates the room {@code archive}, whose first events are only in a history file. */
    private void sealEvents(TestServer server) throws Exception {
        String room = "/api/v1/streams/archive";
        client.ask(server, "PUT " + room + " {\"retention\":{\"memory_bytes\":300000}}");
        for (int digits : new int[] {1, 2, 3, 300_000, 200_000}) {
            client.ask(
                    server,
                    "POST %s/events {\"event\":\"stored\",\"data\":\"%s\"}".formatted(room, "7".repeat(digits)));
        }
        Eventually.holds(
                () -> client.ask(server, "GET " + room).findPath("sealed_bytes").asLong() > 0);
        // A snapshot waits until the history file is durable.
        client.ask(server, "POST /snapshot");
    }

    /**
     * Starts a server on a copy of archived data. Its clock is set to the archive time, so leases and delays keep their
     * remaining duration.
     *
     * @param settings the version whose {@code config.yml} is used
     */
    private TestServer open(Path version, String archive, Path settings) throws IOException {
        Path data = Files.createTempDirectory(folder, archive);
        Clock clock = new ReleasedArchive(version, archive).unpack(data);
        if (archive.equals(BACKUP)) {
            Path restored = Files.createTempDirectory(folder, "restored");
            synap("restore", data.toString(), "--data", restored.toString());
            data = restored;
        }
        ReleasedArchive.forgetClock(data);
        return TestServer.start(config(settings, data), clock);
    }

    private static void pack(Path data, Path archive) throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", "true"));
                Stream<Path> files = Files.walk(data)) {
            // In this order the watermark LOG_END is copied before the segments, which a running server extends.
            for (Path file : files.skip(1).sorted().toList()) {
                Files.copy(file, zip.getPath(data.relativize(file).toString()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    private static SynapConfig config(Path version, Path data, String... more) {
        List<String> sets = new ArrayList<>(
                List.of("persistence.dir=" + data, "persistence.segment_bytes=4mb", "http.port=0", "resp.port=0"));
        sets.addAll(List.of(more));
        return SynapConfig.load(version.resolve("config.yml"), Map.of(), sets);
    }

    private Set<String> namesOf(TestServer server) throws Exception {
        return PublicApiSurface.of(
                server.respPort(),
                client.ask(server, "GET /api/v1/openapi.json"),
                client.ask(server, "GET /metrics").asText());
    }

    private static boolean isOffered(String name, Set<String> offered) {
        Matcher command = COMMAND.matcher(name);
        if (!command.matches()) {
            return offered.contains(name);
        }
        // One that takes more arguments than it did still takes those.
        return offered.contains(name)
                || IntStream.rangeClosed(1, Integer.parseInt(command.group(2)))
                        .anyMatch(least -> offered.contains(command.group(1) + "-" + least));
    }
}
