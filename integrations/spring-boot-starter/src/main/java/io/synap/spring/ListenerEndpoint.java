package io.synap.spring;

import io.synap.client.work.Worker;
import java.util.function.Supplier;

/**
 * A validated listener. Immutable.
 *
 * @param name the bean's name and the method's name
 * @param declaration creates or configures the queue, group or job type; it blocks, and is idempotent
 * @param starter starts a worker
 */
record ListenerEndpoint(String name, Runnable declaration, Supplier<Worker> starter) {}
