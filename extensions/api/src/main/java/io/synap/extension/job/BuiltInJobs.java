package io.synap.extension.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/** The work of the built-in jobs, which the services of the enabled extensions register. Thread-safe. */
public final class BuiltInJobs {
    /** A part of a built-in job. It must be idempotent, because a job is delivered at least once. */
    public interface Step {
        /** Returns a record or a map, whose fields become part of the job's result. */
        Object run(JsonNode payload) throws IOException;
    }

    private final Map<BuiltInJobType, List<Step>> steps = new ConcurrentHashMap<>();
    private final List<BooleanSupplier> dataChecks = new CopyOnWriteArrayList<>();

    public void add(BuiltInJobType type, Step step) {
        steps.computeIfAbsent(type, _ -> new CopyOnWriteArrayList<>()).add(step);
    }

    /** Registers a check of whether an extension has data that the built-in jobs maintain. */
    public void addDataCheck(BooleanSupplier hasData) {
        dataChecks.add(hasData);
    }

    public boolean hasDataToMaintain() {
        return dataChecks.stream().anyMatch(BooleanSupplier::getAsBoolean);
    }

    /** Whether the type has a step. The server offers no other built-in types. */
    public boolean isEnabled(BuiltInJobType type) {
        return steps.containsKey(type);
    }

    /** Runs the steps of a job, and returns its result. */
    public ObjectNode run(BuiltInJobType type, JsonNode payload) throws IOException {
        ObjectNode result = SnakeCaseJson.object();
        for (Step step : steps.getOrDefault(type, List.of())) {
            result.setAll(SnakeCaseJson.object(step.run(payload)));
        }
        return result;
    }
}
