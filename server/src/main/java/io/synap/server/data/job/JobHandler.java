package io.synap.server.data.job;

import io.synap.engine.queue.Queue;
import io.synap.protocol.oplog.QueueSetting;

/** The handler that executes the jobs of a queue, in the order of the values of {@link QueueSetting#JOB_HANDLER}. */
public enum JobHandler {
    /** The queue is no job queue, or its type is not migrated or repaired yet. */
    NONE,
    WORKER,
    WEBHOOK,
    BUILT_IN;

    private static final JobHandler[] BY_VALUE = values();

    static JobHandler of(Queue queue) {
        return BY_VALUE[(int) queue.setting(QueueSetting.JOB_HANDLER)];
    }

    @SuppressWarnings("EnumOrdinal") // The order of the constants is that of the stored values.
    public long settingValue() {
        return ordinal();
    }

    boolean runsInServer() {
        return this == WEBHOOK || this == BUILT_IN;
    }
}
