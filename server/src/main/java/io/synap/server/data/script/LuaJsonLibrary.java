package io.synap.server.data.script;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The table {@code cjson}, and its settings, which last until the end of a script. Confined to the thread of its interpreter. */
final class LuaJsonLibrary {
    /** A cjson setting with its range and default. A range of 0 to 1 means a boolean. */
    enum Option {
        ENCODE_MAX_DEPTH(1, Integer.MAX_VALUE, 1000),
        DECODE_MAX_DEPTH(1, Integer.MAX_VALUE, 1000),
        ENCODE_NUMBER_PRECISION(1, 14, 14),
        ENCODE_KEEP_BUFFER(0, 1, 1),
        ENCODE_INVALID_NUMBERS(0, 1, 0),
        DECODE_INVALID_NUMBERS(0, 1, 1),
        ENCODE_SPARSE_ARRAY(0, 1, 0),
        SPARSE_RATIO(0, Integer.MAX_VALUE, 2),
        SPARSE_SAFE(0, Integer.MAX_VALUE, 10);

        private final int min;
        private final int max;
        private final int defaultValue;

        Option(int min, int max, int defaultValue) {
            this.min = min;
            this.max = max;
            this.defaultValue = defaultValue;
        }
    }

    /** The value of {@link Option#ENCODE_INVALID_NUMBERS} that encodes NaN and infinity as null. */
    static final int AS_NULL = 2;

    private final Map<Option, Integer> overrides = new EnumMap<>(Option.class);

    void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("cjson.encode", frame -> new LuaJsonEncoder(requireOneArgument(frame), this).encode());
        builtins.put("cjson.decode", frame -> new LuaJsonDecoder(requireOneArgument(frame), this).decode());
        for (Option option : EnumSet.range(Option.ENCODE_MAX_DEPTH, Option.DECODE_INVALID_NUMBERS)) {
            builtins.put("cjson." + option.name().toLowerCase(Locale.ROOT), frame -> configure(frame, option));
        }
        builtins.put(
                "cjson.encode_sparse_array",
                frame -> configure(frame, Option.ENCODE_SPARSE_ARRAY, Option.SPARSE_RATIO, Option.SPARSE_SAFE));
    }

    void reset() {
        if (!overrides.isEmpty()) {
            overrides.clear();
        }
    }

    int get(Option option) {
        return overrides.getOrDefault(option, option.defaultValue);
    }

    private static LuaStackFrame requireOneArgument(LuaStackFrame frame) {
        if (frame.top() != 1) {
            throw frame.badArgument(1, "expected 1 argument");
        }
        return frame;
    }

    /** Sets each option whose argument is not nil, and returns the current values of all of them to Lua. */
    private int configure(LuaStackFrame frame, Option... options) {
        if (frame.top() > options.length) {
            throw frame.badArgument(options.length + 1, "found too many arguments");
        }
        LuaCApi.setTop(frame.state, options.length);
        for (int i = 1; i <= options.length; i++) {
            Option option = options[i - 1];
            if (frame.type(i) != LuaCApi.NIL) {
                overrides.put(option, read(frame, i, option));
            }
            int value = get(option);
            var _ = option.max > 1 ? frame.push(value) : value == AS_NULL ? frame.push("null") : frame.push(value == 1);
        }
        return options.length;
    }

    private static int read(LuaStackFrame frame, int index, Option option) {
        if (option.max > 1) {
            long value = (long) frame.number(index);
            if (value < option.min || value > option.max) {
                throw frame.badArgument(1, "expected integer between " + option.min + " and " + option.max);
            }
            return (int) value;
        }
        if (frame.type(index) == LuaCApi.BOOLEAN) {
            return frame.isTrue(index) ? 1 : 0;
        }
        int value = List.of("off", "on", "null").indexOf(frame.text(index));
        if (value < 0 || (value == AS_NULL && option != Option.ENCODE_INVALID_NUMBERS)) {
            throw frame.badArgument(index, "invalid option '" + frame.text(index) + "'");
        }
        return value;
    }
}
