package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.synap.client.room.NewEvent;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.index.LogIndexSearch;
import io.synap.logs.query.index.LogSearchCriteria;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The index as Loki's API and the alerts use it. */
class LogIndexTest {
    private static final Duration TIME = Duration.ofMinutes(1);
    private static final long START = 1_700_000_000_000_000_000L;

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();

    @Test
    void streamsAreMergedInTimestampOrder() {
        String push = """
            {"streams": [
              {"stream": {"app": "a"}, "values": [["%d", "third timeout"], ["%d", "first timeouts"]]},
              {"stream": {"app": "b"}, "values": [["%d", "second"], ["%d", "fourth timeout"]]}]}
            """.formatted(START + 3, START + 1, START + 2, START + 4);
        assertThat(server.post("/loki/api/v1/push", push, "X-Scope-OrgID", project, "Content-Type", "application/json")
                        .status())
                .isEqualTo(204);
        new SearchFixture(server, project).await(4);

        assertThat(read(labels -> true, List.of(), false))
                .containsExactly("a first timeouts", "b second", "a third timeout", "b fourth timeout");
        assertThat(read(labels -> "a".equals(labels.get("app")), List.of("d time"), true))
                .containsExactly("a third timeout");
        assertThat(server.index()
                        .count(project, SnakeCaseJson.MAPPER.createObjectNode().put("q", "timeout"), TIME)
                        .value())
                .isEqualTo(2);
    }

    @Test
    void indexerSkipsInternalMarkerEventWithoutLoggingAWarning() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.synap.logs.query.index.ProjectLogIndexer");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            RoomHandle records = server.store().rooms(project).records();
            String next = StreamIds.next(records.info().lastStreamId());
            var _ = records.publish(
                    NewEvent.of(SnakeCaseJson.write(MiningCheckpoint.NONE)).streamId(next));
            server.post("/api/v1/projects/" + project + "/logs", "a line").ok();
            Eventually.untilAskingRarely(() ->
                    server.index().count(project, SnakeCaseJson.object(), TIME).value() == 1);
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(lines.list).noneMatch(line -> line.getFormattedMessage().contains(project));
    }

    private List<String> read(
            Predicate<SortedMap<String, String>> streams, List<String> substrings, boolean newestFirst) {
        List<String> all = new ArrayList<>();
        try (LogIndexSearch search = server.index()
                .search(LogSearchCriteria.ofStreams(project, START, START + 5, streams, substrings), TIME)) {
            search.read(
                    newestFirst,
                    null,
                    (record, _) -> all.add(
                            record.labels().get("app") + " " + record.entry().body()));
        }
        return all;
    }
}
