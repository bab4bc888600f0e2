package io.synap.server.extension.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Delivery;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.job.BuiltInJobs;
import io.synap.extension.storage.JobStorageNames;
import io.synap.jobs.JobService;
import io.synap.jobs.JobSettings;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A type of job with its queue. JSON is written with single quotes. */
public final class JobQueueFixture {
    public final String type;
    public final String name;
    public final BlockingQueues<String> queues;
    final JsonNode created;

    private final LogServerFixture server;

    public JobQueueFixture(LogServerFixture server, String settings) {
        this(server, LogServerFixture.newId(), settings);
    }

    public JobQueueFixture(LogServerFixture server, String type, String settings) {
        this.server = server;
        this.type = type;
        name = JobStorageNames.queueOf(type);
        queues = server.client().queues().blocking();
        created = post("", "{'type':'" + type + "'," + settings + "}").ok();
    }

    /** Creates a second job service on the server's data, which is not started. */
    static JobService newService(LogServerFixture server, Clock clock, HttpAndMailTransport transport) {
        return newService(server, server.component(SynapClient.class), clock, transport);
    }

    static JobService newService(
            LogServerFixture server, SynapClient client, Clock clock, HttpAndMailTransport transport) {
        List<Object> components = List.of(
                client,
                server.component(JobSettings.class),
                server.component(ExtensionFeatureLevel.class),
                new BuiltInJobs(),
                clock,
                transport);
        return new JobService(new ExtensionContext(components), (_, _) -> {});
    }

    /** Escapes the braces of a hash tag. */
    static String url(String below) {
        return "/api/v1/jobs" + below.replace("{", "%7B").replace("}", "%7D");
    }

    public LogServerFixture.Answer post(String below, String json) {
        return server.post(url(below), json.replace('\'', '"'));
    }

    JsonNode get(String below) {
        return server.get(url(below)).ok();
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
