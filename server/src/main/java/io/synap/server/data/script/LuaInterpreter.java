package io.synap.server.data.script;

import java.lang.invoke.MethodHandles;
import java.lang.ref.Cleaner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs scripts in a state of Lua, which it creates at first use. Confined to one thread at a time, except {@link #control}. */
public final class LuaInterpreter {
    private static final Cleaner CLEANER = Cleaner.create();
    private static final int LOAD_MILLIS_MAX = 2000;

    /** A state with more compiled code is replaced. */
    private static final int COMPILED_MAX = 2000;

    private static final long KEPT_BYTES_MAX = 16L << 20;

    // The bottom of the stack, as the sandbox returns it.
    private static final int HANDLER = 1;
    private static final int GLOBALS = 2;
    private static final int COMPILE = 3;
    private static final int LOAD_LIBRARY = 4;
    private static final int COMPILED = 5;
    private static final int COROUTINE = 6;
    private static final int BOTTOM = COROUTINE + LuaArgumentTables.PLACES;

    /** The place in the registry with the slot of the interpreter. */
    private static final int SLOT = 0;

    private final ScriptExecutionControl control = new ScriptExecutionControl();
    private ScriptOutputBuffer result = new ScriptOutputBuffer();
    private final Map<String, Integer> compiled = new HashMap<>();
    private @Nullable Parts parts;
    private long compiledBytes;
    private @Nullable Throwable fault;

    /** The coroutine in which scripts run; 0 if an error has ended it. */
    private long coroutine;

    private @Nullable ScriptInvocation suspended;

    /** The function that has yielded, and is called again before the script continues; -1 for none. */
    private int postponedBuiltin = -1;

    /** One Lua state's objects. */
    private record Parts(
            long state,
            int slot,
            LuaStackFrame frame,
            LuaSandbox sandbox,
            LuaArgumentTables arguments,
            Cleaner.Cleanable cleanable) {}

    /** Linked when the first script runs. */
    private static final class Callbacks {
        static final long BUILTIN = NativeLuaLoader.callback(MethodHandles.lookup(), "builtin", "(J)I");
        static final long ALLOCATE = NativeLuaLoader.callback(MethodHandles.lookup(), "allocate", "(JJJJ)J");
        static final long YIELD = NativeLuaLoader.callback(MethodHandles.lookup(), "yieldIfDue", "(JJ)V");

        @SuppressWarnings("unused") // Lua calls it.
        private static void yieldIfDue(long thread, long event) {
            LuaCApi.getAt(thread, LuaCApi.REGISTRY, SLOT);
            int slot = (int) LuaCApi.toNumber(thread, -1);
            LuaCApi.setTop(thread, -2);
            ScriptWatchdog.running(slot).control.yieldIfDue(thread);
        }

        @SuppressWarnings("unused") // Lua calls it.
        private static int builtin(long state) {
            int code = (int) LuaCApi.toNumber(state, LuaCApi.FIRST_UPVALUE);
            return ScriptWatchdog.running(code >> 8).invoke(state, code & 0xff);
        }

        @SuppressWarnings("unused") // Lua calls it.
        private static long allocate(long slot, long block, long oldSize, long size) {
            return ScriptWatchdog.running((int) slot).control.allocate(block, oldSize, size);
        }
    }

    static long allocator() {
        return Callbacks.ALLOCATE;
    }

    static long yieldHook() {
        return Callbacks.YIELD;
    }

    public ScriptExecutionControl control() {
        return control;
    }

    /** The reply of the last script in the Redis protocol; it can be an error. */
    public ScriptOutputBuffer result() {
        return result;
    }

    /** As {@link #result}; later scripts do not change it. */
    public ScriptOutputBuffer takeResult() {
        ScriptOutputBuffer taken = result;
        result = new ScriptOutputBuffer();
        return taken;
    }

    /** @throws SynapException if it is not valid Lua */
    public void compile(LuaScript script, ScriptLimits limits) {
        var _ = load(script, false, limits);
    }

    /**
     * Runs the code of a library, and returns the functions that it registers.
     *
     * @throws SynapException if that fails
     */
    List<FunctionLibrary.Function> register(LuaScript library, ScriptLimits limits) {
        var _ = load(library, true, limits);
        return List.copyOf(Objects.requireNonNull(parts).sandbox().registered());
    }

    private int load(LuaScript script, boolean isLibrary, ScriptLimits limits) {
        Parts own = open(script, limits);
        LuaStackFrame frame = own.frame();
        own.sandbox().begin(null, 0);
        own.sandbox().registered().clear();
        own.arguments().forget();
        begin(own, own.state(), false, new ScriptLimits(LOAD_MILLIS_MAX, LOAD_MILLIS_MAX, limits.bytesMax()));
        String error = "";
        int index = compiled.size() + 1;
        try {
            control.guard();
            LuaCApi.pushValue(own.state(), isLibrary ? LOAD_LIBRARY : COMPILE);
            frame.push(
                    frame.out.clear().put(script.code()).address() + script.start(),
                    script.code().length - script.start());
            if (!call(own, 1)) {
                error = "Error registering functions: " + own.sandbox().error();
            } else if (frame.type(-1) == LuaCApi.STRING) {
                error = frame.text(-1);
            } else if (control.reason() == null) {
                // The same code can be loaded again, and then keeps its place.
                index = compiled.getOrDefault(script.digest(), index);
                LuaCApi.setAt(own.state(), COMPILED, index);
                compiled.put(script.digest(), index);
                compiledBytes += script.code().length;
            }
        } finally {
            end(own, limits);
        }
        if (control.reason() != null) {
            error = control.reason() == ScriptStopReason.MEMORY
                    ? memoryError(limits)
                    : isLibrary
                            ? "Error registering functions: ERR FUNCTION LOAD timeout"
                            : "the script takes too long to compile";
        }
        if (!error.isEmpty()) {
            throw LuaScript.error(error);
        }
        return index;
    }

    /**
     * Runs a script or function; see {@link #result}.
     *
     * @param mayYield whether it is preempted after a few milliseconds
     * @return false if it has yielded; then only {@link #resume} may follow
     * @throws SynapException if it cannot be compiled
     */
    public boolean run(ScriptInvocation call, ScriptCommandHost host, boolean mayYield, ScriptLimits limits) {
        Integer known = compiled.get(call.script().digest());
        int index = known != null ? known : load(call.script(), !call.function().isEmpty(), limits);
        Parts own = Objects.requireNonNull(parts);
        own.sandbox().begin(host, call.seed());
        if (coroutine == 0) {
            coroutine = LuaCApi.pushThread(own.state());
            LuaCApi.replace(own.state(), COROUTINE);
        }
        begin(own, coroutine, mayYield, limits);
        if (call.script().joinsMuch()) {
            control.guard();
        }
        result.clear();
        return slice(own, call, index);
    }

    /** Continues the script that has yielded, as {@link #run}. */
    public boolean resume(boolean mayYield) {
        control.beginSlice(mayYield);
        return slice(Objects.requireNonNull(parts), Objects.requireNonNull(suspended), 0);
    }

    public boolean isSuspended() {
        return suspended != null;
    }

    /** @param index of the compiled script; 0 if it has started */
    private boolean slice(Parts own, ScriptInvocation call, int index) {
        ScriptLimits limits = control.limits();
        suspended = null;
        try {
            int status = index == 0 ? reenter(own) : start(own, pushCall(own, call, index));
            if (status == LuaCApi.YIELDED) {
                control.suspend();
                suspended = call;
                return false;
            }
            writeResult(own, call, status == 0);
        } catch (LuaError | ScriptOutputBuffer.Full | OutOfMemoryError stopped) {
            control.stop(ScriptStopReason.MEMORY);
        } finally {
            if (suspended == null) {
                end(own, limits);
            }
        }
        ScriptStopReason reason = control.reason();
        if (reason != null) {
            fail("ERR " + explain(reason, limits) + " script: " + call.name() + ".");
        }
        return true;
    }

    /** Starts the coroutine with a function and its arguments from the stack. */
    private int start(Parts own, int arguments) {
        LuaCApi.move(own.state(), coroutine, arguments + 1);
        return enter(own, arguments);
    }

    private int reenter(Parts own) {
        int builtin = postponedBuiltin;
        postponedBuiltin = -1;
        int results = builtin < 0 ? 0 : invoke(coroutine, builtin);
        return results < 0 ? LuaCApi.YIELDED : enter(own, results);
    }

    /** Resumes the coroutine with values from its own stack. */
    private int enter(Parts own, int values) {
        control.mayRefuse = true;
        int status = LuaCApi.resume(coroutine, values);
        control.mayRefuse = false;
        own.frame().state = own.state();
        return status;
    }

    private void writeResult(Parts own, ScriptInvocation call, boolean succeeded) {
        if (succeeded) {
            LuaCApi.setTop(coroutine, 1);
            LuaCApi.move(coroutine, own.state(), 1);
            own.sandbox().writeResult(result, call.resp3());
            return;
        }
        long dead = coroutine;
        coroutine = 0;
        if (control.reason() == null) {
            own.sandbox().failed(dead);
            String place = own.sandbox().errorPlace();
            fail(own.sandbox().error() + " script: " + call.name() + (place.isEmpty() ? "." : ", on @" + place + "."));
        }
    }

    private static String explain(ScriptStopReason reason, ScriptLimits limits) {
        return switch (reason) {
            case TIME -> "Script exceeded the time limit of " + limits.millisMax() + " ms (scripts.time_millis_max)";
            case LOOP_TIME ->
                "Script exceeded the time limit of " + limits.loopMillisMax() + " ms (scripts.loop_time_millis_max)";
            case MEMORY -> memoryError(limits);
            case KILL -> "Script killed by user with SCRIPT KILL...";
            case SHUTDOWN, FAULT -> "Script killed because the server stops";
        };
    }

    private static String memoryError(ScriptLimits limits) {
        return "Script exceeded the memory limit of " + limits.bytesMax() + " bytes (scripts.memory_bytes_max)";
    }

    private void fail(String line) {
        ScriptResultWriter.line(result.clear(), '-', line);
    }

    /** Pushes the function, and returns the number of arguments that follow it. */
    private static int pushCall(Parts own, ScriptInvocation call, int index) {
        if (call.function().isEmpty()) {
            own.arguments().setGlobals(call);
            LuaCApi.getAt(own.state(), COMPILED, index);
            return 0;
        }
        own.arguments().forget();
        LuaCApi.getAt(own.state(), COMPILED, index);
        own.frame().push(call.function());
        LuaCApi.get(own.state(), -2);
        return own.arguments().push(call);
    }

    private boolean call(Parts own, int arguments) {
        control.mayRefuse = true;
        int status = LuaCApi.protectedCall(own.state(), arguments, 1, HANDLER);
        control.mayRefuse = false;
        own.frame().state = own.state();
        return status == 0;
    }

    /** Executes a function that a script has called. No exception may leave it. */
    private int invoke(long state, int builtin) {
        Parts own = Objects.requireNonNull(parts);
        LuaStackFrame frame = own.frame();
        control.mayRefuse = false;
        frame.state = state;
        control.calling = state;
        try {
            return control.reason() == null ? callOrRaise(own, builtin) : 0;
        } catch (ScriptOutputBuffer.Full | OutOfMemoryError full) {
            control.stop(ScriptStopReason.MEMORY);
        } catch (Throwable failed) { // end() throws it
            fault = failed;
            control.stop(ScriptStopReason.FAULT);
        } finally {
            control.mayRefuse = true;
        }
        return 0;
    }

    private int callOrRaise(Parts own, int builtin) {
        LuaStackFrame frame = own.frame();
        try {
            int results = own.sandbox().call(builtin);
            // The sandbox passes the command of a nested coroutine on to its parent.
            postponedBuiltin = results < 0 && frame.state == coroutine ? builtin : -1;
            return results;
        } catch (LuaError error) {
            LuaCApi.setTop(frame.state, 0);
            if (error.isReply()) {
                frame.pushError(error.text());
            } else {
                String place = frame.caller();
                frame.push(place.isEmpty() ? error.text() : place + ": " + error.text());
            }
            control.raise(frame.state);
            return 1;
        }
    }

    private void begin(Parts own, long thread, boolean mayYield, ScriptLimits limits) {
        result.limit(limits.bytesMax());
        own.frame().out.limit(limits.bytesMax());
        control.begin(thread, mayYield, limits);
        ScriptWatchdog.begin(own.slot(), this);
    }

    private void end(Parts own, ScriptLimits limits) {
        boolean mayBeLarge = control.end(own.frame());
        ScriptWatchdog.end(own.slot());
        LuaCApi.setTop(own.state(), BOTTOM);
        if (coroutine == 0) {
            own.frame().pushNil();
            LuaCApi.replace(own.state(), COROUTINE);
        }
        if (mayBeLarge
                && control.reason() != null
                && (control.hasRefused() || control.reason() == ScriptStopReason.MEMORY)) {
            close();
        } else if (mayBeLarge && control.usedBytes() > Math.min(KEPT_BYTES_MAX, limits.bytesMax() / 2)) {
            // The garbage of one script must not count for the next.
            own.arguments().forget();
            LuaCApi.collect(own.state(), 2, 0);
        }
        own.frame().out.clear();
        Throwable failed = fault;
        fault = null;
        if (failed != null) {
            throw failed instanceof RuntimeException known ? known : new IllegalStateException(failed);
        }
    }

    /** The state, with capacity for a further script. */
    private Parts open(LuaScript next, ScriptLimits limits) {
        if (parts != null
                && (compiled.size() >= COMPILED_MAX
                        || compiledBytes + next.code().length > limits.bytesMax() / 16
                        || control.usedBytes() > limits.bytesMax() / 2)) {
            close();
        }
        if (parts == null) {
            var _ = NativeLuaLoader.library();
            int slot = ScriptWatchdog.takeSlot();
            long state = LuaCApi.newState();
            LuaStackFrame frame = new LuaStackFrame(control);
            frame.state = state;
            control.attach(state, slot);
            frame.push(slot);
            LuaCApi.setAt(state, LuaCApi.REGISTRY, SLOT);
            LuaSandbox sandbox = new LuaSandbox(frame, control);
            sandbox.install(Callbacks.BUILTIN, slot << 8, BOTTOM);
            LuaArgumentTables arguments = new LuaArgumentTables(frame, GLOBALS, COROUTINE + 1);
            parts = new Parts(state, slot, frame, sandbox, arguments, CLEANER.register(this, closing(state, slot)));
        }
        return parts;
    }

    private static Runnable closing(long state, int slot) {
        return () -> {
            LuaCApi.close(state);
            ScriptWatchdog.freeSlot(slot);
        };
    }

    /** Frees the state. The next script gets another. */
    public void close() {
        if (parts != null) {
            parts.cleanable().clean();
        }
        parts = null;
        coroutine = 0;
        compiled.clear();
        compiledBytes = 0;
    }
}
