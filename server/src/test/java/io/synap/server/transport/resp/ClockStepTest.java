package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.clock.PersistedClock;
import io.synap.server.Eventually;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.time.ClockSources;
import io.synap.server.core.time.NodeClock;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of the wall clock while the server runs does not change any duration. */
@Timeout(120)
final class ClockStepTest {
    private static final long HOUR = 3_600_000;

    /** The offset from the system clock, in milliseconds. */
    private volatile long ahead;

    private final Clock clock = ((InstantSource) () -> Instant.now().plusMillis(ahead)).withZone(ZoneOffset.UTC);

    @ParameterizedTest
    @ValueSource(longs = {HOUR, -HOUR})
    void wallClockJumpNeitherShortensNorExtendsTimeouts(long step) throws Exception {
        NodeClock time = new NodeClock(ClockSources.ofMachine(clock), PersistedClock.NONE, 0, false, kept -> {});
        try (RespTestServer server = RespTestServer.by(time);
                ExpirySweeper expiry = new ExpirySweeper(server.node(), 10, 100);
                RespClient client = new RespClient(server.port())) {
            client.call("SET", "session", "1", "EX", "600");
            client.call("SET", "lock", "old");
            client.call("SET", "document", "1");
            client.call("QCREATE", "jobs", "LEASE", "500", "BACKOFF", "1", "1");
            client.call("QPUBLISH", "jobs", "leased");
            client.call("QRECEIVE", "jobs", "crashed");
            client.call("QPUBLISH", "jobs", "delayed", "DELAY", "500");
            String first = String.valueOf(client.call("XADD", "room", "*", "n", "1"));

            long before = time.now();
            ahead = step;
            // A batch that begins in the same millisecond goes by the clock as it was.
            Eventually.until(() -> time.now() > before);
            client.call("SET", "lock", "mine", "PX", "60000");
            client.call("EXPIRE", "document", "60");
            assertThat(client.call("MGET", "session", "lock", "document")).isEqualTo(List.of("1", "mine", "1"));
            assertThat(number(client, "TTL", "session")).isBetween(500L, 600L);
            long at = clock.millis() + 60_000;
            client.call("PEXPIREAT", "lock", Long.toString(at));
            assertThat(client.call("PEXPIRETIME", "lock")).isEqualTo(at);
            assertThat(number(client, "PTTL", "lock")).isBetween(1L, 60_010L);

            List<String> received = new ArrayList<>();
            while (received.size() < 2) {
                received.add(String.valueOf(client.call("QRECEIVE", "jobs", "next", "NOACK", "WAIT", "20000")));
            }
            assertThat(received.toString()).contains("leased", "delayed");
            String second = String.valueOf(client.call("XADD", "room", "*", "n", "2"));
            assertThat(String.valueOf(client.call("XRANGE", "room", "(" + first, "+")))
                    .contains(second);
            Eventually.until(() -> expiry.expired() > 0);
        }
    }

    private static long number(RespClient client, String... command) throws IOException {
        return Long.parseLong(String.valueOf(client.call(command)));
    }
}
