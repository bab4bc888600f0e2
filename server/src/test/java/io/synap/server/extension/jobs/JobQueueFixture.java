package io.synap.server.extension.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Delivery;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A type of job with its queue. JSON is written with single quotes. */
public final class JobQueueFixture {
    public final String type = LogServerFixture.newId();
    public final String name = "{logs}:jobs:" + type;
    public final BlockingQueues<String> queues;
    final JsonNode created;

    private final LogServerFixture server;

    public JobQueueFixture(LogServerFixture server, String settings) {
        this.server = server;
        queues = server.client().queues().blocking();
        created = post("", "{'type':'" + type + "'," + settings + "}").ok();
    }

    public LogServerFixture.Answer post(String below, String json) {
        return server.post("/api/v1/jobs" + below, json.replace('\'', '"'));
    }

    JsonNode get(String below) {
        return server.get("/api/v1/jobs" + below).ok();
    }

    /** Returns the id of the job. */
    public String run(String json) {
        return post("/" + type + "/run", json).ok().path("id").asText();
    }

    public Delivery<String> receive() {
        return queues.receive(name, Duration.ofSeconds(20)).orElseThrow();
    }

    public JsonNode await(String id, String status) {
        Eventually.untilAskingRarely(
                () -> get("/runs?id=" + id).at("/data/0/status").asText().equals(status));
        return get("/runs/" + id);
    }

    /** The ids of the jobs in the queue, in its order. */
    List<String> ids() {
        return queues.messages(name, 1000, Optional.empty()).messages().stream()
                .map(message -> String.valueOf(message.headers().get("job_id")))
                .toList();
    }
}
