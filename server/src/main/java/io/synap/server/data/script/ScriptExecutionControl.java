package io.synap.server.data.script;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits, preempts and stops the script that an interpreter runs. Thread-safe.
 *
 * <p>A script is stopped by making Lua's own {@code lua_error} the hook of every instruction, so that no Java frame is crossed and
 * {@code pcall} cannot continue. Lua allocates without Java until the {@link ScriptWatchdog} first sees a script, or until the script could
 * allocate much in one step; from then on each allocation is checked.
 *
 * <p>A script is preempted by a hook that yields. Each of its nested coroutines has that hook, so they yield one after the other.
 */
public final class ScriptExecutionControl {

    private static final int ON_RETURN = 2;
    private static final int ON_COUNT = 8;
    private static final int ON_EVERYTHING = 1 | ON_RETURN | ON_COUNT;
    private static final int COUNT_KIB = 3;
    private static final int SET_PAUSE = 6;
    private static final int SET_SPEED = 7;

    /** Lua ends the process if it cannot allocate a message for a coroutine that is not running. */
    private static final int ALWAYS_GRANTED_BYTES = 1024;

    private static final int COROUTINES_MAX = 200;

    /** Instructions between two attempts to yield. A prime, so that they reach different places of a loop. */
    private static final int YIELD_INSTRUCTIONS = 97;

    /** The coroutine of the script, and those that it has resumed. */
    private final long[] threads = new long[COROUTINES_MAX + 1];

    private volatile @Nullable ScriptStopReason reason;
    private volatile boolean isInCommand;
    private ScriptLimits limits = ScriptLimits.DEFAULTS;
    private long state;
    private int slot;
    private int depth;
    private long plainAllocator;
    private boolean isRunning;
    private boolean isGuarded;
    private boolean hasWritten;
    private boolean mayYield;
    private boolean mustYield;
    private boolean isSuspended;

    /** The coroutine whose hook raises an error; 0 for none. */
    private long raising;

    // When the watchdog has first seen the script and its present slice; 0 if it has not.
    private long seenNanos;
    private long sliceSeenNanos;
    private long watchedNanos;

    // Used only by the thread of the interpreter.
    /** Whether no Java frame lies between the allocator and the next protected call. */
    boolean mayRefuse;

    /** The coroutine that has called the running Java function. */
    long calling;

    private boolean hasRefused;
    private boolean collectsEarly;

    private static final class Native {
        static final long ERROR = NativeLuaLoader.address("lua_error");
    }

    ScriptExecutionControl() {}

    synchronized void attach(long main, int ownSlot) {
        state = main;
        slot = ownSlot;
        hasRefused = false;
        plainAllocator = LuaCApi.allocator(state, 0);
        // Another thread replaces the function later, so its argument must not change.
        LuaCApi.setAllocator(state, plainAllocator, slot);
    }

    synchronized void begin(long thread, boolean yields, ScriptLimits next) {
        threads[0] = thread;
        limits = next;
        reason = null;
        raising = 0;
        seenNanos = 0;
        hasWritten = false;
        isRunning = true;
        beginSlice(yields);
    }

    synchronized void beginSlice(boolean yields) {
        mayYield = yields;
        mustYield = false;
        isSuspended = false;
        sliceSeenNanos = 0;
    }

    synchronized void suspend() {
        isSuspended = true;
    }

    ScriptLimits limits() {
        return limits;
    }

    /** Returns whether the script may have allocated much. After this call no other thread uses the state of Lua. */
    synchronized boolean end(LuaStackFrame frame) {
        isRunning = false;
        if (!isGuarded) {
            return false;
        }
        // The coroutines of a stopped script would keep their memory.
        leave(frame, 0);
        isGuarded = false;
        collectEarly(false);
        LuaCApi.setHook(threads[0], 0, 0, 0);
        LuaCApi.setAllocator(state, plainAllocator, slot);
        return true;
    }

    boolean hasRefused() {
        return hasRefused;
    }

    /** Why the present or last script was stopped; null if it was not. */
    public @Nullable ScriptStopReason reason() {
        return reason;
    }

    /** The time of a command does not count for {@link ScriptStopReason#LOOP_TIME} if the script can yield afterwards. */
    public void inCommand(boolean executes) {
        isInCommand = executes;
    }

    /**
     * Whether the present {@code redis.call} can yield. Only for the thread of the interpreter.
     *
     * @param inSession whether the script is in a session, where it is not preempted but may yield for a load
     */
    boolean canSuspendInCommand(boolean inSession) {
        return (mayYield || inSession) && LuaCApi.isYieldable(calling);
    }

    /** Called before the first write of a script; false if it was stopped. */
    public synchronized boolean beginWriting() {
        hasWritten = true;
        return reason == null;
    }

    /** Returns false, and lets the script continue, if it has written. */
    public synchronized boolean stopUnlessWritten(ScriptStopReason why) {
        return !hasWritten && stop(why);
    }

    /** Stops the running script; false if there is none. */
    public synchronized boolean stop(ScriptStopReason why) {
        if (!isRunning) {
            return false;
        }
        reason = reason == null ? why : reason;
        guard();
        for (int i = 0; i <= depth; i++) {
            LuaCApi.setHook(threads[i], Native.ERROR, ON_EVERYTHING, 1);
        }
        return true;
    }

    /** Checks every further allocation of the script. */
    synchronized void guard() {
        if (isRunning && !isGuarded) {
            isGuarded = true;
            LuaCApi.setAllocator(state, LuaInterpreter.allocator(), slot);
        }
    }

    /** Applies the limits; returns whether a script is running. */
    synchronized boolean watch(long nowNanos) {
        if (!isRunning) {
            return false;
        }
        seenNanos = seenNanos == 0 ? nowNanos : seenNanos;
        long commandNanos = mayYield && isInCommand ? nowNanos - watchedNanos : 0;
        sliceSeenNanos = sliceSeenNanos == 0 || isSuspended ? nowNanos : sliceSeenNanos + commandNanos;
        watchedNanos = nowNanos;
        guard();
        // Setting a hook races with the counter of the running thread, so it is repeated.
        if (reason != null || TimeUnit.NANOSECONDS.toMillis(nowNanos - seenNanos) >= limits.millisMax()) {
            stop(ScriptStopReason.TIME);
        } else if (TimeUnit.NANOSECONDS.toMillis(nowNanos - sliceSeenNanos) >= limits.loopMillisMax()) {
            stop(ScriptStopReason.LOOP_TIME);
        } else if (mayYield && !isSuspended && seenNanos != nowNanos) {
            preempt();
        }
        return true;
    }

    private void preempt() {
        mustYield = true;
        for (int i = 0; i <= depth; i++) {
            if (threads[i] != raising) {
                LuaCApi.setHook(threads[i], LuaInterpreter.yieldHook(), ON_COUNT, 1);
            }
        }
    }

    /** The hook of {@link #preempt}. It removes itself in the next slice. */
    synchronized void yieldIfDue(long thread) {
        if (reason != null) {
            return;
        }
        LuaCApi.setHook(thread, LuaInterpreter.yieldHook(), mustYield ? ON_COUNT : 0, YIELD_INSTRUCTIONS);
        if (mustYield && LuaCApi.isYieldable(thread)) {
            var _ = LuaCApi.yieldValues(thread, 0);
        }
    }

    long usedBytes() {
        return (long) LuaCApi.collect(state, COUNT_KIB, 0) << 10;
    }

    /** By default Lua lets the garbage grow as large as the live data, which would halve the limit. */
    private void collectEarly(boolean isEarly) {
        collectsEarly = isEarly;
        LuaCApi.collect(state, SET_PAUSE, isEarly ? 115 : 200);
        LuaCApi.collect(state, SET_SPEED, isEarly ? 1000 : 200);
    }

    long allocate(long block, long oldSize, long size) {
        if (size > oldSize) {
            long used = usedBytes() + size - oldSize;
            if (!collectsEarly && used > limits.bytesMax() / 4) {
                collectEarly(true);
            }
            if (reason == null && used > limits.bytesMax()) {
                stop(ScriptStopReason.MEMORY);
            }
            if (reason != null && mayRefuse && size > ALWAYS_GRANTED_BYTES) {
                hasRefused = true;
                return 0;
            }
        }
        return LuaCApi.allocate(plainAllocator, 0, block, oldSize, size);
    }

    /** Raises the value on top of the stack as an error when the running Java function has returned. */
    synchronized void raise(long thread) {
        guard();
        if (reason == null) {
            raising = thread;
            LuaCApi.setHook(thread, Native.ERROR, ON_RETURN, 0);
        }
    }

    /** Ends {@link #raise}. */
    synchronized void caught(long thread) {
        if (reason == null && raising == thread) {
            raising = 0;
            LuaCApi.setHook(thread, 0, 0, 0);
        }
    }

    /**
     * Notes a coroutine that is about to run, because each has its own hook. It is kept in the registry, so that it is not collected
     * while another thread can reach it. Returns the argument for {@link #leave}.
     */
    synchronized int enter(LuaStackFrame frame) {
        frame.check();
        long thread = LuaCApi.toThread(frame.state, 1);
        if (thread == 0) {
            throw frame.badArgument(1, "coroutine expected");
        }
        if (depth == COROUTINES_MAX) {
            throw new LuaError("C stack overflow");
        }
        guard();
        // Lua ends the process if it cannot grow the stack of a coroutine that is not running.
        LuaCApi.reserve(thread, frame.top());
        LuaCApi.pushValue(frame.state, 1);
        LuaCApi.setAt(frame.state, LuaCApi.REGISTRY, depth + 1);
        threads[depth + 1] = thread;
        return depth++;
    }

    synchronized void leave(LuaStackFrame frame, int outer) {
        raising = 0;
        for (; depth > outer; depth--) {
            frame.pushNil();
            LuaCApi.setAt(frame.state, LuaCApi.REGISTRY, depth);
        }
    }
}
