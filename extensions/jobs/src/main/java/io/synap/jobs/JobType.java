package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;

/**
 * A job type with the settings of its queue. Immutable.
 *
 * @param url the webhook URL; like {@code secret}, it is empty for other handlers
 * @param concurrency the maximum number of jobs of this type that the server executes concurrently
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
    static final String WEBHOOK = "webhook";
    static final String WORKER = "worker";

    static JobType of(String id, String handler, String description, String secret, long createdMs) {
        return new JobType(
                id,
                handler,
                description,
                "",
                secret,
                /* attemptsMax= */ 3,
                /* backoffMs= */ 1000,
                /* timeoutMs= */ 30_000,
                /* concurrency= */ 1,
                createdMs);
    }

    static JobType of(BuiltInJobType type) {
        return of(type.name(), BUILT_IN, type.description(), "", 0);
    }

    /** The shard of the type's queue. */
    static int shard(String type) {
        return HashSlots.shardOf(JobStorageNames.queueOf(type).getBytes(UTF_8));
    }

    String queue() {
        return JobStorageNames.queueOf(id);
    }

    boolean runsInServer() {
        return !handler.equals(WORKER);
    }

    /**
     * Requires a permission on the type's queue. Except for reads, a webhook type also requires CONFIGURE and a
     * built-in type requires an administrator, because the server itself executes their jobs.
     */
    void requirePermission(ExtensionRequest.Caller caller, Permission permission) {
        caller.requireQueue(permission, queue());
        if (permission != Permission.READ && handler.equals(WEBHOOK)) {
            caller.requireQueue(Permission.CONFIGURE, queue());
        } else if (permission != Permission.READ && handler.equals(BUILT_IN)) {
            caller.requireAdministrator();
        }
    }
}
