package io.synap.client.queue;

import io.synap.client.transport.Caller;
import java.util.concurrent.Executor;

/** What a worker needs: calls to the server, and threads for its handlers. Immutable. */
record WorkerDependencies(Caller caller, Executor executor) {}
