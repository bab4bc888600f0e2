package io.synap.server.data.job;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;

/**
 * The extension that owns the job types and calls their webhooks. Its functions are thread-safe, and do not block.
 *
 * @param queueRepair creates or configures the queue of a type if necessary, and tells whether the type exists. This node
 *     must be the primary of the shard that stores the types
 * @param webhookAbort aborts the call for a cancelled message of a queue. It runs under the lock of a shard
 */
public record JobTypeHost(
        Function<String, CompletionStage<Boolean>> queueRepair, ObjLongConsumer<String> webhookAbort) {}
