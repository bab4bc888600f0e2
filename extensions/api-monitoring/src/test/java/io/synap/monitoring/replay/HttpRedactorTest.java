package io.synap.monitoring.replay;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.monitoring.request.HttpCapture;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that secrets are removed from captured HTTP traffic and that all other content is unchanged. */
class HttpRedactorTest {
    private static final String SECRET = "Zq81xWv7";
    private static final int LIMIT = 4096;

    private static JsonNode stored(String path, HttpCapture capture) {
        HttpRequestRecord record = HttpRequestRecord.of(1, "POST", path, 200, 1);
        byte[] data = StoredHttpCapture.redactAndEncode(
                new HttpCapture.Captured(record, capture),
                new HttpRedactor(new RedactionSettings(false, Map.of()), LIMIT));
        String text = new String(data, UTF_8);
        assertThat(text).doesNotContain(SECRET);
        return SnakeCaseJson.read(text.split("\n", 2)[1].getBytes(UTF_8), JsonNode.class);
    }

    private static JsonNode stored(String type, byte[] body, boolean truncated) {
        HttpCapture.Body both = new HttpCapture.Body(Base64.getEncoder().encodeToString(body), true, truncated);
        Map<String, String> headers = Map.of("content-type", type);
        JsonNode content = stored("/", new HttpCapture("", headers, both, headers, both));
        assertThat(content.get("response")).isEqualTo(content.get("request"));
        return content;
    }

    private static String body(String type, String body) {
        return stored(type, body.getBytes(UTF_8), false).at("/request/body").asText();
    }

    private static List<String> places(JsonNode content) {
        return content.get("redacted").valueStream().map(JsonNode::asText).toList();
    }

    private static byte[] gzip(byte[] plain) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (GZIPOutputStream zip = new GZIPOutputStream(out)) {
            zip.write(plain);
        }
        return out.toByteArray();
    }

    @Test
    void redactsHeadersQueryAndPathAndListsRedactedLocations() {
        Map<String, String> headers = Map.of(
                "authorization", "Bearer a" + SECRET,
                "cookie", "lang=en; sid=0123456789" + SECRET,
                "referer", "https://a.example/?x=1&%74oken=b" + SECRET,
                "x-copy", "0123456789" + SECRET,
                "accept", "*/*");
        Map<String, String> answer = Map.of(
                "location", "https://ann:c" + SECRET + "@a.example/#access_token=d" + SECRET,
                "set-cookie", "sid=e" + SECRET + "; HttpOnly");
        String query = "a=b+c&api%5Fkey=f$&user[pwd]=g$&next=%2Fx%3Ftoken%3Dh$&key=i$&flag".replace("$", SECRET);
        HttpCapture.Body echo = new HttpCapture.Body("you are a" + SECRET, false, false);

        JsonNode content =
                stored("/reset/a" + SECRET, new HttpCapture(query, headers, HttpCapture.Body.EMPTY, answer, echo));

        assertThat(content.get("query").asText()).matches("a=b\\+c&api%5Fkey=\\[secret-\\d+]&.*&flag");
        assertThat(String.join(" ", places(content).stream().sorted().toList()))
                .isEqualTo("/endpoint /headers/authorization /headers/cookie /headers/referer /headers/x-copy /path"
                        + " /query/api_key /query/key /query/next /query/user[pwd] /response_body"
                        + " /response_headers/location /response_headers/set-cookie");
    }

    @Test
    void secretsInAJsonBodyAreReplacedWhileAllOtherTextIsPreserved() {
        String json = """
            { "again": "$", "n": 12345678901234567890.10, "a": [{"pass\\u0077ord" : "$"}], "n": "\\ud83d\\udc69\\u200d",
              "otp":123456, "credentials": {"x": ["b$"]}, "token": null, "max_tokens": 5 }\
            """;

        JsonNode content = stored("text/plain", json.replace("$", SECRET).getBytes(UTF_8), false);

        assertThat(content.at("/request/body").asText().replaceAll("\\[secret-\\d]", "?"))
                .isEqualTo(json.replace("{\"x\": [\"b$\"]}", "\"$\"")
                        .replace("123456,", "\"$\",")
                        .replace("$", "?"));
        assertThat(places(content)).contains("/body/a/0/password", "/body/otp", "/body/credentials", "/body/again");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'a':{'b':[1,{'apiKey':'$ and $'}]},'secret':{'k':['$']},'z':'{\\'token\\':\\'$\\'}'}",
                "{'env':[{'name':'DB_PASSWORD','value':'$'}]}",
                "{'a':1}\n{'pass\\u0077ord':'x y $'}",
                "{a:1, password: '$'}",
                "user=ann&pass%77ord=x+y+$&z=1",
                "<a><wsse:Password Type='t'>x $</wsse:Password><token><![CDATA[y $]]></token></a>",
                "<form><input type='hidden' name='csrf_token' value='$'></form>",
                "--b\r\nContent-Disposition: form-data; name='password'\r\n\r\nx $\r\n--b--\r\n",
                "a line\r\npassword: $\r\n"
            })
    void truncatedBodyNeverLeaksAPartialSecret(String form) {
        byte[] whole = form.replace('\'', '"').replace("$", SECRET).getBytes(UTF_8);
        for (int length = 0; length <= whole.length; length++) {
            assertThat(stored("", Arrays.copyOf(whole, length), length < whole.length)
                            .toString())
                    .doesNotContain(SECRET.substring(0, 2));
        }
    }

    @Test
    void secretsAreStillRedactedInJsonThatIsNestedTooDeeplyToParse() {
        assertThat(body("", "[".repeat(1500) + "{\"token\":\"" + SECRET + "\"}"))
                .endsWith("{\"token\":\"[secret-1]\"}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "[not json", "é\r\n\u200d😀", "a=%zz&&b==+%E9", "{\"a\" :\t1e400}\r\n", "--x--", "<a b='c'/>"
            })
    void requestBodyWithoutSecretsIsStoredUnchanged(String text) {
        JsonNode content = stored("", text.getBytes(UTF_8), false);

        assertThat(content.at("/request/body").asText()).isEqualTo(text);
        assertThat(places(content)).isEmpty();
    }

    @Test
    void multipartBodyKeepsPlainTextRedactsSecretsAndOmitsBinaryParts() {
        String part = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n%s\r\n%s\r\n";
        String body = part.formatted("note", "", "one\r\ntwo")
                + part.formatted("token", "", "%s")
                + part.formatted("doc", "Content-Type: application/json\r\n", "{\"secret\":\"%s\"}")
                + part.formatted("mail", "Content-Transfer-Encoding: base64\r\n", "%s")
                + part.formatted("file", "", "%s")
                + "--b--\r\n";
        byte[] sent = body.formatted(SECRET, SECRET + 2, SECRET + 3, "\u00ff" + SECRET + 4)
                .getBytes(ISO_8859_1);

        JsonNode content = stored("multipart/form-data; boundary=\"b\"", sent, false);

        assertThat(content.at("/request/body").asText())
                .isEqualTo(body.formatted("[secret-1]", "[secret-2]", "[binary]", "[binary]"));
        assertThat(places(content)).contains("/body/token", "/body/doc/secret", "/body/mail", "/body/file");
    }

    @Test
    void compressedBodiesAreRedactedAndBinaryOnesLeftOut() throws IOException {
        String json = "{\"token\":\"" + SECRET + "\"}";
        byte[] zipped = gzip(json.getBytes(UTF_8));

        assertThat(stored("", zipped, false).at("/request/body").asText()).isEqualTo("{\"token\":\"[secret-1]\"}");
        for (byte[] binary :
                List.of(gzip(zipped), json.getBytes(StandardCharsets.UTF_16LE), ("\n\b" + SECRET).getBytes(UTF_8))) {
            assertThat(stored("application/json", binary, false).get("request").toString())
                    .contains("\"body\":\"\"", "\"binary\":true");
        }
        assertThat(body("application/x-protobuf", "\n " + SECRET.repeat(4))).isEmpty();
    }

    @Test
    void longBodyIsTruncatedAfterRedaction() throws IOException {
        String text = "é".repeat(LIMIT / 2 - 4) + " ghp_" + SECRET.repeat(4) + " x".repeat(500_000);

        JsonNode request = stored("", gzip(text.getBytes(UTF_8)), false).get("request");

        assertThat(request.get("body").asText()).endsWith("é [secret");
        assertThat(request.get("truncated").asBoolean()).isTrue();
    }

    @Test
    void listOfRedactedLocationsIsBounded() {
        String many = "[" + "{\"pw\":\"a\"},".repeat(300) + "0]";

        assertThat(places(stored("", many.getBytes(UTF_8), false))).hasSize(102).endsWith("/body", "/response_body");
        // Here all places are cut to the same text.
        String belowALongName = "{\"" + "k".repeat(400) + "\":[" + "{\"pw\":1},".repeat(390) + "0]}";
        assertThat(places(stored("", belowALongName.getBytes(UTF_8), false))).contains("/response_body");
    }
}
