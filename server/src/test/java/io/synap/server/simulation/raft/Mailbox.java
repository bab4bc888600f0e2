package io.synap.server.simulation.raft;

import io.synap.server.simulation.runtime.SimulatedProcess;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs actions in order on one thread of a process, so that they stop while the process is paused. Simulator events may
 * submit actions. Confined to the simulation.
 */
final class Mailbox implements Executor {
    private final SimulatedProcess process;
    private final String name;
    private final Queue<Runnable> actions = new ArrayDeque<>();
    private @Nullable Thread thread;
    private boolean isIdle;
    private boolean isReleased;

    Mailbox(SimulatedProcess process, String name) {
        this.process = process;
        this.name = name;
    }

    @Override
    public void execute(Runnable action) {
        actions.add(action);
        if (thread == null) {
            thread = process.spawn(name, this::run);
        }
        wake();
    }

    /** Lets the thread end whenever it has no action. */
    void release() {
        isReleased = true;
        wake();
    }

    private void wake() {
        if (isIdle) {
            isIdle = false;
            LockSupport.unpark(thread);
        }
    }

    private void run() {
        while (!isReleased || !actions.isEmpty()) {
            if (actions.isEmpty()) {
                isIdle = true;
                LockSupport.park();
                isIdle = false;
            } else {
                actions.remove().run();
            }
        }
        thread = null;
    }
}
