package io.synap.server.simulation.runtime;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The threads of one run of a program on a host. A thread belongs to the process that starts it. Confined to the simulation. */
public final class SimulatedProcess {
    private final Simulator simulator;
    private final SimulatedHost host;
    private final List<Runnable> crashListeners = new ArrayList<>();

    /** The threads that became runnable during a pause. */
    private final List<SimulatedThread> deferredThreads = new ArrayList<>();

    private boolean paused;
    private boolean crashed;
    private boolean lostPower;
    private boolean terminated;

    SimulatedProcess(Simulator simulator, SimulatedHost host) {
        this.simulator = simulator;
        this.host = host;
    }

    /** Returns the process of the calling thread. */
    public static SimulatedProcess current() {
        SimulatedProcess process = currentOrNull();
        if (process == null) {
            throw new IllegalStateException("the caller belongs to no simulated process");
        }
        return process;
    }

    /** Returns the process of the calling thread; null in an event and outside a simulation. */
    public static @Nullable SimulatedProcess currentOrNull() {
        return JdkHooks.isSimulated() ? Simulator.running().currentProcess : null;
    }

    public SimulatedHost host() {
        return host;
    }

    public Simulator simulator() {
        return simulator;
    }

    public Thread spawn(String name, Task task) {
        Thread thread = new Thread(name);
        simulator.startThread(this, thread, task);
        return thread;
    }

    /** Stops all threads, as SIGSTOP does. The clocks continue. */
    public void pause() {
        paused = !crashed;
    }

    public void resume() {
        paused = false;
        deferredThreads.forEach(SimulatedThread::schedule);
        deferredThreads.clear();
    }

    public boolean isPaused() {
        return paused;
    }

    void deferUntilResumed(SimulatedThread thread) {
        deferredThreads.add(thread);
    }

    /**
     * Disconnects the process from the network and the disk. Its threads run until {@link #terminate}, so that they can
     * free native memory, and their exceptions are ignored.
     */
    public void crash(boolean powerCut) {
        if (!crashed) {
            crashed = true;
            lostPower = powerCut;
            List.copyOf(crashListeners).forEach(Runnable::run);
            crashListeners.clear();
            resume();
        }
    }

    public boolean isCrashed() {
        return crashed;
    }

    public boolean lostPower() {
        return lostPower;
    }

    public void onCrash(Runnable listener) {
        crashListeners.add(listener);
    }

    /** Ends the process. None of its threads is resumed again. */
    public void terminate() {
        crash(false);
        terminated = true;
        simulator.threadsOf(this).forEach(SimulatedThread::exit);
    }

    boolean isTerminated() {
        return terminated;
    }

    /** Returns the name and the stack trace of each thread. */
    public List<String> describeThreads() {
        return simulator.threadsOf(this).stream().map(SimulatedThread::describe).toList();
    }
}
