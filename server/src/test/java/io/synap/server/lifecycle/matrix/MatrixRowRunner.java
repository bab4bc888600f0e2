package io.synap.server.lifecycle.matrix;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.Eventually;
import io.synap.server.lifecycle.matrix.MatrixRow.Part;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Executes the steps of one row, and remembers its state and its subscription. One thread at a time. */
final class MatrixRowRunner implements AutoCloseable {
    private static final Pattern VARIABLE = Pattern.compile("\\$([a-z]*)");
    private static final Pattern REPETITION = Pattern.compile("<(\\d+) ([^<>]*)>");
    private static final Pattern EXPECTATION = Pattern.compile(" [-~]> ");

    /** Fields that change with time, or belong to a server and not to the data. */
    private static final Pattern TRANSIENT = Pattern.compile(
            ".*_age_ms|last_rebalance_.*|session_expires_at|last_(evaluation|attempt)_ms|evaluated_until_ms|cursor|row_cursors");

    final MatrixRow row;

    private final Map<String, String> variables = new HashMap<>(Map.of("pad", "0123456789".repeat(1600)));
    private List<String> state = List.of();
    private @Nullable JsonWebSocketClient socket;
    private @Nullable ShardMover mover;
    private String key = ThreeVoterCluster.KEY;
    private int published;
    private int received;
    private volatile String activity = "";

    MatrixRowRunner(MatrixRow row) {
        this.row = row;
        variables.put("", row.name());
    }

    /** The last request and its reply, for the report of a failure. */
    String activity() {
        return activity.length() > 1500 ? activity.substring(0, 1500) + "…" : activity;
    }

    /** From here on, the row has only its grants. One without grants remains an administrator. */
    void narrow(MatrixClient client) throws IOException, InterruptedException {
        if (!row.lines(Part.GRANT).isEmpty()) {
            key = client.withGrants(row.lines(Part.GRANT), row.name()).key();
        }
    }

    /** Replaces the administrator's key with that of the row. */
    MatrixClient own(MatrixClient client) {
        return client.key().equals(ThreeVoterCluster.KEY) ? client.with(key) : client;
    }

    /** Executes a part, and remembers the state after it. */
    void run(Part part, MatrixClient client) {
        row.lines(part).forEach(step -> execute(step, client));
        remember(client);
    }

    /** From here on, each step that is not a read starts during a migration of one of the row's shards. */
    void migrateDuringSteps(ShardMover shardMover) {
        mover = shardMover;
    }

    private void execute(String step, MatrixClient client) {
        // A subscriber cannot resume before the first event has given it a cursor.
        if (mover != null && (socket == null || received > 0)) {
            mover.start(row.shardNames());
        }
        JsonNode reply = send(step, client);
        if (client.topology().has(Topology.UNKNOWN_OUTCOME)
                && reply.path("refusal").asText().contains("may have been executed, in whole or in part")) {
            // The retry sets the variables. It may be refused as a duplicate, so the later steps check the effect.
            var _ = passes(step, send(step, client));
        } else {
            expect(step, reply, client);
        }
    }

    static String requestOf(String step) {
        return EXPECTATION.split(step, 2)[0];
    }

    void remember(MatrixClient client) {
        state = read(client);
    }

    void assertUnchanged(MatrixClient client) {
        List<String> found = read(client);
        for (int i = 0; i < state.size(); i++) {
            int at = Arrays.mismatch(state.get(i).toCharArray(), found.get(i).toCharArray());
            if (at >= 0) {
                activity = row.lines(Part.READ).get(i);

                throw new AssertionError("was " + around(state.get(i), at) + ", is " + around(found.get(i), at));
            }
        }
    }

    /** Deletes the row's data, which the reads must show. */
    void delete(MatrixClient client) {
        List<String> before = state;
        run(Part.DELETE, client);
        assertThat(row.lines(Part.DELETE).isEmpty() || !state.equals(before))
                .as("the reads show the deletion")
                .isTrue();
    }

    private static String around(String text, int at) {
        return text.substring(Math.max(0, at - 80), Math.min(text.length(), at + 120));
    }

    private List<String> read(MatrixClient client) {
        List<String> replies = new ArrayList<>();
        for (String step : row.lines(Part.READ)) {
            JsonNode reply = send(step, client);
            if (state.isEmpty()) {
                expect(step, reply, client);
            }
            replies.add(
                    reply.has("refusal")
                            ? reply.toString().replaceFirst(".*'code':('\\w+').*", "$1")
                            : withoutTransients(reply).toString());
        }
        return replies;
    }

    private static JsonNode withoutTransients(JsonNode reply) {
        if (reply instanceof ObjectNode object) {
            object.properties()
                    .removeIf(field -> TRANSIENT.matcher(field.getKey()).matches());
        }
        reply.forEach(MatrixRowRunner::withoutTransients);
        return reply;
    }

    /** Sends the request of a step, and does not check the reply. */
    JsonNode send(String step, MatrixClient client) {
        activity = step;
        try {
            JsonNode reply = own(client).send(fill(requestOf(step)));
            activity = step + " returned " + reply;
            return reply;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError("no reply", e);
        }
    }

    /** Checks the reply of a step. A step with {@code ~>} is repeated until it passes. */
    void expect(String step, JsonNode reply, MatrixClient client) {
        if (!passes(step, reply)) {

            assertThat(step.contains(" ~> ")).as("the reply is as expected").isTrue();
            Eventually.untilAskingRarely(() -> passes(step, send(step, client)));
        }
    }

    private boolean passes(String step, JsonNode reply) {
        String[] halves = EXPECTATION.split(step, 2);
        if (reply.has("refusal") != (halves.length > 1 && halves[1].startsWith("refused"))) {
            return false;
        }
        String text = reply.toString().replace('"', '\'');
        return halves.length == 1
                || Arrays.stream(halves[1].split(" & ")).allMatch(expected -> {
                    if (expected.matches("[a-z]+=/.*")) {
                        String[] sides = expected.split("=", 2);
                        variables.put(sides[0], reply.at(sides[1]).asText());
                        return !reply.at(sides[1]).isMissingNode();
                    }
                    if (expected.startsWith("not ")) {
                        return !text.contains(fill(expected.substring("not ".length())));
                    }
                    return reply.isNumber() ? text.equals(fill(expected)) : text.contains(fill(expected));
                });
    }

    private String fill(String template) {
        String repeated = REPETITION
                .matcher(template)
                .replaceAll(match -> Matcher.quoteReplacement(IntStream.rangeClosed(1, Integer.parseInt(match.group(1)))
                        .mapToObj(i -> match.group(2).replace("$i", Integer.toString(i)))
                        .collect(joining())));
        return VARIABLE.matcher(repeated)
                .replaceAll(match ->
                        Matcher.quoteReplacement(Objects.requireNonNull(variables.get(match.group(1)), match.group())));
    }

    boolean subscribes() {
        return !row.lines(Part.SUBSCRIBE).isEmpty();
    }

    /** Opens the row's subscription on another connection, and returns the reply. */
    JsonNode trySubscribe(MatrixClient client, Part how) throws InterruptedException {
        close();
        socket = own(client).socket();
        String request = fill(row.lines(how).getFirst());
        activity = request;
        String[] words = request.split(" ", 2);
        JsonNode reply = socket.ask(words[0], words[1]);
        activity = request + " returned " + reply;
        return reply;
    }

    void subscribe(MatrixClient client, Part how) throws InterruptedException {
        if (mover != null && received == 0) {
            mover.awaitEnd();
        }
        JsonNode reply = trySubscribe(client, how);
        if (mover != null && reply.path("code").asText().equals("SHARD_MOVING")) {
            mover.awaitEnd();
            reply = trySubscribe(client, how);
        }
        assertThat(reply.path("success").asBoolean())
                .as("the subscription is accepted")
                .isTrue();
    }

    void publish(MatrixClient client) {
        variables.put("token", "token-" + ++published + "-");
        for (String step : row.lines(Part.PUBLISH)) {
            execute(step, client);
        }
    }

    /** Receives all that was published, once and in order. */
    void receive() throws InterruptedException {
        while (received < published) {
            JsonNode event = next();
            assertThat(isEnd(event)).as("the subscription has ended").isFalse();
            accept(event);
        }
    }

    /** Like {@link #receive}, but subscribes again when a migration ends the subscription. */
    void receiveAcrossMigrations(MatrixClient client) throws InterruptedException {
        while (received < published) {
            JsonNode event = next();
            if (!isEnd(event)) {
                accept(event);
                continue;
            }
            assertThat(client.topology().has(Topology.RESUBSCRIBE)).isTrue();
            assertThat(event.path("code").asText()).isEqualTo("SHARD_MOVING");
            if (row.lines(Part.RESUME).isEmpty()) {
                received = published;
                subscribe(client, Part.SUBSCRIBE);
            } else {
                subscribe(client, Part.RESUME);
            }
        }
    }

    private void accept(JsonNode event) {
        if (event.toString().contains("token-") && !event.path("type").asText().equals("leave")) {
            assertThat(event.toString()).contains("token-" + ++received + "-");
            variables.put("cursor", event.path("cursor").asText());
        }
    }

    /** Waits until the subscriber is told that its subscription has ended. */
    void awaitEnd() throws InterruptedException {
        while (socket != null) {
            if (isEnd(next())) {
                close();
            }
        }
    }

    private static boolean isEnd(JsonNode event) {
        return event.has("closed") || event.path("type").asText().equals("end");
    }

    private JsonNode next() throws InterruptedException {
        activity = "waiting for event " + (received + 1) + " of " + published + " after " + activity();
        JsonNode event = Objects.requireNonNull(socket).next();
        activity = "received " + event;
        return event;
    }

    @Override
    public void close() {
        if (socket != null) {
            socket.close();
            socket = null;
        }
    }
}
