package io.synap.client.job;

import io.synap.client.wire.OptionalArguments;
import java.util.Locale;

/**
 * Selects job types, runs or schedules. Immutable: each method returns a changed copy. The server refuses fields and
 * operators that it does not know.
 */
public final class JobFilter {
    private static final JobFilter ALL = new JobFilter(OptionalArguments.NONE);

    final OptionalArguments fields;

    private JobFilter(OptionalArguments fields) {
        this.fields = fields;
    }

    public static JobFilter all() {
        return ALL;
    }

    public JobFilter type(String type) {
        return where("type", "eq", type);
    }

    /** Selects runs by their status. */
    public JobFilter status(JobStatus status) {
        return where("status", "eq", status.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Adds a condition. It replaces an earlier one with the same field and operator.
     *
     * @param field as the server names it, such as {@code schedule} or {@code created_ms}
     * @param operator such as {@code eq}, {@code ne}, {@code gte}, {@code like} or {@code in}
     */
    public JobFilter where(String field, String operator, String value) {
        return new JobFilter(fields.text(field + "__" + operator, value));
    }
}
