package io.synap.server.data.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamService;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class RoomAuditLogTest {
    private static final long HOUR_MILLIS = 3_600_000;

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final DataNode node = new DataNode(
            engine,
            null,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final NativeByteString room = new NativeByteString();

    @AfterEach
    void close() {
        engine.close();
    }

    @Test
    void duplicateEventsAreAggregatedWithACount() {
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 100, HOUR_MILLIS)) {
            for (int i = 0; i < 50; i++) {
                log.record("login.failed", "ann", "10.0.0.1", Map.of());
            }
            log.record("login.failed", "ann", "10.0.0.2", Map.of());
            log.record("user.created", "root", "10.0.0.3", Map.of("name", "bob"));
        }
        assertThat(events())
                .containsExactly(
                        "login.failed ann {\"address\":\"10.0.0.1\"}",
                        "login.failed ann {\"address\":\"10.0.0.2\"}",
                        "user.created root {\"address\":\"10.0.0.3\",\"name\":\"bob\"}",
                        "login.failed ann {\"address\":\"10.0.0.1\",\"count\":49}");
    }

    @Test
    void auditEventsAreStillStoredAtMaxmemoryUntilASmallReserveIsUsedUp() {
        node.budget().change(1, EvictionPolicy.NOEVICTION);
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 100, HOUR_MILLIS)) {
            log.record("share.revoked", "ann", "10.0.0.1", Map.of());
        }
        assertThat(engine.usedBytes()).isPositive();
        assertThat(events()).hasSize(1);

        AuditEventAppender appender = new AuditEventAppender(node.newAccessor(), "audit", 100_000, 1 << 16);
        AuditEvent event = AuditEvent.of("login.failed", "a".repeat(250), "10.0.0.1", Map.of());
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100_000; i++) {
                        appender.write(event, 1, 0);
                    }
                })
                .isInstanceOfSatisfying(
                        SynapException.class, full -> assertThat(full.code()).isEqualTo(ErrorCode.OUT_OF_MEMORY));
        assertThat(engine.usedBytes()).isBetween(1L << 20, 2L << 20);
    }

    @Test
    void replicaWritesAuditEventsToApplicationLogInsteadOfAuditStream() {
        Logger logger = (Logger) LoggerFactory.getLogger(RoomAuditLog.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        node.changeRole(ReplicationRole.REPLICA);
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 100, HOUR_MILLIS)) {
            log.record("login.failed", "ann", "10.0.0.1", Map.of("reason", "unknown"));
            log.record("login.failed", "ann", "10.0.0.1", Map.of("reason", "unknown"));
        } finally {
            logger.detachAppender(lines);
        }
        assertThat(lines.list)
                .hasSize(2)
                .allSatisfy(line -> assertThat(line.getFormattedMessage()).isEqualTo("audit: login.failed"));
        assertThat(lines.list.getLast().getKeyValuePairs())
                .extracting(pair -> pair.key + "=" + pair.value)
                .containsExactly("reason=unknown", "user=ann", "address=10.0.0.1", "count=1");
        assertThat(node.engine().usedBytes()).isZero();
    }

    @Test
    void auditStreamKeepsOnlyTheNewestEventsAndRejectsClientWrites() {
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 3, HOUR_MILLIS)) {
            for (int i = 0; i < 10; i++) {
                log.record("login.failed", "user" + i, "10.0.0.1", Map.of());
            }
        }
        assertThat(events()).hasSize(3).last().asString().startsWith("login.failed user9");
        StreamService client = new StreamService(node.newAccessor(), 1000);
        assertThatThrownBy(() -> client.delete(room.set("audit".getBytes(StandardCharsets.UTF_8))))
                .isInstanceOf(SynapException.class)
                .hasMessageContaining("only the server");
        assertThatThrownBy(() -> client.beginAppend(room, true)).isInstanceOf(SynapException.class);
    }

    @Test
    void floodOfRefusalsReplacesOnlyRefusalsAlsoAfterARestart() {
        for (int run = 0; run < 2; run++) {
            try (RoomAuditLog log = new RoomAuditLog(node, "audit", 10, HOUR_MILLIS)) {
                log.record("user.created", "admin" + run, "10.0.0.3", Map.of());
                for (int i = 0; i < 100; i++) {
                    log.record(i % 2 == 0 ? "login.failed" : "permission.refused", "user" + i, "10.0.0.1", Map.of());
                }
            }
        }

        assertThat(events().stream().map(event -> event.split(" ", -1)[1]))
                .hasSize(10)
                .startsWith("admin0", "admin1", "user92")
                .endsWith("user99");
    }

    @Test
    void roomThatIsFullOfOtherEventsStillKeepsTheNewestRefusals() {
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 10, HOUR_MILLIS)) {
            for (int i = 0; i < 30; i++) {
                log.record(i < 10 ? "user.created" : "login.failed", "user" + i, "10.0.0.1", Map.of());
            }
        }

        assertThat(events())
                .filteredOn(event -> event.startsWith("login.failed"))
                .hasSize(6);
    }

    private static Map<String, String> act(long timeMillis, String queue) {
        return Map.of(
                AuditLog.TIME_MS,
                Long.toString(timeMillis),
                AuditLog.RESTORE_UNTIL_MS,
                Long.toString(timeMillis - 1),
                "queue",
                queue);
    }

    @Test
    void frequentActsAreMergedWithTheirEarliestTimes() {
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 100, HOUR_MILLIS)) {
            log.record("user.created", "root", "10.0.0.3", Map.of());
            for (int i = 0; i < AuditActMerger.SEPARATE_ACTS_MAX; i++) {
                log.record("queue.purge", "app", "10.0.0.1", act(100 + i, "q" + i));
            }
            log.record("queue.purge", "app", "10.0.0.1", act(300, "a"));
            log.record("queue.purge", "app", "10.0.0.1", act(200, "b"));
            log.record("queue.purge", "app", "10.0.0.1", act(400, "a"));
        }
        assertThat(events())
                .hasSize(2 + AuditActMerger.SEPARATE_ACTS_MAX)
                .endsWith("queue.purge app {\"address\":\"10.0.0.1\",\"count\":3,\"queue\":\"a, b\","
                        + "\"restore_until_ms\":199,\"time_ms\":200}");
    }

    @Test
    void floodOfActsFromManyClientsKeepsARareActAlsoAfterARestart() {
        for (int run = 0; run < 2; run++) {
            try (RoomAuditLog log = new RoomAuditLog(node, "audit", 20, HOUR_MILLIS)) {
                log.record("user.created", "root", "10.0.0.3", Map.of());
                for (int i = 0; i < 10_000; i++) {
                    log.record("queue.delete", "app" + i % 2_000, "10.0.0.1", act(i, "temporary" + i));
                    if (run == 0 && i == 9_000) {
                        log.record("kv.flushall", "ann", "10.0.0.2", act(i, ""));
                    }
                }
                assertThat(log.lostEvents()).isZero();
            }
        }
        assertThat(events()).hasSize(20).anyMatch(event -> event.startsWith("kv.flushall ann"));
    }

    @Test
    void actsOfAServerWithoutOperationsWaitForItsFirstWriteOrForAReader() {
        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 100, HOUR_MILLIS)) {
            log.record("config.set", "ann", "10.0.0.1", act(1, ""));
        }
        assertThat(engine.usedBytes()).isZero();

        try (RoomAuditLog log = new RoomAuditLog(node, "audit", 100, HOUR_MILLIS)) {
            log.record("config.reload", "ann", "10.0.0.1", act(2, ""));
            var _ = log.flush();
        }
        assertThat(events()).singleElement().asString().startsWith("config.reload ann");
    }

    /** Name, user and data of each event. */
    private List<String> events() {
        List<String> events = new ArrayList<>();
        StreamService streams = new StreamService(node.newAccessor(), 1000);
        try {
            StreamRoom found =
                    Objects.requireNonNull(streams.lockAndFindRoom(room.set("audit".getBytes(StandardCharsets.UTF_8))));
            StreamEventFieldCursor cursor = new StreamEventFieldCursor();
            for (long offset = found.ceiling(0); offset >= 0; offset = found.ceiling(offset + 1)) {
                long event = found.event(offset);
                events.add(Stream.of(
                                StreamEventFieldFormat.EVENT,
                                StreamEventFieldFormat.USER_ID,
                                StreamEventFieldFormat.DATA)
                        .map(field -> AuditEvent.storedText(cursor.of(event), field))
                        .collect(Collectors.joining(" ")));
            }
        } finally {
            streams.unlock();
        }
        return events;
    }
}
