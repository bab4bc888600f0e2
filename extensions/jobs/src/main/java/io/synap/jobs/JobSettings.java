package io.synap.jobs;

import java.util.List;

/** The settings of jobs; the server's section {@code jobs} explains them. Immutable. */
public record JobSettings(List<String> webhookHosts, int waitingMax, int historyMax, boolean defaultsPaused) {}
