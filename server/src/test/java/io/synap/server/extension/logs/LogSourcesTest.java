package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.client.room.From;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.MockHttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sources with real sockets, files and processes. */
class LogSourcesTest {
    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

    private LogServerFixture server = LogServerFixture.shared();
    private String project = server.newProject();

    @AfterEach
    void endSources() {
        LogServerFixture.shared().delete("/api/v1/projects/" + project);
    }

    private String path(String rest) {
        return "/api/v1/projects/" + project + "/streaming/sources" + rest;
    }

    /** @param members the JSON members of the source, written with single quotes */
    private LogServerFixture.Answer create(String members) {
        return server.post(path(""), "{" + members.replace('\'', '"') + "}");
    }

    private int listen(String type) throws IOException {
        int port = TestPorts.free();
        assertThat(create("'id':'s','type':'" + type + "','port':" + port)
                        .ok()
                        .path("state")
                        .asText())
                .isEqualTo("running");
        return port;
    }

    private List<ParsedLogEntry> entries() {
        LogProjectRooms rooms = server.store().rooms(project);
        return rooms.records()
                .events(From.first())
                .flatMap(event -> LogRecord.decode(event.value()).stream())
                .map(LogRecord::entry)
                .toList();
    }

    private static void until(Runnable assertion) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        Eventually.until(() -> {
            try {
                assertion.run();
                return true;
            } catch (AssertionError e) {
                if (System.nanoTime() - deadline > 0) {
                    throw e;
                }
                return false;
            }
        });
    }

    private void awaitBodies(String... bodies) {
        until(() -> assertThat(entries()).extracting(ParsedLogEntry::body).containsExactlyInAnyOrder(bodies));
    }

    private void awaitReason(String id, String reason) {
        until(() -> assertThat(server.get(path("/" + id)).text()).contains("\"failing\"", reason));
    }

    private static void send(int port, byte[] datagram) throws IOException {
        try (DatagramSocket socket = new DatagramSocket(0, LOOPBACK)) {
            socket.send(new DatagramPacket(datagram, datagram.length, LOOPBACK, port));
        }
    }

    private static void run(String... words) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(Path.of(words[0])), words[0] + " is not installed");
        assertThat(new ProcessBuilder(words).start().waitFor()).isZero();
    }

    @Test
    void httpPushSourceRejectsLogLinesWhileItIsStopped() {
        String logs = "/api/v1/projects/" + project + "/logs?source=web";
        assertThat(create("'name':'web','type':'push'").status()).isEqualTo(201);
        assertThat(create("'id':'web','type':'push'").code()).isEqualTo("SOURCE_EXISTS");
        assertThat(server.post(path("/web/stop"), "").ok().path("state").asText())
                .isEqualTo("stopped");
        assertThat(server.post(logs, "refused").code()).isEqualTo("SOURCE_REFUSED");
        server.post(path("/web/start"), "").ok();
        server.post(logs, "accepted").ok();
        until(() -> assertThat(
                        server.get(path("?state=running&lines__eq=1")).ok().path("data"))
                .hasSize(1));

        server.delete(path("/web")).ok();
        assertThat(server.get(path("/web")).code()).isEqualTo("SOURCE_NOT_FOUND");
        assertThat(server.get(path("")).ok().path("data")).isEmpty();
        assertThat(server.get(path("?deleted=true")).ok().path("data")).hasSize(1);

        server.delete(path("/web?hard=true")).ok();
        assertThat(server.get(path("?deleted=true")).ok().path("data")).isEmpty();
        until(() ->
                assertThat(server.store().rooms(project).readSourceProgress()).isEmpty());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        'type':'kafka'                                      | INVALID_ARGUMENT
        'type':'syslog'                                     | INVALID_ARGUMENT
        'type':'push','port':5140                           | INVALID_ARGUMENT
        'type':'syslog','port':514                          | SOURCE_REFUSED
        'type':'file','path':'FOLDER/../a.log'              | INVALID_ARGUMENT
        'type':'file','path':'FOLDER/[a.log'                | INVALID_ARGUMENT
        'type':'file','path':'FOLDER-other/a.log'           | SOURCE_REFUSED
        'type':'command','command':'echo hello'             | SOURCE_REFUSED
        'type':'http','url':'file:FOLDER/a.log'             | INVALID_ARGUMENT
        """)
    void invalidOrDisallowedSourceIsRejected(String members, String code) {
        assertThat(create(members.replace("FOLDER", server.folder().toString())).code())
                .isEqualTo(code);
        assertThat(server.get(path("")).ok().path("data")).isEmpty();
    }

    @Test
    void stoppedLogSourcesDoNotCountTowardTheMaximumNumberOfSources() {
        try (LogServerFixture own = LogServerFixture.start()) {
            server = own;
            project = own.newProject();
            for (int i = 0; i < 32; i++) {
                // Stored directly, so that they do not run.
                LogSourceDefinition stored = new LogSourceDefinition(
                        "other", "s" + i, "s", "command", "", 0, "", "", "hello", "", Map.of(), 0, false, 1, 0, null);
                own.store().metadata().put(LogSourceDefinition.KIND, "other", stored.id(), stored);
            }
            assertThat(create("'type':'command','command':'hello'").code()).isEqualTo("LIMIT_REACHED");

            LogSourceDefinition first =
                    own.store().metadata().list(LogSourceDefinition.KIND).getFirst();
            own.store().metadata().put(LogSourceDefinition.KIND, "other", first.id(), first.with(true, 0));

            assertThat(create("'type':'command','command':'hello'").status()).isEqualTo(201);
        }
    }

    @Test
    @Tag("ci")
    void syslogSourceAcceptsRfc3164AndRfc5424OverUdpAndTcp() throws Exception {
        String port = Integer.toString(listen("syslog"));
        List<String> forms =
                List.of("--udp --rfc3164", "--udp --rfc5424", "--tcp --rfc3164", "--tcp --rfc5424 --octet-count");
        for (String each : forms) {
            run(("/usr/bin/logger -n 127.0.0.1 -P " + port + " -t shop " + each + " form" + forms.indexOf(each))
                    .split(" ", -1));
        }

        until(() -> assertThat(entries())
                .extracting(entry -> entry.body().replaceFirst("^<13>.* shop.* ", ""))
                .containsExactlyInAnyOrder("form0", "form1", "form2", "form3"));
    }

    @Test
    void syslogPortIsReleasedWhenItsLogSourceIsStoppedOrItsProjectIsDeleted() throws IOException {
        int port = listen("syslog");
        assertThat(create("'type':'gelf','port':" + port).text()).contains("SOURCE_REFUSED", "in use");
        try (Socket sender = new Socket(LOOPBACK, port)) {
            sender.getOutputStream().write("<13>one\n<13>unfinished".getBytes(UTF_8));
            awaitBodies("<13>one");
            server.post(path("/s/stop"), "").ok();
        }
        awaitBodies("<13>one", "<13>unfinished");

        server.post(path("/s/start"), "").ok();
        server.delete("/api/v1/projects/" + project).ok();
        try (ServerSocket _ = new ServerSocket(port, 1, LOOPBACK)) {
            server.post("/api/v1/projects/" + project + "/restore", "").ok();
            awaitReason("s", "in use");
        }
        server.post(path("/s/start"), "").ok();
        send(port, "<13>again\n".getBytes(UTF_8));

        awaitBodies("<13>one", "<13>unfinished", "<13>again");
    }

    @Test
    void compressedGelfWithoutNulBytesIsAcceptedOverTcp() throws IOException {
        int port = listen("gelf");
        ByteArrayOutputStream zipped = new ByteArrayOutputStream();
        try (DeflaterOutputStream out = new DeflaterOutputStream(zipped)) {
            out.write("{\"short_message\":\"compressed\"}".getBytes(UTF_8));
        }
        assertThat(zipped.toByteArray()).doesNotContain(0);
        try (Socket sender = new Socket(LOOPBACK, port)) {
            zipped.writeTo(sender.getOutputStream());
            sender.getOutputStream().write("\0{\"short_message\":\"plain\"}\0".getBytes(UTF_8));
        }

        awaitBodies("compressed", "plain");
    }

    @Test
    void gelfAcceptsGzipOverUdpAndSkipsMalformedMessagesOverTcp() throws IOException {
        int port = listen("gelf");
        ByteArrayOutputStream zipped = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(zipped)) {
            out.write("{\"short_message\":\"udp\"}".getBytes(UTF_8));
        }
        send(port, zipped.toByteArray());
        try (Socket sender = new Socket(LOOPBACK, port)) {
            sender.getOutputStream().write("{bad\0{\"short_message\":\n\"tcp\"}\0".getBytes(UTF_8));
        }

        awaitBodies("udp", "tcp");
        until(() -> assertThat(
                        server.get(path("/s")).ok().at("/problems/rejected").asInt())
                .isEqualTo(1));
    }

    @Test
    void restartedFileSourceResumesAtItsOffsetAcrossRotation() throws IOException {
        Path file = Files.writeString(server.folder().resolve(project + ".log"), "one\n");
        create("'id':'s','type':'file','path':'" + file + "'").ok();
        awaitBodies("one");
        server.post(path("/s/stop"), "").ok();
        Files.writeString(file, "two\n", StandardOpenOption.APPEND);
        Files.move(file, file.resolveSibling(project + ".log.1"));
        Files.writeString(file, "three\n");

        server.post(path("/s/start"), "").ok();

        awaitBodies("one", "two", "three");
    }

    @Test
    void restartedFileSourceResumesInAFileThatNewerOnesHaveDisplaced() throws IOException {
        Path folder = Files.createDirectory(server.folder().resolve(project));
        Path old = Files.writeString(folder.resolve("old.log"), "one\n");
        Files.setLastModifiedTime(old, FileTime.fromMillis(1));
        create("'id':'s','type':'file','path':'" + folder + "/*.log'").ok();
        awaitBodies("one");
        // With more than 200 open files, the source closes the displaced one at once.
        for (int file = 1; file <= 200; file++) {
            Path other = Files.writeString(folder.resolve(file + ".tmp"), "other\n");
            Files.setLastModifiedTime(other, FileTime.fromMillis(1000L * file));
            Files.move(other, folder.resolve(file + ".log"));
            int count = 1 + file;
            if (file % 100 == 0) {
                until(() -> assertThat(entries()).hasSize(count));
            }
        }
        server.post(path("/s/stop"), "").ok();
        Files.writeString(old, "two\n", StandardOpenOption.APPEND);

        server.post(path("/s/start"), "").ok();

        until(() -> assertThat(entries())
                .extracting(ParsedLogEntry::body)
                .filteredOn(body -> !body.equals("other"))
                .containsExactly("one", "two"));
    }

    @Test
    void commandSourceRunsPeriodicallyAndReportsFailures() {
        create("'id':'failing','type':'command','command':'fail'").ok();
        create("'type':'command','command':'hello','interval_ms':100").ok();

        awaitReason("failing", "status 1");
        until(() -> assertThat(entries()).extracting(ParsedLogEntry::body).startsWith("hello", "hello"));
    }

    @Test
    void logSourceProcessGetsMinimalEnvironmentAndItsChildProcessesAreKilledOnStop() throws IOException {
        Files.writeString(server.folder().resolve("script.sh"), """
            sleep 60 &
            echo $!
            echo variables $(env | cut -d= -f1 | grep -vE '^(PATH|HOME|USER|LOGNAME|LANG|LC_.*|TZ|TMPDIR|PWD|SHLVL|_)$') >&2
            wait
            """);
        create("'id':'s','type':'command','command':'script'").ok();
        until(() -> assertThat(entries()).hasSize(2));
        List<String> bodies =
                entries().stream().map(ParsedLogEntry::body).sorted().toList();
        ProcessHandle child =
                ProcessHandle.of(Long.parseLong(bodies.getFirst())).orElseThrow();
        assertThat(bodies.getLast()).isEqualTo("variables");
        assertThat(child.info().command()).isPresent();

        server.post(path("/s/stop"), "").ok();

        // A process that has ended has no program, also before it is reaped.
        until(() -> assertThat(child.info().command()).isEmpty());
    }

    @Test
    void httpSourcePollsWithCredentialsAndFollowsNoRedirects() throws IOException {
        MockHttpServer site = new MockHttpServer(exchange -> {
            byte[] body = (exchange.getRequestHeaders().getFirst("Authorization") + " " + exchange.getRequestURI())
                    .getBytes(UTF_8);
            exchange.getResponseHeaders().add("Location", "/log");
            exchange.sendResponseHeaders(exchange.getRequestURI().getPath().equals("/log") ? 200 : 302, body.length);
            try (exchange) {
                exchange.getResponseBody().write(body);
            }
        });
        try (site) {
            String address = "127.0.0.1:" + site.port();
            assertThat(create("'type':'http','url':'http://" + address
                                    + "/log?key=secret1','headers':{'Authorization':'secret2'}")
                            .text())
                    .contains("authorization")
                    .doesNotContain("secret");
            create("'id':'moved','type':'http','url':'http://" + address + "/moved'")
                    .ok();

            assertThat(create("'type':'http','url':'http://user@" + address + "/log'")
                            .code())
                    .isEqualTo("INVALID_ARGUMENT");
            assertThat(create("'type':'http','url':'http://localhost:" + site.port() + "'")
                            .code())
                    .isEqualTo("SOURCE_REFUSED");
            awaitReason("moved", "redirects are not followed");
            awaitBodies("secret2 /log?key=secret1");
        }
    }

    @Test
    void httpSourceErrorDoesNotLeakTheResponse() throws IOException {
        try (ServerSocket site = new ServerSocket(0, 1, LOOPBACK)) {
            site.setSoTimeout(60_000);
            create("'id':'odd','type':'http','url':'http://127.0.0.1:" + site.getLocalPort() + "'")
                    .ok();
            try (Socket poll = site.accept()) {
                assertThat(poll.getInputStream().read()).isEqualTo('G');
                poll.getOutputStream().write("HTTP/1.1 200 OK\r\nContent-Length: secret\r\n\r\n".getBytes(UTF_8));
                awaitReason("odd", "the response is not valid HTTP");
            }
        }
    }

    @Test
    void logSourceResumesAfterARestartOnlyIfItsFolderOrPortIsStillAllowed(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("app.log"), "one\n");
        List<String> sets = List.of(
                "persistence.enabled=true",
                "persistence.dir=" + folder.resolve("data"),
                "logs.allowed_folders=[" + folder + "]");
        try (LogServerFixture first = LogServerFixture.start(sets.toArray(String[]::new))) {
            server = first;
            project = first.newProject();
            create("'type':'file','path':'" + file + "'").ok();
            listen("syslog");
            awaitBodies("one");
        }
        Files.writeString(file, "two\n", StandardOpenOption.APPEND);

        try (LogServerFixture second = LogServerFixture.start(
                Stream.concat(sets.stream(), Stream.of("logs.allowed_ports=[]")).toArray(String[]::new))) {
            server = second;
            awaitBodies("one", "two");
            awaitReason("s", "logs.allowed_ports");
            until(() -> assertThat(second.store().counters().runningSources).hasValue(1));
            until(() -> assertThat(second.store().counters().failingSources).hasValue(1));
        }
    }

    @Test
    void sourcesReadTheirEncodingAndNameTheOptionForInvalidText() throws IOException {
        Charset cyrillic = Charset.forName("windows-1251");
        Path file = Files.writeString(server.folder().resolve(project + ".log"), "файл\n", cyrillic);
        int port = TestPorts.free();

        create("'id':'f','type':'file','encoding':'windows-1251','path':'" + file + "'")
                .ok();
        create("'id':'wrong','type':'file','path':'" + file + "'").ok();
        create("'id':'s','type':'syslog','encoding':'windows-1251','port':" + port)
                .ok();
        send(port, "сеть".getBytes(cyrillic));
        Files.writeString(server.folder().resolve("script.sh"), "cat " + file);
        create("'type':'command','encoding':'windows-1251','command':'script','interval_ms':600000")
                .ok();

        awaitBodies("файл", "файл", "сеть", "\uFFFD".repeat(4));
        until(() -> assertThat(server.get(path("/wrong")).text()).contains("\"invalid_text\":1", "'encoding'"));
        assertThat(server.get(path("/f")).text()).contains("windows-1251").doesNotContain("invalid_text");
        assertThat(create("'type':'syslog','encoding':'UTF-16LE','port':" + port)
                        .text())
                .contains("framed in ASCII");
        assertThat(create("'type':'gelf','encoding':'UTF-8','port':" + port).text())
                .contains("has no encoding");
    }
}
