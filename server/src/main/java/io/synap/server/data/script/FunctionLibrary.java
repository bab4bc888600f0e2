package io.synap.server.data.script;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A Redis function library, as loaded by {@code FUNCTION LOAD}. Immutable. Its strings are Latin-1, so each character
 * is one byte.
 */
public record FunctionLibrary(String name, LuaScript script, List<Function> functions) {
    static final int FUNCTIONS_MAX = 1000;

    /** A function's registered metadata. */
    public record Function(String name, @Nullable String description, Set<ScriptFlag> flags) {
        int bytes() {
            return name.length() + (description == null ? 0 : description.length());
        }
    }

    /**
     * Runs the code of a library to learn its functions.
     *
     * @throws SynapException if it is not a valid library
     */
    public static FunctionLibrary of(byte[] code, LuaInterpreter interpreter, ScriptLimits limits) {
        String name = nameOf(code);
        LuaScript script = LuaScript.ofLibrary(code);
        List<Function> functions = interpreter.loadLibrary(script, limits);
        if (functions.isEmpty()) {
            throw LuaScript.error("No functions registered");
        }
        return new FunctionLibrary(name, script, functions);
    }

    private static String nameOf(byte[] code) {
        String line = LuaScript.shebang(code, "Invalid library metadata");
        if (line.isEmpty()) {
            throw LuaScript.error("Missing library metadata");
        }
        List<String> words = LuaScript.words(line);
        String name = null;
        for (String option : words.subList(1, words.size())) {
            if (!option.toLowerCase(Locale.ROOT).startsWith("name=")) {
                throw LuaScript.error("Invalid metadata value given: " + option);
            }
            if (name != null) {
                throw LuaScript.error("Invalid metadata value, name argument was given multiple times");
            }
            // Strip matching quotes around the name.
            name = option.substring("name=".length()).replaceFirst("^([\"'])(.*)\\1$", "$2");
        }
        if (name == null) {
            throw LuaScript.error("Library name was not given");
        }
        if (!name.matches("\\w+")) {
            throw LuaScript.error(
                    "Library names can only contain letters, numbers, or underscores(_) and must be at least one"
                            + " character long");
        }
        if (!words.getFirst().equalsIgnoreCase("#!lua")) {
            throw LuaScript.error("Engine '" + words.getFirst().substring(2) + "' not found");
        }
        return name;
    }

    /**
     * Returns the size of the code plus the function names and descriptions, which can be much longer than the code
     * that generates them.
     */
    long bytes() {
        return script.code().length
                + functions.stream().mapToLong(Function::bytes).sum();
    }

    /** Whether another library has the same code. */
    public boolean hasSameCodeAs(FunctionLibrary other) {
        return Arrays.equals(script.code(), other.script.code());
    }
}
