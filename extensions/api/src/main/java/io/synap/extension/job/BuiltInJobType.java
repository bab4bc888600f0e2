package io.synap.extension.job;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.SynapException;
import java.util.Optional;
import java.util.stream.Stream;

/** The job types that the server executes itself, each with a schedule of the same name. */
public enum BuiltInJobType {
    PROCESS_RAW_METRICS("*/15 * * * *", "Folds the waiting records of requests into windows."),
    CLEANUP_LOGS("@daily", "Removes the history of jobs after 30 days, and if told to what was softly deleted."),
    HEALTH_CHECK("@hourly", "Fails if lines wait for long, a source fails or the search index cannot write.");

    /** The field of the payload of {@link #CLEANUP_LOGS} with the retention of ended runs. */
    public static final String DAYS = "days";

    /** The field of the payload of {@link #CLEANUP_LOGS} with the retention of soft-deleted projects and files. */
    public static final String DELETED_DAYS = "deleted_days";

    private static final int DAYS_MAX = 36_500;

    private final String cron;
    private final String description;

    BuiltInJobType(String cron, String description) {
        this.cron = cron;
        this.description = description;
    }

    public static Optional<BuiltInJobType> find(String name) {
        return Stream.of(values()).filter(type -> type.name().equals(name)).findFirst();
    }

    public String cron() {
        return cron;
    }

    public String description() {
        return description;
    }

    /** @throws SynapException INVALID_ARGUMENT if the type is built in, and its job cannot use this payload */
    public static void validatePayload(String type, JsonNode payload) {
        if (find(type).isEmpty() || (payload.isObject() && payload.isEmpty())) {
            return;
        }
        if (valueOf(type) != CLEANUP_LOGS) {
            throw ExtensionRequest.invalid(type + " takes no payload");
        }
        if (!payload.isObject()
                || !payload.propertyStream().allMatch(field -> isValidDaysField(field.getKey(), field.getValue()))) {
            throw ExtensionRequest.invalid(
                    "the payload of CLEANUP_LOGS has only days and deleted_days, integers from 1 to " + DAYS_MAX);
        }
    }

    private static boolean isValidDaysField(String name, JsonNode days) {
        return (name.equals(DAYS) || name.equals(DELETED_DAYS))
                && days.isIntegralNumber()
                && days.canConvertToInt()
                && days.intValue() >= 1
                && days.intValue() <= DAYS_MAX;
    }
}
