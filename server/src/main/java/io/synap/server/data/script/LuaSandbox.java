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

/** The script environment: {@code sandbox.lua} and its Java functions. Confined to the thread of its interpreter. */
final class LuaSandbox {
    /** The name of {@code sandbox.lua} in the positions of errors. */
    static final String NAME = "sandbox";

    private static final long CHUNK_NAME = NativeLuaLoader.constant("=" + NAME);
    private static final Pattern OWN_PLACE = Pattern.compile(NAME + ":\\d+: ");
    private static final long RANDOM_MASK = (1L << 48) - 1;

    private final LuaStackFrame frame;
    private final ScriptExecutionControl control;
    private final LuaRedisLibrary redis = new LuaRedisLibrary();
    private final LuaJsonLibrary json = new LuaJsonLibrary();
    private final ScriptResultWriter results;
    private final List<FunctionLibrary.Function> registered = new ArrayList<>();
    private final String[] paths;
    private final String[] names;
    private final LuaStackFrame.Builtin[] builtins;
    private long random;
    private String error = "";
    private String errorPlace = "";

    LuaSandbox(LuaStackFrame frame, ScriptExecutionControl control) {
        this.frame = frame;
        this.control = control;
        this.results = new ScriptResultWriter(frame);
        Map<String, LuaStackFrame.Builtin> all = new LinkedHashMap<>();
        all.put("own.failed", _ -> failed());
        all.put("own.caught", _ -> caught());
        all.put("own.resume", _ -> frame.push(control.enter(frame)));
        all.put("own.suspended", _ -> suspended());
        all.put("own.raise", _ -> raise());
        all.put("own.guard", _ -> guard());
        all.put("own.compiled", LuaVarargStackCheck::add);
        all.put("own.registered", _ -> register());
        all.put("math.random", _ -> random());
        all.put("math.randomseed", _ -> seed());
        redis.addTo(all);
        json.addTo(all);
        LuaMessagePackLibrary.addTo(all);
        LuaStructLibrary.addTo(all);
        LuaBitLibrary.addTo(all);
        new LuaPatternMatcher(frame).addTo(all);
        paths = all.keySet().toArray(String[]::new);
        names = Arrays.stream(paths)
                .map(path -> path.substring(path.indexOf('.') + 1))
                .toArray(String[]::new);
        builtins = all.values().toArray(LuaStackFrame.Builtin[]::new);
    }

    /** Runs {@code sandbox.lua}, and leaves its results on the stack. Each function has {@code base} plus its index as its upvalue. */
    void install(long callback, int base, int resultCount) {
        long state = frame.state;
        for (String library : List.of("base", "table", "string", "math")) {
            LuaCApi.protectedOpen(state, NativeLuaLoader.address("luaopen_" + library), 0);
        }
        try (InputStream in = NativeLuaLoader.resource("sandbox.lua")) {
            frame.out.clear().put(in.readAllBytes());
        } catch (IOException missing) {
            throw new UncheckedIOException(missing);
        }
        require(LuaCApi.load(state, frame.out.address(), frame.out.length(), CHUNK_NAME));
        LuaCApi.pushTable(state, 0, paths.length);
        for (int i = 0; i < paths.length; i++) {
            frame.push(paths[i]);
            frame.push(base + i);
            LuaCApi.pushFunction(state, callback, 1);
            frame.setField();
        }
        LuaCApi.pushPointer(state, 0);
        require(LuaCApi.protectedCall(state, 2, resultCount, 0));
    }

    private void require(int status) {
        if (status != 0) {
            throw new IllegalStateException(frame.text(-1));
        }
    }

    /** Forgets what the last script has set. There is no host while code is loaded. */
    void begin(@Nullable ScriptCommandHost host, long seed) {
        redis.begin(host);
        json.reset();
        random = seed;
        error = "ERR error in error handling";
        errorPlace = "";
    }

    int call(int builtin) {
        frame.name = names[builtin];
        return builtins[builtin].call(frame);
    }

    /** Converts the value on top of the stack. */
    void writeResult(ScriptOutputBuffer out, boolean resp3) {
        results.write(out, resp3, redis.isResp3());
    }

    /** The error that has ended the script, with its code. */
    String error() {
        return error;
    }

    String errorPlace() {
        return errorPlace;
    }

    List<FunctionLibrary.Function> registered() {
        return registered;
    }

    /** Notes the error that has ended a coroutine, whose stack is not unwound. */
    void failed(long coroutine) {
        long main = frame.state;
        frame.state = coroutine;
        errorPlace = frame.innermostPlace();
        frame.state = main;
        LuaCApi.move(coroutine, main, 1);
        noteError(frame.top());
    }

    private int failed() {
        control.caught(frame.state);
        errorPlace = frame.innermostPlace();
        noteError(1);
        return 1;
    }

    private void noteError(int value) {
        error = switch (frame.type(value)) {
            case LuaCApi.TABLE ->
                frame.field(value, LuaStringConstant.ERR) == LuaCApi.STRING ? frame.text(-1) : "ERR unknown error";
            case LuaCApi.STRING, LuaCApi.NUMBER ->
                "ERR " + placed(frame.text(value), errorPlace.isEmpty() ? "" : errorPlace + ": ");
            case LuaCApi.BOOLEAN -> "ERR " + frame.isTrue(value);
            default -> "ERR " + frame.typeName(value);
        };
    }

    private int caught() {
        control.caught(frame.state);
        if (frame.type(1) == LuaCApi.STRING
                && LuaStackFrame.text(frame.bytes(1), NAME.length()).equals(NAME)) {
            frame.push(placed(frame.text(1), ""));
        }
        return 1;
    }

    /** Replaces a position in the sandbox, which means nothing to the author of a script. */
    private static String placed(String message, String place) {
        Matcher own = OWN_PLACE.matcher(message);
        return own.lookingAt() ? place + message.substring(own.end()) : message;
    }

    private int suspended() {
        control.leave(frame, (int) frame.number(1));
        return frame.top() - 1;
    }

    /** Lets a coroutine raise the value with which it is resumed. */
    private int raise() {
        control.raise(LuaCApi.toThread(frame.state, 1));
        return 0;
    }

    private int guard() {
        control.guard();
        return 0;
    }

    private int register() {
        Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
        for (int i = 3; i <= frame.top(); i++) {
            Optional<ScriptFlag> flag = frame.type(i) == LuaCApi.STRING
                    ? ScriptFlag.named(frame.text(i).toLowerCase(Locale.ROOT))
                    : Optional.empty();
            flags.add(flag.orElseThrow(() -> LuaError.reply("ERR unknown flag given")));
        }
        if (registered.size() >= FunctionLibrary.FUNCTIONS_MAX) {
            throw LuaError.reply("ERR a library can have at most " + FunctionLibrary.FUNCTIONS_MAX + " functions");
        }
        if (registered.stream().mapToLong(FunctionLibrary.Function::bytes).sum() > FunctionLibraryStore.BYTES_MAX) {
            throw LuaError.reply("ERR " + FunctionLibraryStore.TOO_LARGE);
        }
        registered.add(new FunctionLibrary.Function(
                frame.text(1), frame.type(2) == LuaCApi.STRING ? frame.text(2) : null, flags));
        return 0;
    }

    /** The generator is POSIX' lrand48, so that a seed gives the same numbers as in Redis. */
    private int random() {
        random = (random * 0x5_deec_e66dL + 11) & RANDOM_MASK;
        double fraction = (double) ((random >>> 17) % Integer.MAX_VALUE) / Integer.MAX_VALUE;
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

    private int seed() {
        random = (long) frame.number(1) << 16 | 0x330e;
        return 0;
    }
}
