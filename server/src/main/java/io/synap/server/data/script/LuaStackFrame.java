package io.synap.server.data.script;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Java's view of the Lua stack, through which a builtin reads its arguments and pushes its results. The push methods
 * return the number of values pushed. Confined to the thread of its interpreter.
 */
final class LuaStackFrame {
    /** The size of {@code lua_Debug.short_src}. */
    private static final int LUA_IDSIZE = 60;

    /** Maximum depth of recursive conversions in Java. Each level can take 3 KiB of the thread's stack. */
    static final int DEPTH_MAX = 128;

    /** A function that scripts can call. It returns the number of results, which are on top of the stack. */
    interface Builtin {
        int call(LuaStackFrame frame);
    }

    /** The type names, indexed by Lua's type code plus one. */
    private static final List<String> TYPES = List.of(
            "no value", "nil", "boolean", "userdata", "number", "string", "table", "function", "userdata", "thread");

    /** The option string of {@code lua_getinfo} that requests the source name and the current line. */
    private static final long SOURCE_AND_LINE = NativeLuaLoader.constant("Sl");

    /** The number of call frames that are searched for user code. */
    private static final int LEVELS_MAX = 12;

    private static final int LARGE_BYTES = 64 * 1024;

    // Offsets in lua_Debug.
    private static final int CURRENT_LINE_OFFSET = 40;
    private static final int SHORT_SOURCE_OFFSET = 56;

    /** The {@code lua_State} of the running coroutine. */
    long state;

    /** The name of the running builtin, for error messages. */
    String name = "";

    /** A reusable buffer in which a builtin assembles its result. */
    final ScriptOutputBuffer out = new ScriptOutputBuffer();

    private final ScriptExecutionControl control;
    private final ScriptOutputBuffer textBuffer = new ScriptOutputBuffer();
    /** Native memory for the out parameters of the C API: a string length or a {@code lua_Debug}. */
    private final NativeBuffer scratch = new NativeBuffer(256);

    private final long scratchAddress = scratch.address();
    private int entryCount;

    LuaStackFrame(ScriptExecutionControl control) {
        this.control = control;
    }

    /** Throws if the script was stopped. Builtins call this in loops that can run long. */
    void checkNotStopped() {
        if (control.stopReason() != null) {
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
        if (LuaCApi.checkStack(state, slots) == 0) {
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

    /** Reads an optional integer argument; the default applies if it is absent or nil. */
    long integer(int index, long defaultValue) {
        return type(index) <= LuaCApi.NIL ? defaultValue : (long) number(index);
    }

    /**
     * Returns the address of a zero-terminated string; {@link #length} returns its length. A number is converted in
     * place.
     */
    long bytes(int index) {
        long address = LuaCApi.toText(state, index, scratchAddress);
        if (address == 0) {
            throw badArgument(index, "string expected, got " + typeName(index));
        }
        return address;
    }

    /** The length of the last result of {@link #bytes}. */
    int length() {
        return (int) RawMemory.getLong(scratchAddress);
    }

    /** Reads a name or a message as Latin-1, up to the first zero byte and at most {@link #LARGE_BYTES}. */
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
        LuaCApi.rawGet(state, table);
        return type(-1);
    }

    /** Pushes a table and the key of its only field. The value and {@link #setField} must follow. */
    void beginTable(LuaStringConstant key) {
        LuaCApi.pushTable(state, 0, 1);
        push(key);
    }

    /** Takes a key and a value from the stack, and stores them in the table below. */
    void setField() {
        LuaCApi.rawSet(state, -3);
    }

    /** Like {@link #setField}, but throws a {@link LuaError} if the key is nil or NaN. */
    void setCheckedField() {
        int key = type(-2);
        if (key == LuaCApi.NIL || (key == LuaCApi.NUMBER && Double.isNaN(number(-2)))) {
            throw new LuaError("table index is " + (key == LuaCApi.NIL ? "nil" : "NaN"));
        }
        setField();
    }

    /** Pushes the next key and value of a table, in place of the last key or nil; false at the end. */
    boolean next(int table) {
        checkNotStopped();
        return LuaCApi.next(state, table) != 0;
    }

    /**
     * Returns the greatest key of a table if all keys are positive integers, otherwise -1. Also sets
     * {@link #entryCount()}.
     */
    long maxArrayIndex(int table) {
        long maxIndex = 0;
        entryCount = 0;
        for (pushNil(); next(table); pop(1)) {
            double key = type(-2) == LuaCApi.NUMBER ? number(-2) : 0;
            maxIndex = maxIndex >= 0 && key >= 1 && key == (int) key ? Math.max(maxIndex, (long) key) : -1;
            entryCount++;
        }
        return maxIndex;
    }

    /** Returns the number of keys that the last {@link #maxArrayIndex} call counted. */
    int entryCount() {
        return entryCount;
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
        // Start checking the memory limit before a large allocation.
        if (length > LARGE_BYTES) {
            control.installCheckingAllocator();
        }
        LuaCApi.pushText(state, address, length);
        return 1;
    }

    int push(ScriptOutputBuffer bytes) {
        return push(bytes.address(), bytes.length());
    }

    int push(String text) {
        return push(textBuffer.clear().put(text));
    }

    void push(LuaStringConstant constant) {
        LuaCApi.pushText(state, constant.address, constant.length);
    }

    /**
     * Returns the source location that called the running builtin, such as {@code user_script:3}; empty if it is not in
     * user code.
     */
    String callerLocation() {
        if (LuaCApi.getStack(state, 1, scratchAddress) == 0) {
            return "";
        }
        return location();
    }

    /** Like {@link #callerLocation}, but for the innermost frame of user code. */
    String innermostLocation() {
        for (int level = 0; level < LEVELS_MAX && LuaCApi.getStack(state, level, scratchAddress) != 0; level++) {
            String location = location();
            if (!location.isEmpty()) {
                return location;
            }
        }
        return "";
    }

    /** Formats the call frame in {@link #scratch} as {@code source:line}; empty if it is not user code. */
    private String location() {
        LuaCApi.getInfo(state, SOURCE_AND_LINE, scratchAddress);
        int line = RawMemory.getInt(scratchAddress + CURRENT_LINE_OFFSET);
        String source = text(scratchAddress + SHORT_SOURCE_OFFSET, LUA_IDSIZE);
        return line <= 0 || source.equals(LuaSandbox.SOURCE_NAME) ? "" : source + ":" + line;
    }
}
