package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.CompressedRequestBodyTest.assertRefused;
import static io.synap.logs.ingest.shipper.CompressedRequestBodyTest.gzip;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.ErrorCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.zip.DeflaterInputStream;
import org.junit.jupiter.api.Test;

class GelfDecoderTest {
    private static RawLogLine decode(String json) {
        return GelfDecoder.decode(json.getBytes(UTF_8));
    }

    @Test
    void decodesPlainGzipAndZlibMessagesIdentically() throws IOException {
        byte[] json = """
            {"version":"1.1","host":"web1","short_message":"failed","full_message":"failed\\n\\tat Shop.pay\\n",
             "timestamp":1767225600.123,"level":3,"_order":17,"_logger_name":"shop","_none":null}
            """.getBytes(UTF_8);
        RawLogLine expected = new RawLogLine(
                "failed\n\tat Shop.pay",
                "web1",
                1767225600123000000L,
                Map.of("host", "web1", "level", "error", "order", "17", "logger", "shop"),
                true);

        try (InputStream zlib = new DeflaterInputStream(new ByteArrayInputStream(json))) {
            for (byte[] each : List.of(json, gzip(json), zlib.readAllBytes())) {
                assertThat(GelfDecoder.decode(each)).isEqualTo(expected);
            }
        }
    }

    @Test
    void shortMessageAndFullMessageFieldsAreConcatenatedIfTheyDiffer() {
        assertThat(decode("{\"short_message\":\"failed\",\"full_message\":\"Trace\"}")
                        .text())
                .isEqualTo("failed\nTrace");
    }

    @Test
    void invalidTimestampIsKeptAsAttribute() {
        for (String each : List.of("today", "1767225600123")) {
            assertThat(decode("{\"short_message\":\"up\",\"timestamp\":\"" + each + "\"}"))
                    .isEqualTo(new RawLogLine("up", "", 0, Map.of("timestamp", each), false));
        }
    }

    @Test
    void malformedOrOversizedMessageIsRejected() {
        for (String each : List.of("", "text", "x", "[]", "{\"host\":\"web1\"}", "{\"short_message\":\"a\"} b")) {
            assertRefused(ErrorCode.MALFORMED, () -> decode(each));
        }
        assertRefused(
                ErrorCode.BODY_TOO_LARGE, () -> GelfDecoder.decode(gzip(new byte[GelfDecoder.MESSAGE_BYTES_MAX + 1])));
    }
}
