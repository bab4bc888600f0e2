package io.synap.server.logs;

import io.synap.analysis.store.Json;
import io.synap.server.Eventually;
import java.time.Duration;

/** Helps the tests of the search. */
final class Searches {
    private Searches() {}

    /** Waits until the index has exactly so many records of the project. */
    static void awaitTotal(LogServer server, String project, long records) {
        Eventually.until(() -> server.index()
                        .count(project, Json.MAPPER.createObjectNode(), Duration.ofMinutes(1))
                        .value()
                == records);
    }
}
