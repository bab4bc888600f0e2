package io.synap.server.simulation.workload;

/** A set of clients with their checks. Confined to simulated threads. A violation is an {@link AssertionError}. */
interface Workload {
    /** Creates the workload's resources and starts its clients, before the first fault. */
    void start() throws InterruptedException;

    /** Checks the final state, after the faults have ended and the writers have stopped. */
    default void verify() throws InterruptedException {}
}
