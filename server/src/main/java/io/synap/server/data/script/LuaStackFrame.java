package io.synap.server.data.script;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The stack of Lua as Java sees it: the arguments and results of a function. Confined to the thread of its interpreter. */
final class LuaStackFrame {
    /** The maximum nesting of what Java converts by recursion. A level can take 3 KiB of the stack of the thread. */
    static final int DEPTH_MAX = 128;

    /** A function that scripts can call. It returns the number of results, which are on top of the stack. */
    interface Builtin {
        int call(LuaStackFrame frame);
    }

    private static final List<String> TYPES = List.of(
            "no value", "nil", "boolean", "userdata", "number", "string", "table", "function", "userdata", "thread");

    private static final long SOURCE_AND_LINE = NativeLuaLoader.constant("Sl");
    private static final int LEVELS_MAX = 12;
    private static final int LARGE_BYTES = 64 * 1024;

    // Offsets in lua_Debug.
    private static final int LINE = 40;
    private static final int SHORT_SOURCE = 56;

    /** The thread of Lua that is running. */
    long state;

    /** The name of the function, for errors. */
    String name = "";

    /** For the result of a function. */
    final ScriptOutputBuffer out = new ScriptOutputBuffer();

    private final ScriptExecutionControl control;
    private final ScriptOutputBuffer texts = new ScriptOutputBuffer();
    private final NativeBuffer cell = new NativeBuffer(256);
    private final long cellAddress = cell.address();
    private int entries;

    LuaStackFrame(ScriptExecutionControl control) {
        this.control = control;
    }

    /** Ends a long function if the script was stopped. */
    void check() {
        if (control.reason() != null) {
            throw new LuaError("the script was stopped");
        }
    }

    int top() {
        return LuaCApi.top(state);
    }

    int type(int index) {
        return LuaCApi.type(state, index);
    }

    String typeName(int index) {
        return TYPES.get(type(index) + 1);
    }

    boolean isTrue(int index) {
        return LuaCApi.toBoolean(state, index) != 0;
    }

    void pop(int values) {
        LuaCApi.setTop(state, -values - 1);
    }

    void reserve(int slots, String purpose) {
        if (LuaCApi.reserve(state, slots) == 0) {
            throw new LuaError("stack overflow (" + purpose + ")");
        }
    }

    LuaError badArgument(int index, String reason) {
        return new LuaError("bad argument #" + index + " to '" + name + "' (" + reason + ")");
    }

    double number(int index) {
        double number = LuaCApi.toNumber(state, index);
        if (number == 0 && LuaCApi.isNumber(state, index) == 0) {
            throw badArgument(index, "number expected, got " + typeName(index));
        }
        return number;
    }

    long integer(int index, long absent) {
        return type(index) <= LuaCApi.NIL ? absent : (long) number(index);
    }

    /** The address of a string, which a zero byte follows; see {@link #length}. A number is converted in place. */
    long bytes(int index) {
        long address = LuaCApi.toText(state, index, cellAddress);
        if (address == 0) {
            throw badArgument(index, "string expected, got " + typeName(index));
        }
        return address;
    }

    /** The length of the last result of {@link #bytes}. */
    int length() {
        return (int) RawMemory.getLong(cellAddress);
    }

    /** A string for a name or a message: one character for each byte, up to the first zero and to a limit. */
    String text(int index) {
        return text(bytes(index), LARGE_BYTES);
    }

    static String text(long address, int lengthMax) {
        int length = 0;
        while (length < lengthMax && RawMemory.getByte(address + length) != 0) {
            length++;
        }
        return new String(RawMemory.toArray(address, length), StandardCharsets.ISO_8859_1);
    }

    /** Pushes a field of a table, without metamethods, and returns its type. The index must be positive. */
    int field(int table, LuaStringConstant key) {
        push(key);
        LuaCApi.get(state, table);
        return type(-1);
    }

    /** Pushes a table and the key of its only field. The value and {@link #setField} must follow. */
    void beginTable(LuaStringConstant key) {
        LuaCApi.pushTable(state, 0, 1);
        push(key);
    }

    /** Takes a key and a value from the stack, and stores them in the table below. */
    void setField() {
        LuaCApi.set(state, -3);
    }

    /** As {@link #setField}, for a key that can be nil or NaN. */
    void setCheckedField() {
        int key = type(-2);
        if (key == LuaCApi.NIL || (key == LuaCApi.NUMBER && Double.isNaN(number(-2)))) {
            throw new LuaError("table index is " + (key == LuaCApi.NIL ? "nil" : "NaN"));
        }
        setField();
    }

    /** Pushes the next key and value of a table, in place of the last key or nil; false at the end. */
    boolean next(int table) {
        check();
        return LuaCApi.next(state, table) != 0;
    }

    /** The greatest key of a table if all keys are positive integers, otherwise -1; see {@link #entries}. */
    long lastPosition(int table) {
        long last = 0;
        entries = 0;
        for (pushNil(); next(table); pop(1)) {
            double key = type(-2) == LuaCApi.NUMBER ? number(-2) : 0;
            last = last >= 0 && key >= 1 && key == (int) key ? Math.max(last, (long) key) : -1;
            entries++;
        }
        return last;
    }

    /** The number of keys that {@link #lastPosition} has seen. */
    int entries() {
        return entries;
    }

    int pushError(String line) {
        beginTable(LuaStringConstant.ERR);
        push(line);
        setField();
        return 1;
    }

    int pushNil() {
        LuaCApi.pushNil(state);
        return 1;
    }

    int push(boolean value) {
        LuaCApi.pushBoolean(state, value ? 1 : 0);
        return 1;
    }

    int push(double number) {
        LuaCApi.pushNumber(state, number);
        return 1;
    }

    int push(long address, int length) {
        if (length > LARGE_BYTES) {
            control.guard();
        }
        LuaCApi.pushText(state, address, length);
        return 1;
    }

    int push(ScriptOutputBuffer bytes) {
        return push(bytes.address(), bytes.length());
    }

    int push(String text) {
        return push(texts.clear().put(text));
    }

    void push(LuaStringConstant word) {
        LuaCApi.pushText(state, word.address, word.length);
    }

    /** The place of the code that has called the running function, such as {@code user_script:3}; empty if it is not in a script. */
    String caller() {
        if (LuaCApi.findFrame(state, 1, cellAddress) == 0) {
            return "";
        }
        return place();
    }

    /** As {@link #caller}, for the innermost function of a script. */
    String innermostPlace() {
        for (int level = 0; level < LEVELS_MAX && LuaCApi.findFrame(state, level, cellAddress) != 0; level++) {
            String place = place();
            if (!place.isEmpty()) {
                return place;
            }
        }
        return "";
    }

    private String place() {
        LuaCApi.describeFrame(state, SOURCE_AND_LINE, cellAddress);
        int line = RawMemory.getInt(cellAddress + LINE);
        String source = text(cellAddress + SHORT_SOURCE, 60);
        return line <= 0 || source.equals(LuaSandbox.NAME) ? "" : source + ":" + line;
    }
}
