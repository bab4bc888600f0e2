package io.synap.server.data.script;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits, preempts and stops the script that an interpreter runs. Thread-safe: the interpreter's thread, the
 * {@link ScriptWatchdog} and SCRIPT KILL all use it.
 *
 * <ul>
 *   <li>Stopping: Lua's own {@code lua_error} becomes the debug hook of every instruction. The error thus crosses no
 *       Java frame, and {@code pcall} cannot suppress it.
 *   <li>Memory: a script starts with Lua's native allocator, which is fast but unchecked. {@link #installCheckingAllocator}
 *       switches to a checking allocator in Java when the watchdog first sees the script, or when the script could
 *       allocate much in one step.
 *   <li>Preemption: a debug hook makes the script yield. Each nested coroutine gets that hook, so they yield one after
 *       the other.
 * </ul>
 */
public final class ScriptExecutionControl {
    private static final int AGGRESSIVE_GC_PAUSE_PERCENT = 115;
    private static final int DEFAULT_GC_PAUSE_PERCENT = 200;
    private static final int AGGRESSIVE_GC_STEP_PERCENT = 1000;
    private static final int DEFAULT_GC_STEP_PERCENT = 200;

    /**
     * The HOOK constants are the masks of {@code lua_sethook}, and the GC constants are the options of {@code lua_gc}.
     */
    private static final int HOOK_RETURN = 2;

    private static final int HOOK_COUNT = 8;
    private static final int HOOK_ALL = 1 | HOOK_RETURN | HOOK_COUNT;
    private static final int GC_COUNT_KIB = 3;
    private static final int GC_SET_PAUSE = 6;
    private static final int GC_SET_STEP_MUL = 7;

    /**
     * Allocations up to this size are never refused: Lua ends the process if it cannot allocate an error message for a
     * coroutine that is not running.
     */
    private static final int ALWAYS_GRANTED_BYTES = 1024;

    private static final int COROUTINES_MAX = 200;

    /**
     * The number of instructions between two attempts to yield. It is prime, so that the attempts hit different
     * instructions of a loop.
     */
    private static final int YIELD_INSTRUCTIONS = 97;

    /** The stack of active coroutines: the script's own, then the nested ones up to {@link #depth}. */
    private final long[] coroutines = new long[COROUTINES_MAX + 1];

    private volatile @Nullable ScriptStopReason reason;
    private volatile boolean isInCommand;
    private ScriptLimits limits = ScriptLimits.DEFAULTS;

    /**
     * The native address of the main {@code lua_State}. Coroutines, which Lua's C API calls threads, are such addresses
     * too.
     */
    private long state;

    /**
     * The interpreter's index in the watchdog. It is the allocator's user data, by which the upcall finds the
     * interpreter.
     */
    private int interpreterSlot;

    private int depth;
    private long nativeAllocator;
    private boolean isRunning;

    /** Whether the checking allocator is installed, from {@link #installCheckingAllocator} until {@link #end}. */
    private boolean checksAllocations;

    private boolean hasWritten;

    /** Whether the current time slice may be preempted; set by {@link #beginSlice}. */
    private boolean mayYield;

    /** Whether the watchdog has requested a yield; cleared when the next slice begins. */
    private boolean mustYield;

    private boolean isSuspended;

    /** The coroutine whose hook raises an error; 0 for none. */
    private long raisingCoroutine;

    // The times at which the watchdog first saw the script and its current slice; 0 if it has not yet.
    private long firstSeenNanos;
    private long sliceSeenNanos;
    private long lastTickNanos;

    // The following fields are used only by the interpreter's thread.
    /**
     * Whether the allocator may fail. True only if no Java frame lies between it and the enclosing protected call, to
     * which Lua would longjmp.
     */
    boolean mayRefuseAllocation;

    /** The coroutine that has called the running Java function. */
    long callingCoroutine;

    /** The error line of the command that has stopped the script with {@link ScriptStopReason#REFUSED}. */
    String refusal = "";

    private boolean hasRefusedAllocation;
    private boolean isGcAggressive;

    private static final class Native {
        static final long ERROR = NativeLuaLoader.address("lua_error");
    }

    ScriptExecutionControl() {}

    synchronized void attach(long main, int watchdogSlot) {
        state = main;
        interpreterSlot = watchdogSlot;
        hasRefusedAllocation = false;
        nativeAllocator = LuaCApi.allocator(state, 0);
        // Set the allocator's user data in advance. Another thread swaps the function later, which is safe only if the
        // user data stays the same.
        LuaCApi.setAllocator(state, nativeAllocator, interpreterSlot);
    }

    synchronized void begin(long coroutine, boolean isPreemptible, ScriptLimits scriptLimits) {
        coroutines[0] = coroutine;
        limits = scriptLimits;
        reason = null;
        raisingCoroutine = 0;
        firstSeenNanos = 0;
        hasWritten = false;
        isRunning = true;
        beginSlice(isPreemptible);
    }

    synchronized void beginSlice(boolean isPreemptible) {
        mayYield = isPreemptible;
        mustYield = false;
        isSuspended = false;
        sliceSeenNanos = 0;
    }

    synchronized void markSuspended() {
        isSuspended = true;
    }

    ScriptLimits limits() {
        return limits;
    }

    /**
     * Ends the execution, and returns whether the script may have allocated much. After this call no other thread
     * accesses the Lua state.
     */
    synchronized boolean end(LuaStackFrame frame) {
        isRunning = false;
        if (!checksAllocations) {
            return false;
        }
        // Unpin the coroutines of a stopped script, so that they can be collected.
        leaveCoroutines(frame, 0);
        checksAllocations = false;
        setAggressiveGc(false);
        // A null function and an empty mask remove the hook.
        LuaCApi.setHook(coroutines[0], 0, 0, 0);
        LuaCApi.setAllocator(state, nativeAllocator, interpreterSlot);
        return true;
    }

    boolean hasRefusedAllocation() {
        return hasRefusedAllocation;
    }

    /** Returns why the current or last script was stopped; null if it was not. */
    public @Nullable ScriptStopReason stopReason() {
        return reason;
    }

    /**
     * Marks the start or end of a command. Its time does not count toward {@link ScriptStopReason#LOOP_TIME} if the
     * script can yield afterwards.
     */
    public void setInCommand(boolean inCommand) {
        isInCommand = inCommand;
    }

    /**
     * Whether the current {@code redis.call} can yield. Only the interpreter's thread may call this.
     *
     * @param inSession whether the script runs in an idempotency session, where it may yield to load stream events
     *     from disk even though preemption is disabled
     */
    boolean canSuspendInCommand(boolean inSession) {
        return (mayYield || inSession) && LuaCApi.isYieldable(callingCoroutine);
    }

    /** Called before the first write of a script; false if it was stopped. */
    public synchronized boolean tryBeginWriting() {
        hasWritten = true;
        return reason == null;
    }

    /** Stops the script unless it has written, and returns whether it was stopped. */
    public synchronized boolean stopUnlessWritten(ScriptStopReason stopReason) {
        return !hasWritten && stop(stopReason);
    }

    /** Stops the running script; false if there is none. */
    public synchronized boolean stop(ScriptStopReason stopReason) {
        if (!isRunning) {
            return false;
        }
        reason = reason == null ? stopReason : reason;
        installCheckingAllocator();
        for (int i = 0; i <= depth; i++) {
            LuaCApi.setHook(coroutines[i], Native.ERROR, HOOK_ALL, 1);
        }
        return true;
    }

    /** Installs the allocator that checks every further allocation of the script against the memory limit. */
    synchronized void installCheckingAllocator() {
        if (isRunning && !checksAllocations) {
            checksAllocations = true;
            LuaCApi.setAllocator(state, LuaInterpreter.checkingAllocatorAddress(), interpreterSlot);
        }
    }

    /**
     * Stops or preempts the script as its time limits require; called on each watchdog tick. Returns whether a script
     * is running.
     */
    synchronized boolean enforceLimits(long nowNanos) {
        if (!isRunning) {
            return false;
        }
        firstSeenNanos = firstSeenNanos == 0 ? nowNanos : firstSeenNanos;
        // Time spent in commands or suspended does not count toward the slice, so the slice's start moves forward.
        long commandNanos = mayYield && isInCommand ? nowNanos - lastTickNanos : 0;
        sliceSeenNanos = sliceSeenNanos == 0 || isSuspended ? nowNanos : sliceSeenNanos + commandNanos;
        lastTickNanos = nowNanos;
        installCheckingAllocator();
        // Setting a hook races with the running thread's instruction counter, so the hook is set again on every tick.
        if (reason != null || TimeUnit.NANOSECONDS.toMillis(nowNanos - firstSeenNanos) >= limits.millisMax()) {
            stop(ScriptStopReason.TIME);
        } else if (TimeUnit.NANOSECONDS.toMillis(nowNanos - sliceSeenNanos) >= limits.loopMillisMax()) {
            // The script has blocked its event loop for too long without yielding.
            stop(ScriptStopReason.LOOP_TIME);
        } else if (mayYield && !isSuspended && firstSeenNanos != nowNanos) {
            // The script has been running since at least the previous tick.
            requestYield();
        }
        return true;
    }

    private void requestYield() {
        mustYield = true;
        for (int i = 0; i <= depth; i++) {
            if (coroutines[i] != raisingCoroutine) {
                LuaCApi.setHook(coroutines[i], LuaInterpreter.yieldHookAddress(), HOOK_COUNT, 1);
            }
        }
    }

    /**
     * The debug hook that {@link #requestYield} installs. It yields if Lua allows that at this instruction, and otherwise
     * tries again later. In the next time slice it removes itself.
     */
    synchronized void yieldIfDue(long coroutine) {
        if (reason != null) {
            return;
        }
        LuaCApi.setHook(coroutine, LuaInterpreter.yieldHookAddress(), mustYield ? HOOK_COUNT : 0, YIELD_INSTRUCTIONS);
        if (mustYield && LuaCApi.isYieldable(coroutine)) {
            var _ = LuaCApi.yieldValues(coroutine, 0);
        }
    }

    long usedBytes() {
        return (long) LuaCApi.controlGc(state, GC_COUNT_KIB, 0) << 10;
    }

    /**
     * Makes Lua's collector run earlier and faster. By default garbage can grow as large as the live data, which would
     * halve the effective memory limit.
     */
    private void setAggressiveGc(boolean aggressive) {
        isGcAggressive = aggressive;
        LuaCApi.controlGc(state, GC_SET_PAUSE, aggressive ? AGGRESSIVE_GC_PAUSE_PERCENT : DEFAULT_GC_PAUSE_PERCENT);
        LuaCApi.controlGc(state, GC_SET_STEP_MUL, aggressive ? AGGRESSIVE_GC_STEP_PERCENT : DEFAULT_GC_STEP_PERCENT);
    }

    /**
     * The checking {@code lua_Alloc}. It speeds up garbage collection above a quarter of the memory limit, and stops
     * the script above the limit. Returns 0 to refuse an allocation.
     */
    long allocate(long block, long oldSize, long size) {
        if (size > oldSize) {
            long used = usedBytes() + size - oldSize;
            if (!isGcAggressive && used > limits.bytesMax() / 4) {
                setAggressiveGc(true);
            }
            if (reason == null && used > limits.bytesMax()) {
                stop(ScriptStopReason.MEMORY);
            }
            if (reason != null && mayRefuseAllocation && size > ALWAYS_GRANTED_BYTES) {
                hasRefusedAllocation = true;
                return 0;
            }
        }
        return LuaCApi.allocate(nativeAllocator, 0, block, oldSize, size);
    }

    /** Raises the value on top of the stack as an error when the running Java function has returned. */
    synchronized void raiseErrorOnReturn(long coroutine) {
        installCheckingAllocator();
        if (reason == null) {
            raisingCoroutine = coroutine;
            LuaCApi.setHook(coroutine, Native.ERROR, HOOK_RETURN, 0);
        }
    }

    /** Removes the hook of {@link #raiseErrorOnReturn} after the error was caught. */
    synchronized void removeErrorHook(long coroutine) {
        if (reason == null && raisingCoroutine == coroutine) {
            raisingCoroutine = 0;
            LuaCApi.setHook(coroutine, 0, 0, 0);
        }
    }

    /**
     * Registers a coroutine that is about to run, because hooks are set for each coroutine. It is pinned in the Lua
     * registry, so that it is not collected while another thread can reach it. Returns the depth to pass to
     * {@link #leaveCoroutines}.
     */
    synchronized int enterCoroutine(LuaStackFrame frame) {
        frame.checkNotStopped();
        long coroutine = LuaCApi.toThread(frame.state, 1);
        if (coroutine == 0) {
            throw frame.badArgument(1, "coroutine expected");
        }
        if (depth == COROUTINES_MAX) {
            throw new LuaError("C stack overflow");
        }
        installCheckingAllocator();
        // Lua ends the process if it cannot grow the stack of a coroutine that is not running.
        LuaCApi.checkStack(coroutine, frame.top());
        LuaCApi.pushValue(frame.state, 1);
        LuaCApi.rawSetAt(frame.state, LuaCApi.REGISTRY, depth + 1);
        coroutines[depth + 1] = coroutine;
        return depth++;
    }

    synchronized void leaveCoroutines(LuaStackFrame frame, int outerDepth) {
        raisingCoroutine = 0;
        for (; depth > outerDepth; depth--) {
            frame.pushNil();
            LuaCApi.rawSetAt(frame.state, LuaCApi.REGISTRY, depth);
        }
    }
}
