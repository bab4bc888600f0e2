package io.synap.server.data.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Sends commands and transactions over HTTP. A command is written as its name, a space and its payload, with ' for ".
 * Thread-safe.
 *
 * @param key empty for none
 */
record TransactionClient(TestHttpClient http, int port, String key) {
    /** The response to a command. */
    record Reply(JsonNode envelope) {
        JsonNode payload() {
            assertThat(error()).isEmpty();
            return envelope.path("payload");
        }

        /** The code and the message; empty after a success. */
        String error() {
            return envelope.path("success").asBoolean()
                    ? ""
                    : envelope.path("code").asText() + " "
                            + envelope.path("error").asText();
        }

        /** The results of a transaction that must have committed. */
        JsonNode results() {
            assertThat(payload().path("success").asBoolean()).as("%s", envelope).isTrue();
            return payload().path("results");
        }

        /** The failed condition of a transaction, with ' for "; empty if it has committed. */
        String failedCondition() {
            return payload().path("failed_condition").toString().replace('"', '\'');
        }
    }

    TransactionClient withKey(String other) {
        return new TransactionClient(http, port, other);
    }

    /** Executes a command that must succeed, and returns its result. */
    JsonNode call(String line) {
        return send(line, "").payload();
    }

    Reply run(String... steps) {
        return run(List.of(steps));
    }

    Reply run(List<String> steps) {
        return runWith("", steps);
    }

    /** @param arguments further arguments, each followed by a comma */
    Reply runWith(String arguments, List<String> steps) {
        return send(transaction(arguments, steps), "");
    }

    /** Sends request number 1 of a session. */
    Reply runInSession(int session, String... steps) {
        return send(transaction("", List.of(steps)), "'session':'%032x','number':1,".formatted(session));
    }

    private static String transaction(String arguments, List<String> steps) {
        return steps.stream()
                .map(step -> "{" + fieldsOf(step) + "}")
                .collect(Collectors.joining(",", "transaction.run {" + arguments + "'commands':[", "]}"));
    }

    private static String fieldsOf(String line) {
        String[] parts = line.split(" ", 2);
        return "'command':'" + parts[0] + "','payload':" + parts[1];
    }

    Reply send(String line, String envelopeFields) {
        TestRequest request = TestRequest.to(port, "/api/v1/command")
                .post(("{" + envelopeFields + fieldsOf(line) + "}").replace('\'', '"'));
        try {
            String body =
                    http.send(key.isEmpty() ? request : request.bearer(key)).body();
            return new Reply(BoundedJsonParser.read(body.getBytes(UTF_8)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(line, e);
        }
    }
}
