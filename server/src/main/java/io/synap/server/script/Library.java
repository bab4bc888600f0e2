package io.synap.server.script;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A function library. Immutable; each character of a text is one byte. */
public record Library(String name, Script script, List<Function> functions) {
    static final int FUNCTIONS_MAX = 1000;

    /** What the library has registered about a function. */
    public record Function(String name, @Nullable String description, Set<ScriptFlag> flags) {}

    /**
     * Runs the code of a library to learn its functions.
     *
     * @throws SynapException if it is not a valid library
     */
    public static Library of(byte[] code, Interpreter interpreter, ScriptLimits limits) {
        String name = nameOf(code);
        Script script = Script.ofLibrary(code);
        List<Function> functions = interpreter.register(script, limits);
        if (functions.isEmpty()) {
            throw Script.error("No functions registered");
        }
        return new Library(name, script, functions);
    }

    private static String nameOf(byte[] code) {
        String line = Script.shebang(code, "Invalid library metadata");
        if (line.isEmpty()) {
            throw Script.error("Missing library metadata");
        }
        List<String> words = Script.words(line);
        String name = null;
        for (String option : words.subList(1, words.size())) {
            if (!option.toLowerCase(Locale.ROOT).startsWith("name=")) {
                throw Script.error("Invalid metadata value given: " + option);
            }
            if (name != null) {
                throw Script.error("Invalid metadata value, name argument was given multiple times");
            }
            name = option.substring("name=".length()).replaceFirst("^([\"'])(.*)\\1$", "$2");
        }
        if (name == null) {
            throw Script.error("Library name was not given");
        }
        if (!name.matches("\\w+")) {
            throw Script.error(
                    "Library names can only contain letters, numbers, or underscores(_) and must be at least one"
                            + " character long");
        }
        if (!words.getFirst().equalsIgnoreCase("#!lua")) {
            throw Script.error("Engine '" + words.getFirst().substring(2) + "' not found");
        }
        return name;
    }

    /** Whether another library has the same code. */
    public boolean hasCodeOf(Library other) {
        return Arrays.equals(script.code(), other.script.code());
    }
}
