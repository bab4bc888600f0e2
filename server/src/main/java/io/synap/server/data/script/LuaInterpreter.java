package io.synap.server.data.script;

import java.lang.invoke.MethodHandles;
import java.lang.ref.Cleaner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs scripts and functions in a native Lua 5.1 state, which it creates on first use. Confined to one thread at a
 * time, except {@link #control}.
 *
 * <p>A call goes through these stages:
 *
 * <ol>
 *   <li>The code is compiled in the {@link LuaSandbox}, and cached in the state by its digest.
 *   <li>{@link #run} starts it in a coroutine. Builtins such as {@code redis.call} are upcalls into Java, and commands
 *       go to a {@link ScriptCommandHost}.
 *   <li>If allowed, the coroutine yields when its time slice ends or a command is postponed. Only {@link #resume} may
 *       follow then.
 *   <li>The return value or the error is encoded as a RESP reply in {@link #result}.
 * </ol>
 *
 * <p>{@link ScriptExecutionControl} and {@link ScriptWatchdog} enforce the time and memory limits. A stopped script
 * gets an error reply. The state is discarded and recreated when it has grown too large.
 *
 * <p>A Lua error (longjmp) must never cross a Java frame, and a Java exception must never cross a native frame.
 * Allocations are therefore refused only while Lua code runs, and an unexpected exception in a builtin is stored and
 * rethrown after Lua has returned.
 */
public final class LuaInterpreter {
    /** The option of {@code lua_gc} for a full collection. */
    private static final int LUA_GCCOLLECT = 2;

    /** A builtin's upvalue holds its index in this many low bits, and the interpreter's watchdog slot above them. */
    private static final int BUILTIN_INDEX_BITS = 8;

    private static final Cleaner CLEANER = Cleaner.create();
    private static final int LOAD_MILLIS_MAX = 2000;

    /** Maximum number of compiled scripts in a state; at this count the state is recreated. */
    private static final int COMPILED_MAX = 2000;

    private static final long GC_THRESHOLD_BYTES = 16L << 20;

    // The fixed indexes at the bottom of the Lua stack, which the sandbox sets up.
    private static final int ERROR_HANDLER_INDEX = 1;
    private static final int GLOBALS_INDEX = 2;
    private static final int COMPILE_FUNCTION_INDEX = 3;
    private static final int LOAD_LIBRARY_FUNCTION_INDEX = 4;
    private static final int COMPILED_TABLE_INDEX = 5;
    private static final int COROUTINE_INDEX = 6;
    private static final int FIXED_STACK_SLOTS = COROUTINE_INDEX + LuaArgumentTables.STACK_SLOTS;

    /** The key in the Lua registry that holds this interpreter's {@link ScriptWatchdog} slot. */
    private static final int WATCHDOG_SLOT_KEY = 0;

    private final ScriptExecutionControl control = new ScriptExecutionControl();
    private ScriptOutputBuffer result = new ScriptOutputBuffer();
    private final Map<String, Integer> compiledIndexes = new HashMap<>();
    private @Nullable LuaVm currentVm;
    private long cachedSourceBytes;
    /** An unexpected exception from a builtin, to be rethrown after Lua has returned. */
    private @Nullable Throwable fault;

    /** The coroutine in which scripts run; 0 if an error has ended it. */
    private long coroutine;

    /** The call that has yielded and awaits {@link #resume}; null if there is none. */
    private @Nullable ScriptInvocation suspended;

    /** The index of the builtin that has yielded, and is retried before the script continues; -1 for none. */
    private int postponedBuiltin = -1;

    /**
     * A native Lua state and the Java objects bound to it.
     *
     * @param slot the index in the {@link ScriptWatchdog} by which upcalls find this interpreter
     */
    private record LuaVm(
            long state,
            int slot,
            LuaStackFrame frame,
            LuaSandbox sandbox,
            LuaArgumentTables arguments,
            Cleaner.Cleanable cleanable) {}

    /** The upcalls from Lua into Java. They are linked when the first script runs. */
    private static final class Callbacks {
        static final long BUILTIN = NativeLuaLoader.callback(MethodHandles.lookup(), "builtin", "(J)I");
        static final long ALLOCATE = NativeLuaLoader.callback(MethodHandles.lookup(), "allocate", "(JJJJ)J");
        static final long YIELD = NativeLuaLoader.callback(MethodHandles.lookup(), "yieldIfDue", "(JJ)V");

        @SuppressWarnings("unused") // Lua calls it.
        private static void yieldIfDue(long thread, long event) {
            LuaCApi.rawGetAt(thread, LuaCApi.REGISTRY, WATCHDOG_SLOT_KEY);
            int slot = (int) LuaCApi.toNumber(thread, -1);
            LuaCApi.setTop(thread, -2);
            ScriptWatchdog.running(slot).control.yieldIfDue(thread);
        }

        @SuppressWarnings("unused") // Lua calls it.
        private static int builtin(long state) {
            int code = (int) LuaCApi.toNumber(state, LuaCApi.FIRST_UPVALUE);
            return ScriptWatchdog.running(code >> BUILTIN_INDEX_BITS).invokeBuiltin(state, code & 0xff);
        }

        @SuppressWarnings("unused") // Lua calls it.
        private static long allocate(long slot, long block, long oldSize, long size) {
            return ScriptWatchdog.running((int) slot).control.allocate(block, oldSize, size);
        }
    }

    static long checkingAllocatorAddress() {
        return Callbacks.ALLOCATE;
    }

    static long yieldHookAddress() {
        return Callbacks.YIELD;
    }

    public ScriptExecutionControl control() {
        return control;
    }

    /** The reply of the last script in the Redis protocol; it can be an error. */
    public ScriptOutputBuffer result() {
        return result;
    }

    /** Like {@link #result}, but hands the buffer to the caller, so that later scripts do not overwrite it. */
    public ScriptOutputBuffer takeResult() {
        ScriptOutputBuffer taken = result;
        result = new ScriptOutputBuffer();
        return taken;
    }

    /**
     * Compiles and caches a script without running it.
     *
     * @throws SynapException if it is not valid Lua
     */
    public void compile(LuaScript script, ScriptLimits limits) {
        var _ = compileAndCache(script, /* isLibrary= */ false, limits);
    }

    /**
     * Runs the code of a library, and returns the functions that it registers.
     *
     * @throws SynapException if that fails
     */
    List<FunctionLibrary.Function> loadLibrary(LuaScript library, ScriptLimits limits) {
        var _ = compileAndCache(library, /* isLibrary= */ true, limits);
        return List.copyOf(Objects.requireNonNull(currentVm).sandbox().registeredFunctions());
    }

    /** Compiles a script or runs a library's code, and returns its index in the table of compiled code. */
    private int compileAndCache(LuaScript script, boolean isLibrary, ScriptLimits limits) {
        LuaVm vm = ensureVmWithCapacity(script, limits);
        LuaStackFrame frame = vm.frame();
        vm.sandbox().resetForScript(null, 0);
        vm.sandbox().registeredFunctions().clear();
        vm.arguments().clear();
        beginExecution(
                vm,
                vm.state(),
                /* mayYield= */ false,
                new ScriptLimits(LOAD_MILLIS_MAX, LOAD_MILLIS_MAX, limits.bytesMax()));
        // Stays empty if loading succeeds.
        String error = "";
        int compiledIndex = compiledIndexes.size() + 1;
        try {
            control.installCheckingAllocator();
            LuaCApi.pushValue(vm.state(), isLibrary ? LOAD_LIBRARY_FUNCTION_INDEX : COMPILE_FUNCTION_INDEX);
            frame.push(
                    frame.out.clear().put(script.code()).address() + script.bodyOffset(),
                    script.code().length - script.bodyOffset());
            if (!callProtected(vm, 1)) {
                error = "Error registering functions: " + vm.sandbox().error();
            } else if (frame.type(-1) == LuaCApi.STRING) {
                // The sandbox reports a compile error by returning its message.
                error = frame.text(-1);
            } else if (control.stopReason() == null) {
                // Code that is loaded again keeps its index.
                compiledIndex = compiledIndexes.getOrDefault(script.digest(), compiledIndex);
                LuaCApi.rawSetAt(vm.state(), COMPILED_TABLE_INDEX, compiledIndex);
                compiledIndexes.put(script.digest(), compiledIndex);
                cachedSourceBytes += script.code().length;
            }
        } finally {
            endExecution(vm, limits);
        }
        if (control.stopReason() != null) {
            error = control.stopReason() == ScriptStopReason.MEMORY
                    ? memoryError(limits)
                    : isLibrary
                            ? "Error registering functions: ERR FUNCTION LOAD timeout"
                            : "the script takes too long to compile";
        }
        if (!error.isEmpty()) {
            throw LuaScript.error(error);
        }
        return compiledIndex;
    }

    /**
     * Runs a script or function; see {@link #result}.
     *
     * @param mayYield whether it is preempted after a few milliseconds
     * @return false if it has yielded; then only {@link #resume} may follow
     * @throws SynapException if it cannot be compiled
     */
    public boolean run(ScriptInvocation call, ScriptCommandHost host, boolean mayYield, ScriptLimits limits) {
        Integer cachedIndex = compiledIndexes.get(call.script().digest());
        int compiledIndex = cachedIndex != null
                ? cachedIndex
                : compileAndCache(call.script(), !call.function().isEmpty(), limits);
        LuaVm vm = Objects.requireNonNull(currentVm);
        vm.sandbox().resetForScript(host, call.seed());
        if (coroutine == 0) {
            coroutine = LuaCApi.newThread(vm.state());
            LuaCApi.replace(vm.state(), COROUTINE_INDEX);
        }
        beginExecution(vm, coroutine, mayYield, limits);
        // One concatenation can allocate a lot before the watchdog notices, so check allocations from the start.
        if (call.script().hasManyConcats()) {
            control.installCheckingAllocator();
        }
        result.clear();
        return runSlice(vm, call, compiledIndex);
    }

    /** Continues the script that has yielded. Returns false if it yields again. */
    public boolean resume(boolean mayYield) {
        control.beginSlice(mayYield);
        return runSlice(Objects.requireNonNull(currentVm), Objects.requireNonNull(suspended), 0);
    }

    public boolean isSuspended() {
        return suspended != null;
    }

    /**
     * Runs the script until it finishes or yields, and returns whether it has finished.
     *
     * @param compiledIndex the index of the compiled script to start; 0 to continue the suspended script
     */
    private boolean runSlice(LuaVm vm, ScriptInvocation call, int compiledIndex) {
        ScriptLimits limits = control.limits();
        suspended = null;
        try {
            int status =
                    compiledIndex == 0 ? resumeSuspended(vm) : startCoroutine(vm, pushCall(vm, call, compiledIndex));
            if (status == LuaCApi.YIELDED) {
                control.markSuspended();
                suspended = call;
                return false;
            }
            writeResult(vm, call, status == 0);
        } catch (LuaError | ScriptOutputBuffer.Full | OutOfMemoryError e) {
            control.stop(ScriptStopReason.MEMORY);
        } finally {
            if (suspended == null) {
                endExecution(vm, limits);
            }
        }
        ScriptStopReason reason = control.stopReason();
        if (reason != null) {
            writeErrorReply(stopError(reason, limits) + " script: " + call.name() + ".");
        }
        return true;
    }

    /**
     * Starts the coroutine with a function and its arguments from the stack. Returns the status of {@code lua_resume}:
     * 0, YIELDED or an error code.
     */
    private int startCoroutine(LuaVm vm, int argumentCount) {
        LuaCApi.moveBetweenThreads(vm.state(), coroutine, argumentCount + 1);
        return resumeCoroutine(vm, argumentCount);
    }

    private int resumeSuspended(LuaVm vm) {
        int builtin = postponedBuiltin;
        postponedBuiltin = -1;
        // Retry the postponed builtin first. A negative count means that it has yielded again.
        int resultCount = builtin < 0 ? 0 : invokeBuiltin(coroutine, builtin);
        return resultCount < 0 ? LuaCApi.YIELDED : resumeCoroutine(vm, resultCount);
    }

    /** Resumes the coroutine with values from its own stack. */
    private int resumeCoroutine(LuaVm vm, int valueCount) {
        control.mayRefuseAllocation = true;
        int status = LuaCApi.resume(coroutine, valueCount);
        control.mayRefuseAllocation = false;
        vm.frame().state = vm.state();
        return status;
    }

    private void writeResult(LuaVm vm, ScriptInvocation call, boolean succeeded) {
        if (succeeded) {
            LuaCApi.setTop(coroutine, 1);
            LuaCApi.moveBetweenThreads(coroutine, vm.state(), 1);
            vm.sandbox().writeResult(result, call.resp3());
            return;
        }
        long failedCoroutine = coroutine;
        coroutine = 0;
        if (control.stopReason() == null) {
            vm.sandbox().recordCoroutineFailure(failedCoroutine);
            String location = vm.sandbox().errorLocation();
            writeErrorReply(vm.sandbox().error() + " script: " + call.name()
                    + (location.isEmpty() ? "." : ", on @" + location + "."));
        }
    }

    private String stopError(ScriptStopReason reason, ScriptLimits limits) {
        return switch (reason) {
            case TIME ->
                "ERR Script exceeded the time limit of " + limits.millisMax() + " ms (scripts.time_millis_max)";
            case LOOP_TIME ->
                "ERR Script exceeded the time limit of " + limits.loopMillisMax()
                        + " ms (scripts.loop_time_millis_max)";
            case MEMORY -> "ERR " + memoryError(limits);
            case REFUSED -> control.refusal;
            case KILL -> "ERR Script killed by user with SCRIPT KILL...";
            case SHUTDOWN, FAULT -> "ERR Script killed because the server stops";
        };
    }

    private static String memoryError(ScriptLimits limits) {
        return "Script exceeded the memory limit of " + limits.bytesMax() + " bytes (scripts.memory_bytes_max)";
    }

    private void writeErrorReply(String line) {
        ScriptResultWriter.writeLine(result.clear(), '-', line);
    }

    /** Pushes the function, and returns the number of arguments that follow it. */
    private static int pushCall(LuaVm vm, ScriptInvocation call, int compiledIndex) {
        if (call.function().isEmpty()) {
            vm.arguments().setGlobals(call);
            LuaCApi.rawGetAt(vm.state(), COMPILED_TABLE_INDEX, compiledIndex);
            return 0;
        }
        vm.arguments().clear();
        LuaCApi.rawGetAt(vm.state(), COMPILED_TABLE_INDEX, compiledIndex);
        vm.frame().push(call.function());
        LuaCApi.rawGet(vm.state(), -2);
        return vm.arguments().push(call);
    }

    /** Calls the function on the stack with {@code lua_pcall}, and returns whether it succeeded. */
    private boolean callProtected(LuaVm vm, int argumentCount) {
        control.mayRefuseAllocation = true;
        int status = LuaCApi.protectedCall(vm.state(), argumentCount, 1, ERROR_HANDLER_INDEX);
        control.mayRefuseAllocation = false;
        vm.frame().state = vm.state();
        return status == 0;
    }

    /** Executes a builtin that a script has called. It must not throw, because its caller can be native code. */
    private int invokeBuiltin(long state, int builtin) {
        LuaVm vm = Objects.requireNonNull(currentVm);
        LuaStackFrame frame = vm.frame();
        control.mayRefuseAllocation = false;
        frame.state = state;
        control.callingCoroutine = state;
        try {
            return control.stopReason() == null ? callOrRaise(vm, builtin) : 0;
        } catch (ScriptOutputBuffer.Full | OutOfMemoryError e) {
            control.stop(ScriptStopReason.MEMORY);
        } catch (Throwable e) { // Rethrown by endExecution(), after Lua has returned.
            fault = e;
            control.stop(ScriptStopReason.FAULT);
        } finally {
            control.mayRefuseAllocation = true;
        }
        return 0;
    }

    /** Calls a builtin, and returns its result count, which is negative if it has yielded. */
    private int callOrRaise(LuaVm vm, int builtin) {
        LuaStackFrame frame = vm.frame();
        try {
            int resultCount = vm.sandbox().callBuiltin(builtin);
            // Only the top-level coroutine's builtin is retried here. For a nested coroutine, sandbox.lua retries the
            // command in the parent.
            postponedBuiltin = resultCount < 0 && frame.state == coroutine ? builtin : -1;
            return resultCount;
        } catch (LuaError e) {
            LuaCApi.setTop(frame.state, 0);
            if (e.isReply()) {
                frame.pushError(e.text());
            } else {
                String location = frame.callerLocation();
                frame.push(location.isEmpty() ? e.text() : location + ": " + e.text());
            }
            // Lua raises the pushed value as an error after this upcall has returned, so that no longjmp crosses a Java
            // frame.
            control.raiseErrorOnReturn(frame.state);
            return 1;
        }
    }

    private void beginExecution(LuaVm vm, long thread, boolean mayYield, ScriptLimits limits) {
        result.limit(limits.bytesMax());
        vm.frame().out.limit(limits.bytesMax());
        control.begin(thread, mayYield, limits);
        ScriptWatchdog.begin(vm.slot(), this);
    }

    /**
     * Unregisters from the watchdog, resets the stack, reclaims memory if needed, and rethrows a stored {@link #fault}.
     */
    private void endExecution(LuaVm vm, ScriptLimits limits) {
        boolean heapMayHaveGrown = control.end(vm.frame());
        ScriptWatchdog.end(vm.slot());
        LuaCApi.setTop(vm.state(), FIXED_STACK_SLOTS);
        if (coroutine == 0) {
            vm.frame().pushNil();
            LuaCApi.replace(vm.state(), COROUTINE_INDEX);
        }
        // Discard the whole state if the script ran out of memory or an allocation was refused.
        if (heapMayHaveGrown
                && control.stopReason() != null
                && (control.hasRefusedAllocation() || control.stopReason() == ScriptStopReason.MEMORY)) {
            close();
        } else if (heapMayHaveGrown && control.usedBytes() > Math.min(GC_THRESHOLD_BYTES, limits.bytesMax() / 2)) {
            // Collect this script's garbage, so that it does not count toward the next script's memory limit.
            vm.arguments().clear();
            LuaCApi.controlGc(vm.state(), LUA_GCCOLLECT, 0);
        }
        vm.frame().out.clear();
        Throwable failed = fault;
        fault = null;
        if (failed != null) {
            throw failed instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(failed);
        }
    }

    /**
     * Returns a Lua state with capacity for another script. The state is recreated if it holds {@link #COMPILED_MAX}
     * scripts, if their source would exceed 1/16 of the memory limit, or if its heap exceeds half of that limit.
     */
    private LuaVm ensureVmWithCapacity(LuaScript next, ScriptLimits limits) {
        if (currentVm != null
                && (compiledIndexes.size() >= COMPILED_MAX
                        || cachedSourceBytes + next.code().length > limits.bytesMax() / 16
                        || control.usedBytes() > limits.bytesMax() / 2)) {
            close();
        }
        if (currentVm == null) {
            var _ = NativeLuaLoader.library();
            int slot = ScriptWatchdog.allocateSlot();
            long state = LuaCApi.newState();
            LuaStackFrame frame = new LuaStackFrame(control);
            frame.state = state;
            control.attach(state, slot);
            frame.push(slot);
            LuaCApi.rawSetAt(state, LuaCApi.REGISTRY, WATCHDOG_SLOT_KEY);
            LuaSandbox sandbox = new LuaSandbox(frame, control);
            sandbox.install(Callbacks.BUILTIN, slot << BUILTIN_INDEX_BITS, FIXED_STACK_SLOTS);
            LuaArgumentTables arguments = new LuaArgumentTables(frame, GLOBALS_INDEX, COROUTINE_INDEX + 1);
            currentVm =
                    new LuaVm(state, slot, frame, sandbox, arguments, CLEANER.register(this, closeAction(state, slot)));
        }
        return currentVm;
    }

    private static Runnable closeAction(long state, int slot) {
        return () -> {
            LuaCApi.close(state);
            ScriptWatchdog.freeSlot(slot);
        };
    }

    /** Frees the Lua state. The next script creates a fresh one. */
    public void close() {
        if (currentVm != null) {
            currentVm.cleanable().clean();
        }
        currentVm = null;
        coroutine = 0;
        compiledIndexes.clear();
        cachedSourceBytes = 0;
    }
}
