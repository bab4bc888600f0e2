package io.synap.server.script;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits and stops the script that an interpreter runs. Thread-safe.
 *
 * <p>A script is stopped by making Lua's own {@code lua_error} the hook of every instruction, so that no Java frame is crossed and
 * {@code pcall} cannot continue. Lua allocates without Java until the {@link Watchdog} first sees a script, or until the script could
 * allocate much in one step; from then on each allocation is checked.
 */
public final class Control {
    public static final int NEVER = Integer.MAX_VALUE;

    private static final int ON_RETURN = 2;
    private static final int ON_EVERYTHING = 1 | ON_RETURN | 8;
    private static final int COUNT_KIB = 3;

    /** Lua ends the process if it cannot allocate a message for a coroutine that is not running. */
    private static final int ALWAYS_GRANTED_BYTES = 1024;

    private static final int COROUTINES_MAX = 200;

    /** After this multiple of its time, a script leaves even if its thread has hardly run. */
    private static final int PATIENCE = 20;

    private final long[] threads = new long[COROUTINES_MAX + 1];
    private volatile @Nullable Stop reason;
    private volatile @Nullable Stop demanded;
    private int leaveMillis;
    private int millisMax;
    private long bytesMax;
    private int slot;
    private int depth;
    private long plainAllocator;
    private boolean isRunning;
    private boolean isGuarded;
    private boolean isSeen;
    private long seenNanos;
    private long seenCpuNanos;
    private long threadId;

    // Used only by the thread of the interpreter.
    /** Whether no Java frame lies between the allocator and the next protected call. */
    boolean mayRefuse;

    private boolean hasRefused;

    private static final class Native {
        static final long ERROR = NativeLua.address("lua_error");
    }

    Control() {}

    synchronized void attach(long state, int ownSlot) {
        threads[0] = state;
        slot = ownSlot;
        hasRefused = false;
        plainAllocator = Lua.allocator(state, 0);
        // Another thread replaces the function later, so its argument must not change.
        Lua.setAllocator(state, plainAllocator, slot);
    }

    synchronized void begin(int leaveAfterMillis, int millis, long bytes) {
        leaveMillis = leaveAfterMillis;
        millisMax = millis;
        bytesMax = bytes;
        reason = null;
        isSeen = false;
        seenCpuNanos = 0;
        threadId = Thread.currentThread().threadId();
        isRunning = true;
    }

    /** Returns whether the script may have allocated much. After this call no other thread uses the state of Lua. */
    synchronized boolean end(Frame frame) {
        isRunning = false;
        if (!isGuarded) {
            return false;
        }
        // The coroutines of a stopped script would keep their memory.
        leave(frame, 0);
        isGuarded = false;
        Lua.setHook(threads[0], 0, 0, 0);
        Lua.setAllocator(threads[0], plainAllocator, slot);
        return true;
    }

    boolean hasRefused() {
        return hasRefused;
    }

    /** Why the present or last script was stopped; null if it was not. */
    public @Nullable Stop reason() {
        return reason;
    }

    /** Changes the time after which the script is stopped with {@link Stop#LEAVE}; false if it was stopped already. */
    public synchronized boolean leaveAfter(int millis) {
        leaveMillis = millis;
        return reason == null;
    }

    /** Stops the running script; false if there is none. */
    public synchronized boolean stop(Stop why) {
        if (!isRunning) {
            return false;
        }
        reason = reason == null ? why : reason;
        guard();
        for (int i = 0; i <= depth; i++) {
            Lua.setHook(threads[i], Native.ERROR, ON_EVERYTHING, 1);
        }
        return true;
    }

    /** Stops the script in a moment, also if it has not started yet. It applies to every later script of the interpreter. */
    public void demand(Stop why) {
        demanded = why;
    }

    /** Checks every further allocation of the script. */
    synchronized void guard() {
        if (isRunning && !isGuarded) {
            isGuarded = true;
            Lua.setAllocator(threads[0], Interpreter.allocator(), slot);
        }
    }

    /** Applies the limits; returns whether a script is running. */
    synchronized boolean watch(long nowNanos) {
        if (!isRunning) {
            return false;
        }
        seenNanos = isSeen ? seenNanos : nowNanos;
        isSeen = true;
        guard();
        long millis = TimeUnit.NANOSECONDS.toMillis(nowNanos - seenNanos);
        Stop wanted = demanded;
        if (wanted != null) {
            stop(wanted);
        } else if (reason != null || millis >= millisMax || hasToLeave(millis)) {
            // Setting a hook races with the counter of the running thread, so it is repeated.
            stop(leaveMillis < millisMax ? Stop.LEAVE : Stop.TIME);
        }
        return true;
    }

    /** A short script whose thread has lost its core would gain nothing from a second start. */
    private boolean hasToLeave(long millis) {
        if (millis < leaveMillis / 2) {
            return false;
        }
        long cpuNanos = Watchdog.cpuNanos(threadId);
        seenCpuNanos = seenCpuNanos == 0 ? cpuNanos : seenCpuNanos;
        return TimeUnit.NANOSECONDS.toMillis(cpuNanos - seenCpuNanos) >= leaveMillis / 2
                || millis >= (long) PATIENCE * leaveMillis;
    }

    long usedBytes() {
        return (long) Lua.collect(threads[0], COUNT_KIB, 0) << 10;
    }

    long allocate(long block, long oldSize, long size) {
        if (size > oldSize) {
            if (reason == null && usedBytes() + size - oldSize > bytesMax) {
                stop(Stop.MEMORY);
            }
            if (reason != null && mayRefuse && size > ALWAYS_GRANTED_BYTES) {
                hasRefused = true;
                return 0;
            }
        }
        return Lua.allocate(plainAllocator, 0, block, oldSize, size);
    }

    /** Raises the value on top of the stack as an error when the running Java function has returned. */
    synchronized void raise(long state) {
        guard();
        if (reason == null) {
            Lua.setHook(state, Native.ERROR, ON_RETURN, 0);
        }
    }

    /** Ends {@link #raise}. */
    synchronized void caught(long state) {
        if (reason == null) {
            Lua.setHook(state, 0, 0, 0);
        }
    }

    /**
     * Notes a coroutine that is about to run, because each has its own hook. It is kept in the registry, so that it is not collected
     * while another thread can reach it. Returns the argument for {@link #leave}.
     */
    synchronized int enter(Frame frame) {
        frame.check();
        long thread = Lua.toThread(frame.state, 1);
        if (thread == 0) {
            throw frame.badArgument(1, "coroutine expected");
        }
        if (depth == COROUTINES_MAX) {
            throw new LuaError("C stack overflow");
        }
        guard();
        // Lua ends the process if it cannot grow the stack of a coroutine that is not running.
        Lua.reserve(thread, frame.top());
        Lua.pushValue(frame.state, 1);
        Lua.setAt(frame.state, Lua.REGISTRY, depth + 1);
        threads[depth + 1] = thread;
        return depth++;
    }

    synchronized void leave(Frame frame, int outer) {
        for (; depth > outer; depth--) {
            frame.pushNil();
            Lua.setAt(frame.state, Lua.REGISTRY, depth);
        }
    }
}
