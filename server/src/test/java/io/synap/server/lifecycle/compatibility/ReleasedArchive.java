package io.synap.server.lifecycle.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.replication.clock.PersistedClock;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A data folder or backup that a released version has stored, and the responses that it gave for it. Immutable. */
public record ReleasedArchive(Path version, String name) {
    public static final Path RELEASED = Path.of("src/test/resources/released");
    public static final Path LATEST = RELEASED.resolve("47417f3");

    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** Fields that change over time or exist only at run time. */
    private static final Set<String> PASSING = Set.of(
            "request_id",
            "ttl",
            "ttl_ms",
            "idle_ms",
            "operations",
            "hit_rate",
            "counts",
            "consumers",
            "members",
            "member_count",
            "generation",
            "last_rebalance_ms",
            "last_rebalance_secs");

    private static final List<String> PASSING_ENDINGS = List.of("_age_ms", "_per_second", "_bytes");

    /** Returns a clock that continues at the archive time, so leases and delays keep their remaining duration. */
    public Clock unpack(Path data) throws IOException {
        Instant stored = Instant.MIN;
        try (FileSystem zip = FileSystems.newFileSystem(version.resolve(name + ".zip"));
                Stream<Path> files = Files.walk(zip.getPath("/"))) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, data.resolve(file.getRoot().relativize(file).toString()));
                Instant written = Files.getLastModifiedTime(file).toInstant();
                stored = written.isAfter(stored) ? written : stored;
            }
        }
        // An archive knows seconds only, and the clock must not be behind what it timed.
        return Clock.offset(Clock.systemUTC(), Duration.between(Instant.now(), stored.plusSeconds(1)));
    }

    /** Until the machine that made the record reboots, a server would take the earlier clock for a step of the wall clock. */
    public static void forgetClock(Path data) throws IOException {
        Files.deleteIfExists(data.resolve(PersistedClock.NAME));
    }

    /** Describes each recorded fact that the server no longer shows. */
    public List<String> changedResponses(TestServer server) throws IOException, InterruptedException {
        List<String> broken = new ArrayList<>();
        try (TestHttpClient client = new TestHttpClient()) {
            for (String line : Files.readAllLines(version.resolve(name + ".jsonl"))) {
                JsonNode expected = MAPPER.readTree(line);
                String path = expected.get(0).asText();
                compare(expected.get(1), client.ask(server, "GET " + path), name + " " + path, broken);
            }
        }
        return broken;
    }

    /** Checks that every expected field is present. Additional fields are allowed. */
    private static void compare(JsonNode expected, JsonNode actual, String where, List<String> broken) {
        if (expected.isObject() && actual.isObject()) {
            expected.properties().stream()
                    .filter(field -> !PASSING.contains(field.getKey())
                            && PASSING_ENDINGS.stream().noneMatch(field.getKey()::endsWith))
                    .forEach(field -> compare(
                            field.getValue(), actual.path(field.getKey()), where + "." + field.getKey(), broken));
        } else if (expected.isArray() && actual.isArray() && expected.size() == actual.size()) {
            for (int i = 0; i < expected.size(); i++) {
                compare(expected.get(i), actual.get(i), where + "[" + i + "]", broken);
            }
        } else if (!expected.equals(actual)) {
            broken.add(where + " is " + (actual.isMissingNode() ? "gone" : actual) + ", not " + expected);
        }
    }
}
