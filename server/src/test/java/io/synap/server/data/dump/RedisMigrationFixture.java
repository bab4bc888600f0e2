package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RedisProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Synap, Redis or Valkey, and the commands that move data between them. */
@SuppressWarnings("NullAway.Init") // Each test starts the servers with its own settings.
abstract class RedisMigrationFixture {

    static final String LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)";

    static final String REDIS_8 = "redis-server-8";

    @TempDir
    Path folder;

    int port = TestPorts.free();
    RawRespConnection ours;
    RawRespConnection theirs;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private Runnable stop = () -> {};

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : opened.reversed()) {
            each.close();
        }
        stopSynap();
    }

    <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    void startSynap(String... settings) throws IOException {
        List<String> all = new ArrayList<>(List.of(
                "persistence.dir=" + folder.resolve("data"), "http.port=0", "resp.port=" + port, "metrics.host=false"));
        all.addAll(List.of(settings));
        TestServer server = TestServer.start(SynapConfig.load(null, Map.of(), all));
        stop = server::close;
        ours = keep(new RawRespConnection(port));
    }

    void stopSynap() {
        stop.run();
        stop = () -> {};
    }

    RedisSampleData startRedis(String program, String... options) throws IOException {
        List<String> all = new ArrayList<>(List.of("--dir", folder.toString(), "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(options));
        RedisProcess redis = RedisProcess.start(program, all);
        assumeTrue(redis != null, program + " is not installed");
        theirs = keep(new RawRespConnection(keep(Objects.requireNonNull(redis)).port()));
        Eventually.holds(() -> theirs.call("PING").startsWith("+"));
        return new RedisSampleData(theirs);
    }

    /** Two shard groups; the first serves the name {a}, and the second the name {b}. */
    ShardGroupCluster startShardGroups() throws IOException {
        ShardGroupCluster groups = keep(new ShardGroupCluster(folder, 2, null));
        groups.startFirst(2);
        groups.add(2);
        groups.awaitKnown(2);
        groups.move("b", 2);
        port = groups.member(1).respPort();
        return groups;
    }

    String url(String login) {
        return "redis://" + login + "127.0.0.1:" + theirs.port();
    }

    /** A command line that runs on its own thread. */
    final class Running implements AutoCloseable {
        private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
        private final FutureTask<Integer> exit;
        private final Thread thread;

        Running(InputStream in, Object... arguments) {
            String[] words = Stream.concat(Stream.of(arguments), Stream.of("--resp", "127.0.0.1:" + port))
                    .map(String::valueOf)
                    .toArray(String[]::new);
            exit = new FutureTask<>(() -> {
                CommandLine line = new CommandLine(new RootCliCommand());
                try (var context =
                        new CliContext(in, printed, printed, TerminalInfo.NONE, Map.of(), new CliClientCache())) {
                    CliCommandRegistry.addTo(line, context, words);
                    return line.execute(words);
                }
            });
            thread = Thread.ofPlatform().daemon().start(exit);
        }

        String printed() {
            return printed.toString(StandardCharsets.UTF_8).replaceAll("\\s+", " ");
        }

        void await(String text) {
            Eventually.until(() -> exit.isDone() || printed().contains(text));
            assertThat(printed()).contains(text);
        }

        /** What it has printed with single spaces, and its exit code in brackets. */
        String result() {
            Eventually.until(exit::isDone);
            return printed() + "[" + exit.resultNow() + "]";
        }

        /** As Ctrl-C in the shell. */
        String stop() {
            close();
            return result();
        }

        @Override
        public void close() {
            thread.interrupt();
        }
    }

    Running start(Object... arguments) {
        return keep(new Running(InputStream.nullInputStream(), arguments));
    }

    /**
     * Returns the content without unreplicated or cached state: consumer group counters, cached HyperLogLog counts and
     * idle consumers.
     */
    static Map<String, String> replicated(RawRespConnection of) throws IOException {
        Map<String, String> content = content(of);
        content.replaceAll((_, value) -> value.replaceAll("entries-read\r\n[^\r]*", "")
                .replaceAll("(?s)HYLL.{12}", "HYLL")
                .replaceAll("\\$4\r\nname\r\n\\$2\r\nc\\d\r\n\\$9\r\npel-count\r\n:0\r\n\\$7\r\npending\r\n", ""));
        // In the streams w, trimming with ACKED deletes events behind a pending one.
        content.replaceAll(
                (key, value) -> key.contains(" w") ? value.replaceAll("max-deleted-entry-id\r\n.*\r\n.*", "") : value);
        return content;
    }

    static Map<String, String> content(RawRespConnection of) throws IOException {
        Map<String, String> all = new TreeMap<>();
        for (String database : List.of("15", "0")) {
            of.call("SELECT", database);
            new RedisSampleData(of).content().forEach((key, value) -> all.put(database + " " + key, value));
        }
        return all;
    }
}
