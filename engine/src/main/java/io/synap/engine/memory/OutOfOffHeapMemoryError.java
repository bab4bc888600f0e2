package io.synap.engine.memory;

/**
 * Thrown when the operating system cannot map more memory. The write was already admitted, so the state machine can
 * neither refuse it nor apply it partially. Code that catches this error must stop the node.
 */
public final class OutOfOffHeapMemoryError extends Error {
    private static final long serialVersionUID = 1L;

    OutOfOffHeapMemoryError(long bytes) {
        super("cannot map " + bytes + " bytes of memory from the operating system");
    }
}
