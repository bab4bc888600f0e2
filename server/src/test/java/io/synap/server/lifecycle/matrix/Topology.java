package io.synap.server.lifecycle.matrix;

import static java.util.stream.Collectors.toUnmodifiableMap;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/** A deployment, with its intended differences from a single server as the manual lists them. Immutable. */
enum Topology {
    SINGLE,
    EVENT_LOOPS,
    FOLLOWER,
    SHARDED;

    /** The topologies of each difference, as the manual's table has them. */
    static final Map<String, String> DIFFERENCES = readTable(Path.of("../docs/reference/topologies.md"));

    static final String RETRY = "retry";
    static final String UNKNOWN_OUTCOME = "unknown-outcome";
    static final String RESUBSCRIBE = "resubscribe";
    static final String REDIS_REDIRECT = "redis-redirect";

    boolean has(String difference) {
        return Objects.requireNonNull(DIFFERENCES.get(difference), "the manual lists no difference " + difference)
                .contains("`" + name().toLowerCase(Locale.ROOT).replace('_', '-') + "`");
    }

    /** Reduces {@code REQUEST -> USUAL | DIFFERENCE -> OTHER} to the request and the expectation in this topology. */
    String resolve(String step) {
        String[] alternatives = step.split(" \\| ", 2);
        if (alternatives.length == 1) {
            return step;
        }
        String[] difference = alternatives[1].split(" ", 2);
        return has(difference[0]) ? MatrixRowRunner.requestOf(alternatives[0]) + " " + difference[1] : alternatives[0];
    }

    private static Map<String, String> readTable(Path page) {
        try {
            return Pattern.compile("(?m)^\\| `([a-z-]+)` \\| (`[^|]+) \\|")
                    .matcher(Files.readString(page))
                    .results()
                    .collect(toUnmodifiableMap(row -> row.group(1), row -> row.group(2)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
