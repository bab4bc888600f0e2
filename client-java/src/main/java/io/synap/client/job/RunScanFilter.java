package io.synap.client.job;

import io.synap.client.wire.OptionalArguments;
import java.util.Locale;

/** Selects the runs of {@link Jobs#scanRuns}. Immutable: each method returns a changed copy. */
public final class RunScanFilter {
    private static final RunScanFilter ALL = new RunScanFilter(OptionalArguments.NONE);

    final OptionalArguments fields;

    private RunScanFilter(OptionalArguments fields) {
        this.fields = fields;
    }

    public static RunScanFilter all() {
        return ALL;
    }

    public RunScanFilter status(JobStatus status) {
        return new RunScanFilter(fields.text("status", status.name().toLowerCase(Locale.ROOT)));
    }

    public RunScanFilter correlationId(String id) {
        return new RunScanFilter(fields.text("correlation_id", id));
    }
}
