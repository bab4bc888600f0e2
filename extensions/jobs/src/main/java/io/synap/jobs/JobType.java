package io.synap.jobs;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.command.Permission;

/**
 * A type of job with the settings of its queue. Immutable.
 *
 * @param url empty unless the handler is a webhook, as is {@code secret}
 * @param concurrency how many of its jobs the server executes at once
 */
record JobType(
        String id,
        String handler,
        String description,
        String url,
        String secret,
        int attemptsMax,
        long backoffMs,
        long timeoutMs,
        int concurrency,
        long createdMs)
        implements JobStore.Item {
    static final String BUILT_IN = "builtin";
    static final String WEBHOOK = JobStorageNames.WEBHOOK;
    static final String WORKER = "worker";

    static JobType of(String id, String handler, String description, String secret, long createdMs) {
        return new JobType(id, handler, description, "", secret, 3, 1000, 30_000, 1, createdMs);
    }

    static String queue(String type) {
        return JobStore.ROOM + ":" + type;
    }

    String queue() {
        return queue(id);
    }

    boolean runsInServer() {
        return !handler.equals(WORKER);
    }

    /** Requires a right on its queue. A type that makes the server act needs more than the right to publish. */
    void require(ExtensionRequest.Caller caller, Permission right) {
        caller.requireQueue(right, queue());
        if (right != Permission.READ && handler.equals(WEBHOOK)) {
            caller.requireQueue(Permission.CONFIGURE, queue());
        } else if (right != Permission.READ && handler.equals(BUILT_IN)) {
            caller.requireAdministrator();
        }
    }
}
