package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.bodies;
import static io.synap.server.extension.logs.ShipperFixture.gzip;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import com.fasterxml.jackson.databind.JsonNode;
import com.github.loki4j.logback.Loki4jAppender;
import com.github.loki4j.logback.PipelineConfigAppenderBase;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.compression.Snappy;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LokiPushTest {
    private static final String PUSH = "/loki/api/v1/push";

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = LogServerFixture.newId();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logsFromTheLoki4jAppenderAreStoredInTheProjectNamedByTheTenantId(boolean protobuf) {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        PipelineConfigAppenderBase.HttpCfg http = new PipelineConfigAppenderBase.HttpCfg();
        http.setUrl(server.url(PUSH));
        http.setTenantId(project);
        http.setUseProtobufApi(protobuf);
        http.setRequestTimeoutMs(60_000);
        Loki4jAppender appender = new Loki4jAppender();
        appender.setContext(context);
        appender.setHttp(http);
        appender.setLabels("app=the \"shop\"");
        appender.start();
        Logger logger = context.getLogger("com.shop.Till");
        logger.addAppender(appender);

        logger.warn("café {}", "is closed, ".repeat(40));
        logger.error("payment failed", new IllegalStateException("no card"));
        appender.stop();

        List<JsonNode> records = records(project, 2);
        assertThat(at(records.getFirst(), "/source /level /logger /attributes/app"))
                .containsExactly("loki", "warn", "com.shop.Till", "the \"shop\"");
        assertThat(records.getFirst().path("body").asText()).contains("café " + "is closed, ".repeat(39));
        assertThat(records.getLast().path("body").asText()).contains("payment failed", "no card\n\tat ");
    }

    @Test
    void partlyInvalidPushStoresValidLinesAndReturns400() throws IOException {
        Answer answer = server.send("POST", path(project) + PUSH, gzip("""
            {"streams": [
              {"entries": []},
              {"values": [["1767225600123456789", "a", {"job": "own", "trace_id": "abc"}], ["noon", "b"], "c",
                          [1767225601000000000, "d", null], ["2026-01-01T01:00:02+01:00", "e"]],
               "stream": {"job": "api", "port": 80}}]}
            """), "Content-Encoding", "gzip");

        assertThat(answer.toString())
                .startsWith("400 3 of 6 lines were rejected")
                .contains("a stream has no values");
        assertThat(records(project, 3))
                .map(each -> at(each, "/body /time_ms /attributes/job /attributes/port /trace_id"))
                .containsExactly(
                        List.of("a", "1767225600123", "own", "80", "abc"),
                        List.of("d", "1767225601000", "api", "80", ""),
                        List.of("e", "1767225602000", "api", "80", ""));
    }

    @Test
    void stackTraceLineIsJoinedToPrecedingLineOnlyWithinTheSameLokiStream() {
        Answer answer = server.post(path(project) + PUSH, """
            {"streams": [{"stream": {"pod": "a"}, "values": [["0", "failed"], ["0", "\\tat A.run(A.java:1)"]]},
                         {"stream": {"pod": "b"}, "values": [["0", "\\tat B.run(B.java:1)"]]}]}
            """);

        assertThat(answer.status()).isEqualTo(204);
        assertThat(bodies(project, 2)).containsExactly("failed\n\tat A.run(A.java:1)", "\tat B.run(B.java:1)");
    }

    @Test
    void malformedProtobufLabelsAndEntriesDoNotDropValidLines() {
        String labels = "{job=\"a\",b}";
        // A stream: the entries "x", one that ends within a field, and "y"; then the labels.
        byte[] push = HexFormat.of()
                .parseHex("0a1b" + "1203120178" + "12021205" + "1203120179" + "0a0b"
                        + HexFormat.of().formatHex(labels.getBytes(UTF_8)));
        ByteBuf block = Unpooled.buffer();
        new Snappy().encode(Unpooled.wrappedBuffer(push), block, push.length);

        Answer answer =
                server.send("POST", path(project) + PUSH, ByteBufUtil.getBytes(block), "Content-Encoding", "snappy");

        assertThat(answer.toString()).startsWith("400 1 of 3 lines");
        assertThat(records(project, 2))
                .map(each -> at(each, "/body /attributes/job /attributes/labels"))
                .containsExactly(List.of("x", "a", labels), List.of("y", "a", labels));
    }

    @Test
    void logLinesContainingUnpairedUtf16SurrogatesAreStillStored() {
        String path = "/api/v1/projects/" + project;
        String line = "{\\'level\\':\\'error\\',\\'msg\\':\\'bad \\\\ud800\\',\\'service\\':\\'\\\\udc00\\'}";
        String push = "{'streams':[{'stream':{'job':'\\ud800'},'values':[['0','\\udc00 raw'],['0','%s']]}]}"
                .formatted(line)
                .replace('\'', '"');

        assertThat(server.post(path + "/loki/api/v1/push", push).status()).isEqualTo(204);

        Eventually.until(() -> server.get(path + "/logs").ok().get("data").size() == 2);
        Eventually.until(() -> server.get(path + "/patterns").ok().get("data").size() == 2);
    }

    @Test
    void malformedOrOversizedAttributeNamesDropNoLines() {
        String path = "/api/v1/projects/" + project;
        String push =
                "{'streams':[{'values':[['0','half',{'k\\ud800':'v'}],['0','long',{'%s':'v'}],['0','{\\'msg\\':\\'field\\',\\'k\\\\ud800\\':1}']]}]}"
                        .formatted("一".repeat(20_000))
                        .replace('\'', '"');

        assertThat(server.post(path + "/loki/api/v1/push", push).status()).isEqualTo(204);

        Eventually.until(() -> server.get(path + "/logs").ok().get("data").size() == 3);
    }
}
