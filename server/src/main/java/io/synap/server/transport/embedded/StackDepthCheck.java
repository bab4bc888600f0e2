package io.synap.server.transport.embedded;

/** Checks the stack depth of a thread. Thread-safe. */
final class StackDepthCheck {
    private static final int LARGE = 400;
    private static final StackWalker WALKER = StackWalker.getInstance();

    private StackDepthCheck() {}

    /** Whether the calling thread has more stack frames than is usual without recursion. */
    static boolean isLarge() {
        return WALKER.walk(frames -> frames.skip(LARGE).findFirst().isPresent());
    }
}
