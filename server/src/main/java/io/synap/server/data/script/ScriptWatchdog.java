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

    /** An interpreter is here only while it runs, so that an unused one can be collected. */
    private static final AtomicReferenceArray<@Nullable LuaInterpreter> RUNNING =
            new AtomicReferenceArray<>(INTERPRETERS_MAX);

    private static final BitSet TAKEN = new BitSet();
    private static final Thread THREAD =
            Thread.ofPlatform().name("synap-script-watchdog").daemon().start(ScriptWatchdog::watch);

    /** Whether the thread looks at least once more. */
    private static volatile boolean isWanted;

    private static volatile boolean isAsleep;

    private ScriptWatchdog() {}

    static synchronized int takeSlot() {
        int slot = TAKEN.nextClearBit(0);
        if (slot == INTERPRETERS_MAX) {
            throw new SynapException(ErrorCode.OVERLOADED);
        }
        TAKEN.set(slot);
        return slot;
    }

    static synchronized void freeSlot(int slot) {
        TAKEN.clear(slot);
    }

    private static synchronized int slots() {
        return TAKEN.length();
    }

    /** Event loops write their slots for each script, so consecutive slots are in different cache lines. The factor is odd: a bijection. */
    private static int index(int slot) {
        return (slot + 1) * 33 % INTERPRETERS_MAX;
    }

    static void begin(int slot, LuaInterpreter interpreter) {
        RUNNING.set(index(slot), interpreter);
        if (!isWanted) {
            isWanted = true;
            if (isAsleep) {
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
            boolean isBusy = isWanted;
            isWanted = false;
            for (int slot = slots() - 1; slot >= 0; slot--) {
                LuaInterpreter each = RUNNING.get(index(slot));
                isBusy |= each != null && each.control().watch(System.nanoTime());
            }
            isAsleep = !isBusy;
            while (!isBusy && !isWanted) {
                LockSupport.park();
            }
            isAsleep = false;
        }
    }
}
