package io.synap.server.data.script;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The thread that applies the limits to all running scripts of the process. It sleeps while there are none. Thread-safe. */
final class ScriptWatchdog {
    private static final int INTERPRETERS_MAX = 4096;
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

    /** The interpreters that are running a script. An idle one is removed, so that it can be garbage-collected. */
    private static final AtomicReferenceArray<@Nullable LuaInterpreter> RUNNING =
            new AtomicReferenceArray<>(INTERPRETERS_MAX);

    private static final BitSet USED_SLOTS = new BitSet();
    private static final Thread THREAD =
            Thread.ofPlatform().name("synap-script-watchdog").daemon().start(ScriptWatchdog::watch);

    /** Set when a script begins, so that the thread scans at least once more before it parks. */
    private static volatile boolean scanRequested;

    private static volatile boolean isParked;

    private ScriptWatchdog() {}

    static synchronized int allocateSlot() {
        int slot = USED_SLOTS.nextClearBit(0);
        if (slot == INTERPRETERS_MAX) {
            throw new SynapException(ErrorCode.OVERLOADED);
        }
        USED_SLOTS.set(slot);
        return slot;
    }

    static synchronized void freeSlot(int slot) {
        USED_SLOTS.clear(slot);
    }

    private static synchronized int slots() {
        return USED_SLOTS.length();
    }

    /**
     * Maps consecutive slots to different cache lines to avoid false sharing, because event loops write their slot for
     * each script. The odd factor makes the mapping a bijection.
     */
    private static int index(int slot) {
        return (slot + 1) * 33 % INTERPRETERS_MAX;
    }

    static void begin(int slot, LuaInterpreter interpreter) {
        RUNNING.set(index(slot), interpreter);
        if (!scanRequested) {
            scanRequested = true;
            if (isParked) {
                LockSupport.unpark(THREAD);
            }
        }
    }

    static void end(int slot) {
        RUNNING.setRelease(index(slot), null);
    }

    static LuaInterpreter running(int slot) {
        return Objects.requireNonNull(RUNNING.getPlain(index(slot)));
    }

    private static void watch() {
        while (true) {
            LockSupport.parkNanos(TICK_NANOS);
            boolean isBusy = scanRequested;
            scanRequested = false;
            for (int slot = slots() - 1; slot >= 0; slot--) {
                LuaInterpreter interpreter = RUNNING.get(index(slot));
                isBusy |= interpreter != null && interpreter.control().enforceLimits(System.nanoTime());
            }
            isParked = !isBusy;
            while (!isBusy && !scanRequested) {
                LockSupport.park();
            }
            isParked = false;
        }
    }
}
