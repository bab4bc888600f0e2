package io.synap.server.transport.embedded;

/** Checks the stack depth of a thread. Thread-safe. */
final class StackDepthCheck {
    private static final int DEEP_FRAMES = 400;
    private static final StackWalker WALKER = StackWalker.getInstance();

    private StackDepthCheck() {}

    /** Whether the calling thread has more stack frames than is usual without recursion. */
    static boolean isDeep() {
        return WALKER.walk(frames -> frames.skip(DEEP_FRAMES).findFirst().isPresent());
    }
}
