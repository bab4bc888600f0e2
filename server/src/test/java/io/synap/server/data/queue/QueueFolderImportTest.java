package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.cli.CliRun;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code synap import folder --queue}, from a copy of a server's folder into a later state of that server. */
@Tag("ci")
@Timeout(600)
final class QueueFolderImportTest {
    private static final String JOB_QUEUE = "{logs}:jobs:mail";

    @TempDir
    private Path folder;

    /** Fills a server, stops it, and copies its data folder. */
    private void prepareFolder(Consumer<TestServer> fill) throws IOException {
        try (TestServer server = TestServer.persistent(folder)) {
            fill.accept(server);
        }
        Path data = folder.resolve("data");
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve("before").resolve(data.relativize(file)));
            }
        }
    }

    private String importQueue(TestServer server, String arguments) {
        List<String> words = new ArrayList<>(
                List.of("import", "folder", folder.resolve("before").toString()));
        String options = "-o json --server 127.0.0.1:%d --resp 127.0.0.1:%d --queue %s"
                .formatted(server.httpPort(), server.respPort(), arguments);
        words.addAll(List.of(options.split(" ", -1)));
        CliRun run = CliRun.of(Map.of(), words);
        return run.printed() + "[" + run.exitCode() + "]";
    }

    private static JsonNode ask(TestServer server, String request) {
        JsonNode reply = server.ask(request.replace('\'', '"').replace("~", "/api/v1/queues/q"));
        assertThat(reply.path("http_status").asInt()).as(request + ": " + reply).isLessThan(300);
        return reply;
    }

    private static List<String> receive(TestServer server) {
        return ask(server, "POST ~/receive {'max':99,'no_ack':true}").findValuesAsText("payload");
    }

    private static void fillQueue(TestServer server) {
        ask(server, "PUT ~ {'lease_ms':3600000,'max_deliveries':7,'overflow':'drop_oldest','max_depth':50}");
        ask(server, "POST ~/messages {'payload':'dead','headers':{'h':'v'}}");
        ask(server, "POST ~/messages {'payload':'leased'}");
        ask(server, "POST ~/receive {'max':2}");
        ask(server, "POST ~/messages/1/reject {'error':'why'}");
        ask(server, "POST ~/messages {'payload':'first','ordering_key':'o','message_key':'k','fairness_key':'f'}");
        ask(server, "POST ~/messages {'payload_base64':'/wD+','delay_ms':3600000,'ttl_ms':7200000,'priority':9}");
        ask(server, "POST ~/messages {'payload':'" + "x".repeat(900_000) + "','delay_ms':3600000}");
    }

    /** The messages that no consumer holds, without the fields that depend on the present. */
    private static List<JsonNode> storedMessages(TestServer server) {
        return Stream.of(1, 3, 4, 5)
                .map(id -> (ObjectNode) ask(server, "GET ~/messages/" + id))
                .<JsonNode>map(message -> message.without("waiting_reason"))
                .toList();
    }

    @Test
    void replaceKeepsAQueueWhoseMessagesAreTooLargeAndCopiesTheOthers() throws IOException {
        prepareFolder(server -> {
            fillQueue(server);
            server.redis("QCREATE", "r");
            server.redis("QPUBLISH", "r", "small");
        });
        try (TestServer server = TestServer.start("persistence.enabled=false", "limits.message_bytes_max=1kb")) {
            ask(server, "PUT ~ {}");
            ask(server, "POST ~/messages {'payload':'live'}");

            String printed = importQueue(server, "* --replace");

            assertThat(receive(server)).containsExactly("live");
            assertThat(server.redis("QLEN", "r")).isEqualTo(1L);
            assertThat(printed).contains("\"left_out\":1", "message_bytes_max").endsWith("[1]");
        }
    }

    @Test
    void repeatCountsTheMessagesOfAnEarlierImportSeparately() throws IOException {
        prepareFolder(server -> {
            ask(server, "PUT ~ {}");
            ask(server, "POST ~/messages {'payload':'m'}");
        });
        try (TestServer server = TestServer.persistent(folder)) {
            ask(server, "POST ~/purge {}");
            assertThat(importQueue(server, "q")).contains("\"messages\":1");
            ask(server, "POST ~/receive {}");
            ask(server, "POST ~/messages/1/reject {}");
            ask(server, "POST ~/purge {'scope':'dead'}");

            assertThat(importQueue(server, "q"))
                    .contains("\"messages_imported_before\":1", "an earlier import")
                    .doesNotContain("messages_present");
        }
    }

    @Test
    void purgedQueueGetsItsMessagesBackOnceEvenAcrossARestart() throws IOException {
        List<JsonNode> before = new ArrayList<>();
        prepareFolder(server -> {
            fillQueue(server);
            before.addAll(storedMessages(server));
        });
        try (TestServer server = TestServer.persistent(folder)) {
            ask(server, "POST ~/purge {}");
            ask(server, "POST ~/purge {'scope':'dead'}");
            ask(server, "PATCH ~ {'max_depth':60}");
            ask(server, "POST ~/messages {'payload':'newer','ordering_key':'o'}");

            assertThat(importQueue(server, "q"))
                    .contains("\"messages\":3", "\"messages_present\":1", "\"dead_letters\":1", "\"left_out\":0");

            assertThat(storedMessages(server)).isEqualTo(before);
            assertThat(ask(server, "GET ~").at("/settings/max_depth").asInt()).isEqualTo(60);
            assertThat(receive(server)).containsExactly("first", "newer");
        }
        try (TestServer server = TestServer.persistent(folder)) {
            assertThat(importQueue(server, "q")).contains("\"messages\":0", "\"dead_letters\":0");
            assertThat(receive(server)).isEmpty();
        }
    }

    @Test
    void deletedQueueGetsItsSettingsBackAndReplaceDiscardsLaterChanges() throws IOException {
        prepareFolder(QueueFolderImportTest::fillQueue);
        try (TestServer server = TestServer.persistent(folder)) {
            JsonNode settings = ask(server, "GET ~").get("settings");
            server.redis("QDELETE", "q");

            assertThat(importQueue(server, "q")).contains("\"messages\":4", "\"dead_letters\":1");
            assertThat(ask(server, "GET ~").get("settings")).isEqualTo(settings);
            assertThat(receive(server)).containsExactly("leased", "first");

            server.redis("QREMOVE", "q", "1", "4", "5");
            ask(server, "PATCH ~ {'max_depth':1}");
            assertThat(importQueue(server, "q --replace")).contains("\"messages\":4", "\"dead_letters\":1");
            assertThat(ask(server, "GET ~").get("settings")).isEqualTo(settings);

            ask(server, "POST ~/messages {'payload':'newer'}");
            assertThat(importQueue(server, "q --replace")).contains("\"messages_replaced\":6");
            assertThat(receive(server)).containsExactly("leased", "first");
        }
    }

    @Test
    void fullQueueIsReportedAndTheRepeatContinues() throws IOException {
        prepareFolder(QueueFolderImportTest::fillQueue);
        try (TestServer server = TestServer.persistent(folder)) {
            ask(server, "POST ~/purge {'scope':'all'}");
            ask(server, "PATCH ~ {'max_depth':1}");

            assertThat(importQueue(server, "q"))
                    .contains("\"messages\":1", "\"dead_letters\":1", "\"left_out\":3", "max_depth")
                    .endsWith("[1]");

            assertThat(receive(server)).containsExactly("leased");
            ask(server, "PATCH ~ {'max_depth':9}");
            assertThat(importQueue(server, "q")).contains("\"messages\":3", "\"left_out\":0");
        }
    }

    @Test
    void purgedJobsReturnUnlessTheyHaveEndedOrTheirTypeIsMissing() throws IOException {
        List<String> ids = new ArrayList<>();
        prepareFolder(server -> {
            ask(server, "POST /api/v1/jobs {'type':'mail','handler':'worker'}");
            for (int i = 0; i < 2; i++) {
                ids.add(ask(server, "POST /api/v1/jobs/mail/run {'payload':{}}")
                        .get("id")
                        .asText());
            }
        });
        try (TestServer server = TestServer.persistent(folder)) {
            server.redis("QRECEIVE", JOB_QUEUE, "w", "NOACK");
            server.redis("QPURGE", JOB_QUEUE, "ALL");

            assertThat(importQueue(server, JOB_QUEUE)).contains("\"messages\":1", "\"messages_with_known_key\":1");

            assertThat(String.valueOf(server.redis("QRECEIVE", JOB_QUEUE, "w", "COUNT", "9", "WITHKEYS")))
                    .contains(ids.getLast())
                    .doesNotContain(ids.getFirst());

            ask(server, "DELETE /api/v1/jobs/mail");
            assertThat(importQueue(server, JOB_QUEUE))
                    .contains("no such job type")
                    .endsWith("[1]");
        }
    }

    @Test
    void queueIsCopiedToAnotherShardGroup() throws IOException {
        copyToAnotherShardGroup(10_000);
    }

    @Test
    @Tag("nightly")
    void millionMessagesAreCopiedToAnotherShardGroup() throws IOException {
        copyToAnotherShardGroup(1_000_000);
    }

    private void copyToAnotherShardGroup(int messages) throws IOException {
        prepareFolder(server -> {
            server.redis("QCREATE", "q");
            for (int first = 0; first < messages; first += 10_000) {
                List<String> command = new ArrayList<>(List.of("QMPUBLISH", "q", "COUNT", "10000"));
                for (int i = 0; i < 10_000; i++) {
                    command.add("m" + (first + i));
                }
                server.redis(command.toArray(String[]::new));
            }
        });
        try (TwoGroupCluster groups = new TwoGroupCluster(folder.resolve("cluster")).join()) {
            groups.move("q", 2);
            ask(groups.member(2), "PUT ~ {}");
            ask(groups.member(2), "POST ~/messages {'payload':'other'}");

            assertThat(importQueue(groups.member(1), "q")).contains("\"messages\":" + messages, "\"left_out\":0");

            assertThat(receive(groups.member(2))).startsWith("other", "m0", "m1", "m2");
            groups.move("q", 1);
            assertThat(importQueue(groups.member(2), "q")).contains("\"messages\":0");
            assertThat(groups.member(1).redis("QLEN", "q")).isEqualTo(messages + 1L - 99);
        }
    }
}
