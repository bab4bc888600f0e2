package io.synap.server.simulation.runtime;

/** The body of a simulated thread. */
@FunctionalInterface
public interface Task {
    void run() throws Exception;
}
