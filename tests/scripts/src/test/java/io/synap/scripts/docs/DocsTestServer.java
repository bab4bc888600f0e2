package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server that {@code ./synap} has started, with free ports. */
record DocsTestServer(Process process, int httpPort, int respPort) implements AutoCloseable {
    private static final Pattern READY = Pattern.compile("(?m)^ready .*http=\\S+:(\\d+).*resp=\\S+:(\\d+) ");
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Starts it with the data of the folder {@code data}. */
    static DocsTestServer start(Path folder, String options) throws IOException {
        Path log = folder.resolve("server.log");
        Process process = new BashRunner(withLauncher(folder))
                .start(
                        "./synap server --data data --http-port 0 --resp-port 0 --set replication.port=0 " + options,
                        log);
        try {
            await().atMost(BashRunner.TIME_MAX)
                    .until(() -> !process.isAlive()
                            || READY.matcher(Files.readString(log)).find());
            Matcher ready = READY.matcher(Files.readString(log));
            assertThat(ready.find()).as(Files.readString(log)).isTrue();
            return new DocsTestServer(process, Integer.parseInt(ready.group(1)), Integer.parseInt(ready.group(2)));
        } catch (RuntimeException | AssertionError e) {
            process.destroyForcibly();
            throw e;
        }
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Makes the folder, with a {@code ./synap} as the project's folder has. */
    static Path withLauncher(Path folder) throws IOException {
        String program = System.getenv()
                .getOrDefault(
                        "TEST_SERVER",
                        CheckoutProcessRunner.CHECKOUT.resolve("synap").toString());
        Path launcher = Files.writeString(
                Files.createDirectories(folder).resolve("synap"), "#!/bin/sh\nexec '" + program + "' \"$@\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        return folder;
    }

    /** The environment in which {@code ./synap} uses this server. */
    Map<String, String> environment() {
        return Map.of("SYNAP_SERVER", "127.0.0.1:" + httpPort, "SYNAP_HTTP_PORT", Integer.toString(httpPort));
    }

    /** The ports that pages name, and those of this server. */
    Map<Integer, Integer> ports() {
        return Map.of(15500, httpPort, 15501, httpPort, 6380, respPort);
    }

    /** Removes all data, so that one page does not see that of another. */
    void empty() {
        var _ = ask("DELETE", "/api/v1/kv?confirm=all");
        deleteAll("projects", "id", "?hard=true");
        deleteAll("topics", "topic", "");
        deleteAll("queues", "name", "");
        deleteAll("streams", "room", "");
    }

    private void deleteAll(String kind, String field, String query) {
        for (JsonNode each : ask("GET", "/api/v1/" + kind).required("data")) {
            String name = each.required(field).asText();
            if (!name.startsWith("{logs}") && !name.startsWith("synap-jobs:") && !name.equals("synap-audit")) {
                var _ = ask(
                        "DELETE", "/api/v1/" + kind + "/" + URLEncoder.encode(name, StandardCharsets.UTF_8) + query);
            }
        }
    }

    JsonNode ask(String method, String path) {
        return ask(method, path, "");
    }

    JsonNode ask(String method, String path, String body) {
        try {
            var request = (HttpURLConnection)
                    URI.create("http://127.0.0.1:" + httpPort + path).toURL().openConnection();
            request.setRequestMethod(method);
            request.setReadTimeout((int) BashRunner.TIME_MAX.toMillis());
            if (!body.isEmpty()) {
                request.setDoOutput(true);
                request.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            return JSON.readTree(request.getInputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops it as Ctrl-C does, and returns its exit status. */
    int stop() {
        process.destroy();
        await().atMost(BashRunner.TIME_MAX).until(() -> !process.isAlive());
        return process.exitValue();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
