package io.synap.server.extension.alerting;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.alerting.rule.AlertService;
import io.synap.client.room.From;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.MiningControlMessage;
import io.synap.server.Eventually;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.lifecycle.extension.ExtensionRuntime;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A project with a channel to a room, on a server whose clock only the tests move. JSON is written with single quotes.
 *
 * <p>The server derives an event's timestamp from its monotonic clock, which keeps running. The timestamp can therefore
 * differ from {@link #CLOCK} by some milliseconds in either direction, so no test may depend on the exact edge of a
 * window.
 */
public final class AlertFixture implements AutoCloseable {
    public static final SteppedClock CLOCK = new SteppedClock();
    public static final LogServerFixture SERVER = LogServerFixture.start(CLOCK, "logs.webhook_hosts=[127.0.0.1]");

    public final String id = SERVER.newProject();
    public final LogProjectRooms rooms = SERVER.store().rooms(id);
    final String path = "/api/v1/projects/" + id + "/alerts";
    final String room = "alerts-" + id;

    public AlertFixture() {
        post("/channels", "{'id':'room','type':'room','room':'" + room + "'}").ok();
    }

    public static ExtensionRuntime runtime() {
        return SERVER.extensions().getOrStartRuntime();
    }

    /** The server reads the wall clock once in a millisecond. Until the next one it stamps events as before a jump. */
    public static void awaitClock() {
        long since = System.nanoTime();
        while (System.nanoTime() - since < 1_100_000) {
            Thread.onSpinWait();
        }
    }

    public LogServerFixture.Answer post(String below, String json) {
        return SERVER.post(path + below, json.replace('\'', '"'));
    }

    public LogServerFixture.Answer put(String below, String json) {
        return SERVER.send("PUT", path + below, json.replace('\'', '"'));
    }

    JsonNode get(String below) {
        return SERVER.get(path + below).ok();
    }

    /** Creates the rule {@code r}, which notifies the room. */
    void rule(String members) {
        post("/rules", "{'id':'r','channels':['room'],'interval_ms':10000," + members + "}")
                .ok();
        evaluate();
    }

    /** Returns when the lines are committed. */
    public void send(String... lines) {
        awaitClock();
        SERVER.post("/api/v1/projects/" + id + "/logs", String.join("\n", lines))
                .ok();
        // The worker commits a command at once, and with it all that is before it.
        assertThat(rooms.sendControlMessageAndWait(
                        MiningControlMessage.FORGET_SOURCE, new byte[0], Duration.ofMinutes(1)))
                .isTrue();
        Eventually.until(() -> rooms.backlog().length() == 0);
    }

    /**
     * Evaluates the due rules. Call it after a rule has changed or the service has started, so that the background
     * evaluation does not overlap the next step of the clock.
     */
    void evaluate() {
        runtime().get(AlertService.class).evaluate(id);
    }

    /** Lets the time pass in steps of 10 seconds, each with an evaluation. */
    void pass(int seconds) {
        for (int i = 0; i < seconds; i += 10) {
            CLOCK.advance(Duration.ofSeconds(10));
            evaluate();
        }
    }

    /** As a change of the leader with this time between the two. */
    void pause(Duration time) {
        runtime().get(AlertService.class).stop();
        CLOCK.advance(time);
        runtime().get(AlertService.class).start();
        evaluate();
    }

    /** All that the room has, when the queue of its channel is empty. */
    List<JsonNode> notifications() {
        Eventually.untilAskingRarely(() -> get("/channels/room").path("waiting").asLong() == 0);
        return rooms.room(room)
                .events(From.first())
                .map(event -> SnakeCaseJson.read(event.value(), JsonNode.class))
                .toList();
    }

    /** Each notified alert as its status and the values of its labels. */
    List<String> told() {
        return notifications().stream()
                .flatMap(each -> each.at("/data/alerts").valueStream())
                .map(alert -> Stream.concat(
                                Stream.of(alert.path("status")),
                                alert.path("labels").valueStream())
                        .map(JsonNode::asText)
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    @Override
    public void close() {
        SERVER.delete("/api/v1/projects/" + id + "?hard=true").ok();
    }
}
