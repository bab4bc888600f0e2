package io.synap.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.SynapClient;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.command.JobRunFields;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A run, as the server's job commands return it. Absent fields read as 0 or as an empty string. */
public record JobRun(ObjectNode json) {
    static final List<String> UNFINISHED = List.of("waiting", "running", "failed");

    /** Calls {@code jobs.get_run}. */
    static Optional<JobRun> find(SynapClient client, Arguments lookup) {
        return StorageCalls.find(ErrorCode.JOB_NOT_FOUND, () -> Caller.await(client.command("jobs.get_run", lookup)))
                .map(JobRun::of);
    }

    /** Copies the fields that describe the state of a run, which are all texts or integers. */
    static JobRun of(Value reply) {
        ObjectNode json = SnakeCaseJson.object();
        Map<String, Value> members = reply.members();
        for (Field field : JobRunFields.RUN_STATE.fields()) {
            Value value = members.getOrDefault(field.name(), Value.nothing());
            if (value instanceof Value.Whole number) {
                json.put(field.name(), number.value());
            } else if (!value.isNull()) {
                json.put(field.name(), value.text());
            }
        }
        return new JobRun(json);
    }

    public String id() {
        return text("id");
    }

    public String type() {
        return text("type");
    }

    public String status() {
        return text("status");
    }

    public String text(String field) {
        return json.path(field).asText();
    }

    public long number(String field) {
        return json.path(field).asLong();
    }
}
