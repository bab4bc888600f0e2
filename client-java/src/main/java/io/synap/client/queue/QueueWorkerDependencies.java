package io.synap.client.queue;

import io.synap.client.transport.Caller;
import java.util.concurrent.Executor;

/** A worker's server caller and handler executor. Immutable. */
record QueueWorkerDependencies(Caller caller, Executor executor) {}
