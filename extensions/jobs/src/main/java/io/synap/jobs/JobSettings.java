package io.synap.jobs;

import java.util.List;

/**
 * The job settings, which the server's configuration section {@code jobs} documents. Immutable.
 *
 * @param commandBatchMax the setting {@code limits.command_batch_max}
 */
public record JobSettings(
        List<String> webhookHosts, int waitingMax, int historyMax, boolean defaultsPaused, int commandBatchMax) {}
