package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.cli.CliRun;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A server, its backup, and the command {@code import folder}. */
@SuppressWarnings("NullAway.Init") // Each test starts the server with its own settings.
abstract class FolderImportFixture extends RedisMigrationFixture {
    TestServer server;
    RedisSampleData data;

    void startServer(String directory, String... settings) throws IOException {
        List<String> all =
                new ArrayList<>(List.of("persistence.dir=" + folder.resolve(directory), "metrics.host=false"));
        all.addAll(List.of(settings));
        use(keep(TestServer.start(all.toArray(String[]::new))));
    }

    void use(TestServer other) throws IOException {
        server = other;
        ours = keep(new RawRespConnection(server.respPort()));
        data = new RedisSampleData(ours);
    }

    /** Returns what the program has printed, with single spaces, and its exit code in brackets. */
    String synap(Object... arguments) {
        List<String> words = Stream.concat(
                        Stream.of(arguments), Stream.of("--server", "127.0.0.1:" + server.httpPort()))
                .map(String::valueOf)
                .toList();
        CliRun run = CliRun.of(Map.of(), words);
        return run.printed().replaceAll("\\s+", " ") + "[" + run.exitCode() + "]";
    }

    Path backUp(String... options) {
        Path backup = folder.resolve("backup");
        assertThat(synap(Stream.concat(Stream.of("backup", backup), Stream.of(options))
                        .toArray()))
                .endsWith("[0]");
        return backup;
    }

    String importFolder(Path source, String options) {
        // A server on port 0 does not tell its Redis port, and the default may belong to another process.
        String[] words = (options + " --resp 127.0.0.1:" + server.respPort()).split(" ", -1);
        return synap(Stream.concat(Stream.of("import", "folder", source), Stream.of(words))
                .toArray());
    }

    /** Sends a request such as {@code PUT /streams/a {}}, which must succeed. */
    JsonNode http(String request) {
        JsonNode response = server.ask(request.replaceFirst(" /", " /api/v1/").replace('\'', '"'));
        assertThat(response.has("http_status")).as(request + " " + response).isFalse();
        return response;
    }

    /** The responses to GET requests, without the values that a copy changes. */
    List<String> describe(String... paths) {
        return Stream.of(paths)
                .map(path -> http("GET " + path)
                        .toString()
                        .replaceAll("\"(epoch|seen_at|bytes|memory_bytes|sealed_bytes)\":\\d+", "")
                        .replaceAll("\"(id|cursor)\":\"[^\"]*\"", ""))
                .toList();
    }
}
