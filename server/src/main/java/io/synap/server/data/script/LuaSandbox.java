package io.synap.server.data.script;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The environment in which scripts run. It installs {@code sandbox.lua} and the builtins, which are Lua functions
 * implemented in Java, and records a script's error. A builtin returns the number of results that it has pushed.
 * Builtins named {@code own.*} are private to {@code sandbox.lua}. Confined to the thread of its interpreter.
 */
final class LuaSandbox {
    private static final long RAND48_MULTIPLIER = 0x5_deec_e66dL;
    private static final int RAND48_INCREMENT = 11;
    private static final int RAND48_SEED_LOW_BITS = 0x330e;

    /** The chunk name of {@code sandbox.lua} in error locations. */
    static final String SOURCE_NAME = "sandbox";

    private static final long CHUNK_NAME_ADDRESS = NativeLuaLoader.constant("=" + SOURCE_NAME);
    private static final Pattern SANDBOX_LOCATION = Pattern.compile(SOURCE_NAME + ":\\d+: ");
    private static final long RANDOM_MASK = (1L << 48) - 1;

    private final LuaStackFrame frame;
    private final ScriptExecutionControl control;
    private final LuaRedisLibrary redis = new LuaRedisLibrary();
    private final LuaJsonLibrary json = new LuaJsonLibrary();
    private final ScriptResultWriter resultWriter;

    /** The functions that the library being loaded has registered. */
    private final List<FunctionLibrary.Function> registeredFunctions = new ArrayList<>();

    private final String[] qualifiedNames;
    private final String[] names;
    private final LuaStackFrame.Builtin[] builtins;
    private long randomState;
    private String error = "";
    private String errorLocation = "";

    LuaSandbox(LuaStackFrame frame, ScriptExecutionControl control) {
        this.frame = frame;
        this.control = control;
        this.resultWriter = new ScriptResultWriter(frame);
        Map<String, LuaStackFrame.Builtin> builtinsByPath = new LinkedHashMap<>();
        builtinsByPath.put("own.failed", _ -> onUncaughtError());
        builtinsByPath.put("own.caught", _ -> onErrorCaught());
        builtinsByPath.put("own.resume", _ -> frame.push(control.enterCoroutine(frame)));
        builtinsByPath.put("own.suspended", _ -> onCoroutineSuspended());
        builtinsByPath.put("own.raise_on_resume", _ -> raiseOnResume());
        builtinsByPath.put("own.guard", _ -> enableAllocationChecks());
        builtinsByPath.put("own.compiled", LuaVarargStackCheck::patchChunk);
        builtinsByPath.put("own.registered", _ -> registerFunction());
        builtinsByPath.put("math.random", _ -> random());
        builtinsByPath.put("math.randomseed", _ -> setRandomSeed());
        redis.addTo(builtinsByPath);
        json.addTo(builtinsByPath);
        LuaMessagePackLibrary.addTo(builtinsByPath);
        LuaStructLibrary.addTo(builtinsByPath);
        LuaBitLibrary.addTo(builtinsByPath);
        new LuaPatternMatcher(frame).addTo(builtinsByPath);
        qualifiedNames = builtinsByPath.keySet().toArray(String[]::new);
        names = Arrays.stream(qualifiedNames)
                .map(path -> path.substring(path.indexOf('.') + 1))
                .toArray(String[]::new);
        builtins = builtinsByPath.values().toArray(LuaStackFrame.Builtin[]::new);
    }

    /**
     * Runs {@code sandbox.lua}, and leaves its results on the stack. All builtins share the native function
     * {@code callback}, which tells them apart by their upvalue: {@code upvalueBase} plus the builtin's index.
     */
    void install(long callback, int upvalueBase, int resultCount) {
        long state = frame.state;
        for (String library : List.of("base", "table", "string", "math")) {
            LuaCApi.protectedCallC(state, NativeLuaLoader.address("luaopen_" + library), 0);
        }
        try (InputStream in = NativeLuaLoader.resource("sandbox.lua")) {
            frame.out.clear().put(in.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        requireSuccess(LuaCApi.load(state, frame.out.address(), frame.out.length(), CHUNK_NAME_ADDRESS));
        LuaCApi.pushTable(state, 0, qualifiedNames.length);
        for (int i = 0; i < qualifiedNames.length; i++) {
            frame.push(qualifiedNames[i]);
            frame.push(upvalueBase + i);
            LuaCApi.pushFunction(state, callback, 1);
            frame.setField();
        }
        // sandbox.lua takes two arguments: the table of builtins, and the null pointer that represents cjson.null.
        LuaCApi.pushPointer(state, 0);
        requireSuccess(LuaCApi.protectedCall(state, 2, resultCount, 0));
    }

    private void requireSuccess(int status) {
        if (status != 0) {
            throw new IllegalStateException(frame.text(-1));
        }
    }

    /**
     * Resets the state that the previous script has set.
     *
     * @param host null while code is being loaded
     */
    void resetForScript(@Nullable ScriptCommandHost host, long seed) {
        redis.resetForScript(host);
        json.reset();
        randomState = seed;
        // The fallback in case the error handler fails before it records the real error.
        error = "ERR error in error handling";
        errorLocation = "";
    }

    int callBuiltin(int builtin) {
        frame.name = names[builtin];
        return builtins[builtin].call(frame);
    }

    /** Writes the value on top of the stack as a RESP reply. */
    void writeResult(ScriptOutputBuffer out, boolean resp3) {
        resultWriter.write(out, resp3, redis.isResp3());
    }

    /** The error that has ended the script, with its code. */
    String error() {
        return error;
    }

    String errorLocation() {
        return errorLocation;
    }

    List<FunctionLibrary.Function> registeredFunctions() {
        return registeredFunctions;
    }

    /**
     * Records the error that has ended a coroutine. Its stack is not unwound, so the error location can still be read.
     */
    void recordCoroutineFailure(long coroutine) {
        long main = frame.state;
        frame.state = coroutine;
        errorLocation = frame.innermostLocation();
        frame.state = main;
        LuaCApi.moveBetweenThreads(coroutine, main, 1);
        recordError(frame.top());
    }

    /** The Lua error handler, which records the error and its location. */
    private int onUncaughtError() {
        control.removeErrorHook(frame.state);
        errorLocation = frame.innermostLocation();
        recordError(1);
        return 1;
    }

    private void recordError(int stackIndex) {
        error = switch (frame.type(stackIndex)) {
            case LuaCApi.TABLE ->
                frame.field(stackIndex, LuaStringConstant.ERR) == LuaCApi.STRING ? frame.text(-1) : "ERR unknown error";
            case LuaCApi.STRING, LuaCApi.NUMBER ->
                "ERR "
                        + replaceSandboxLocation(
                                frame.text(stackIndex), errorLocation.isEmpty() ? "" : errorLocation + ": ");
            case LuaCApi.BOOLEAN -> "ERR " + frame.isTrue(stackIndex);
            default -> "ERR " + frame.typeName(stackIndex);
        };
    }

    /**
     * Called when a script catches an error. Cancels a builtin's pending request to raise it, and returns it without
     * the sandbox's source location.
     */
    private int onErrorCaught() {
        control.removeErrorHook(frame.state);
        if (frame.type(1) == LuaCApi.STRING
                && LuaStackFrame.text(frame.bytes(1), SOURCE_NAME.length()).equals(SOURCE_NAME)) {
            frame.push(replaceSandboxLocation(frame.text(1), ""));
        }
        return 1;
    }

    /** Replaces a leading source location in {@code sandbox.lua}, which would mean nothing to the script's author. */
    private static String replaceSandboxLocation(String message, String location) {
        Matcher matcher = SANDBOX_LOCATION.matcher(message);
        return matcher.lookingAt() ? location + message.substring(matcher.end()) : message;
    }

    /** Unregisters nested coroutines down to the depth in argument 1, and returns the other arguments to Lua. */
    private int onCoroutineSuspended() {
        control.leaveCoroutines(frame, (int) frame.number(1));
        return frame.top() - 1;
    }

    /** Makes a suspended coroutine raise its next resume value as an error. */
    private int raiseOnResume() {
        control.raiseErrorOnReturn(LuaCApi.toThread(frame.state, 1));
        return 0;
    }

    private int enableAllocationChecks() {
        control.installCheckingAllocator();
        return 0;
    }

    /** Records a function that a library registers. The Lua arguments are its name, its description and its flags. */
    private int registerFunction() {
        Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
        for (int i = 3; i <= frame.top(); i++) {
            Optional<ScriptFlag> flag = frame.type(i) == LuaCApi.STRING
                    ? ScriptFlag.named(frame.text(i).toLowerCase(Locale.ROOT))
                    : Optional.empty();
            flags.add(flag.orElseThrow(() -> LuaError.reply("ERR unknown flag given")));
        }
        if (registeredFunctions.size() >= FunctionLibrary.FUNCTIONS_MAX) {
            throw LuaError.reply("ERR a library can have at most " + FunctionLibrary.FUNCTIONS_MAX + " functions");
        }
        if (registeredFunctions.stream()
                        .mapToLong(FunctionLibrary.Function::bytes)
                        .sum()
                > FunctionLibraryStore.BYTES_MAX) {
            throw LuaError.reply("ERR " + FunctionLibraryStore.TOO_LARGE);
        }
        registeredFunctions.add(new FunctionLibrary.Function(
                frame.text(1), frame.type(2) == LuaCApi.STRING ? frame.text(2) : null, flags));
        return 0;
    }

    /** Implements {@code math.random} with POSIX lrand48, so that a seed gives the same numbers as in Redis. */
    private int random() {
        randomState = (randomState * RAND48_MULTIPLIER + RAND48_INCREMENT) & RANDOM_MASK;
        // lrand48 returns the high 31 of the 48 state bits.
        double fraction = (double) ((randomState >>> 17) % Integer.MAX_VALUE) / Integer.MAX_VALUE;
        int count = frame.top();
        if (count == 0) {
            return frame.push(fraction);
        }
        if (count > 2) {
            throw new LuaError("wrong number of arguments");
        }
        double low = count == 1 ? 1 : (int) (long) frame.number(1);
        double high = (int) (long) frame.number(count);
        if (low > high) {
            throw frame.badArgument(count, "interval is empty");
        }
        return frame.push(Math.floor(fraction * (high - low + 1)) + low);
    }

    /** Implements {@code math.randomseed} like POSIX srand48. */
    private int setRandomSeed() {
        randomState = (long) frame.number(1) << 16 | RAND48_SEED_LOW_BITS;
        return 0;
    }
}
