package io.synap.server.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The log and a replica have the effects of scripts, and the libraries of functions. */
@Timeout(120)
class ScriptReplicationTest {
    private static final String SMALL_FILES = "persistence.segment_bytes=4mb";
    private static final String LIBRARY =
            "#!lua name=l\nredis.register_function{function_name='NAME', flags={'no-writes'},"
                    + " callback=function(keys) return redis.call('get', keys[1]) end}";

    @TempDir
    Path folder;

    @Test
    void scriptEffectsAndFunctionLibrariesAreReplicatedAndPersisted() throws Exception {
        Object random;
        try (TestServer primary =
                        TestServer.restarting(folder.resolve("one"), SMALL_FILES, "scripts.time_millis_max=1000");
                TestServer replica = TestServer.restarting(folder.resolve("two"), SMALL_FILES)) {
            primary.redis("FUNCTION", "LOAD", LIBRARY.replace("NAME", "first"));
            assertThat(replica.redis("FUNCTION", "LIST")).isEqualTo(List.of());
            replica.ask("POST /api/v1/replication/follow {\"address\":\"" + primary.address() + "\",\"replace\":true}");
            primary.redis("EVAL", "redis.call('set', 'r', math.random())", "0");
            assertThat(primary.redis("EVAL", "redis.call('del', 'r') while true do end", "0"))
                    .asString()
                    .contains("time limit");
            random = primary.redis("GET", "r");
            replica.awaitCopyOf(primary);
            assertThat(replica.redis("FCALL", "first", "1", "r")).isNotNull().isEqualTo(random);
            assertThat(replica.redis("EVAL", "return redis.call('del', 'r')", "0"))
                    .asString()
                    .contains("READONLY");

            primary.redis("FUNCTION", "LOAD", "REPLACE", LIBRARY.replace("NAME", "second"));
            replica.awaitCopyOf(primary);
            Eventually.holds(
                    () -> Objects.equals(replica.redis("FCALL", "second", "1", "r"), primary.redis("GET", "r")));
        }
        try (TestServer restarted = TestServer.restarting(folder.resolve("one"), SMALL_FILES)) {
            assertThat(restarted.redis("FCALL", "second", "1", "r")).isEqualTo(random);
            assertThat(restarted.redis("FCALL", "first", "0")).asString().contains("Function not found");
        }
    }
}
