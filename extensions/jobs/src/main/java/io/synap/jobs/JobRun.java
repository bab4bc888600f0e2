package io.synap.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.wire.Value;
import io.synap.extension.text.SnakeCaseJson;

/** A run, as the server's job commands return it. Absent fields read as 0 or as an empty string. */
public record JobRun(ObjectNode json) {
    /** Converts a reply without a payload and a result, whose fields are all texts, integers or flags. */
    static JobRun of(Value reply) {
        ObjectNode json = SnakeCaseJson.object();
        reply.members().forEach((name, value) -> {
            if (value instanceof Value.Whole number) {
                json.put(name, number.value());
            } else if (value instanceof Value.Flag flag) {
                json.put(name, flag.value());
            } else if (!value.isNull()) {
                json.put(name, value.text());
            }
        });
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
