package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.lang.invoke.MethodHandle;

/**
 * Bindings to the C API of Lua 5.1. Each method calls the C function named in its method handle, and pointers such as
 * {@code lua_State*} are passed as {@code long}. A {@code leaf} binding is a faster downcall for functions that never
 * call back into Java. Stateless; the first use loads the library.
 *
 * <p>Lua raises errors with longjmp, which must never cross a Java frame. This class therefore binds only functions
 * that are protected or run no metamethod. Callers never pass nil or NaN as a key, and {@link LuaInterpreter} never
 * refuses an allocation during an unprotected call.
 */
final class LuaCApi {
    /** The type codes of {@code lua.h}, starting with {@code LUA_TNONE}. POINTER is light userdata. */
    static final int NONE = -1;

    static final int NIL = 0;
    static final int BOOLEAN = 1;
    static final int POINTER = 2;
    static final int NUMBER = 3;
    static final int STRING = 4;
    static final int TABLE = 5;

    /** The status {@code LUA_YIELD}. */
    static final int YIELDED = 1;

    /** The pseudo-index {@code LUA_REGISTRYINDEX}. */
    static final int REGISTRY = -10_000;

    /** The pseudo-index {@code lua_upvalueindex(1)}. */
    static final int FIRST_UPVALUE = -10_003;

    // Offsets in lua_State: the depth of calls from C, and that depth when the coroutine was resumed.
    private static final int C_CALLS_OFFSET = 96;
    private static final int BASE_C_CALLS_OFFSET = 98;

    /**
     * The signatures of this and the following handles are JVM method descriptors: J is a pointer or size_t, I an int,
     * D a double and V void.
     */
    private static final MethodHandle NEW_STATE = NativeLuaLoader.function("luaL_newstate", "()J");

    private static final MethodHandle CLOSE = NativeLuaLoader.function("lua_close", "(J)V");
    private static final MethodHandle PROTECTED_CALL_C = NativeLuaLoader.function("lua_cpcall", "(JJJ)I");
    private static final MethodHandle LOAD = NativeLuaLoader.function("luaL_loadbuffer", "(JJJJ)I");
    private static final MethodHandle PROTECTED_CALL = NativeLuaLoader.function("lua_pcall", "(JIII)I");
    private static final MethodHandle NEW_THREAD = NativeLuaLoader.function("lua_newthread", "(J)J");
    private static final MethodHandle RESUME = NativeLuaLoader.function("lua_resume", "(JI)I");
    private static final MethodHandle YIELD = NativeLuaLoader.leaf("lua_yield", "(JI)I");
    private static final MethodHandle MOVE = NativeLuaLoader.leaf("lua_xmove", "(JJI)V");
    private static final MethodHandle GC = NativeLuaLoader.function("lua_gc", "(JII)I");
    private static final MethodHandle ALLOCATOR = NativeLuaLoader.leaf("lua_getallocf", "(JJ)J");
    private static final MethodHandle SET_ALLOCATOR = NativeLuaLoader.leaf("lua_setallocf", "(JJJ)V");
    private static final MethodHandle SET_HOOK = NativeLuaLoader.leaf("lua_sethook", "(JJII)I");
    private static final MethodHandle GET_STACK = NativeLuaLoader.leaf("lua_getstack", "(JIJ)I");
    private static final MethodHandle GET_INFO = NativeLuaLoader.function("lua_getinfo", "(JJJ)I");
    private static final MethodHandle CHECK_STACK = NativeLuaLoader.function("lua_checkstack", "(JI)I");
    private static final MethodHandle TOP = NativeLuaLoader.leaf("lua_gettop", "(J)I");
    private static final MethodHandle SET_TOP = NativeLuaLoader.leaf("lua_settop", "(JI)V");
    private static final MethodHandle REPLACE = NativeLuaLoader.leaf("lua_replace", "(JI)V");
    private static final MethodHandle TYPE = NativeLuaLoader.leaf("lua_type", "(JI)I");
    private static final MethodHandle IS_NUMBER = NativeLuaLoader.leaf("lua_isnumber", "(JI)I");
    private static final MethodHandle TO_NUMBER = NativeLuaLoader.leaf("lua_tonumber", "(JI)D");
    private static final MethodHandle TO_BOOLEAN = NativeLuaLoader.leaf("lua_toboolean", "(JI)I");
    private static final MethodHandle TO_TEXT = NativeLuaLoader.function("lua_tolstring", "(JIJ)J");
    private static final MethodHandle TO_THREAD = NativeLuaLoader.leaf("lua_tothread", "(JI)J");
    private static final MethodHandle TO_POINTER = NativeLuaLoader.leaf("lua_topointer", "(JI)J");
    private static final MethodHandle PUSH_NIL = NativeLuaLoader.leaf("lua_pushnil", "(J)V");
    private static final MethodHandle PUSH_BOOLEAN = NativeLuaLoader.leaf("lua_pushboolean", "(JI)V");
    private static final MethodHandle PUSH_NUMBER = NativeLuaLoader.leaf("lua_pushnumber", "(JD)V");
    private static final MethodHandle PUSH_VALUE = NativeLuaLoader.leaf("lua_pushvalue", "(JI)V");
    private static final MethodHandle PUSH_POINTER = NativeLuaLoader.leaf("lua_pushlightuserdata", "(JJ)V");
    private static final MethodHandle PUSH_TEXT = NativeLuaLoader.function("lua_pushlstring", "(JJJ)V");
    private static final MethodHandle PUSH_FUNCTION = NativeLuaLoader.function("lua_pushcclosure", "(JJI)V");
    private static final MethodHandle PUSH_TABLE = NativeLuaLoader.function("lua_createtable", "(JII)V");
    private static final MethodHandle PUSH_METATABLE = NativeLuaLoader.leaf("lua_getmetatable", "(JI)I");
    private static final MethodHandle RAW_GET = NativeLuaLoader.leaf("lua_rawget", "(JI)V");
    private static final MethodHandle RAW_GET_AT = NativeLuaLoader.leaf("lua_rawgeti", "(JII)V");
    private static final MethodHandle RAW_SET = NativeLuaLoader.function("lua_rawset", "(JI)V");
    private static final MethodHandle RAW_SET_AT = NativeLuaLoader.function("lua_rawseti", "(JII)V");
    private static final MethodHandle NEXT = NativeLuaLoader.leaf("lua_next", "(JI)I");
    private static final MethodHandle ALLOCATE = NativeLuaLoader.pointer("(JJJJJ)J");

    private LuaCApi() {}

    static long newState() {
        try {
            return (long) NEW_STATE.invokeExact();
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void close(long state) {
        try {
            CLOSE.invokeExact(state);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /** Calls a C function, such as a library's {@code luaopen_*}, in protected mode. Returns 0 on success. */
    static int protectedCallC(long state, long function, long userData) {
        try {
            return (int) PROTECTED_CALL_C.invokeExact(state, function, userData);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int load(long state, long code, long length, long name) {
        try {
            return (int) LOAD.invokeExact(state, code, length, name);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int protectedCall(long state, int arguments, int results, int handler) {
        try {
            return (int) PROTECTED_CALL.invokeExact(state, arguments, results, handler);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static long newThread(long state) {
        try {
            return (long) NEW_THREAD.invokeExact(state);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int resume(long thread, int arguments) {
        try {
            return (int) RESUME.invokeExact(thread, arguments);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void moveBetweenThreads(long from, long to, int values) {
        try {
            MOVE.invokeExact(from, to, values);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /** False within a metamethod, an iterator or a function that C has called. Lua 5.1 has no {@code lua_isyieldable}. */
    static boolean isYieldable(long thread) {
        return RawMemory.getUnsignedShort(thread + C_CALLS_OFFSET)
                <= RawMemory.getUnsignedShort(thread + BASE_C_CALLS_OFFSET);
    }

    /**
     * Makes a yieldable coroutine yield when the current hook or C function returns. A C function must return this
     * method's negative result.
     */
    static int yieldValues(long thread, int count) {
        try {
            return (int) YIELD.invokeExact(thread, count);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int controlGc(long state, int option, int argument) {
        try {
            return (int) GC.invokeExact(state, option, argument);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static long allocator(long state, long userDataOutAddress) {
        try {
            return (long) ALLOCATOR.invokeExact(state, userDataOutAddress);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void setAllocator(long state, long function, long userData) {
        try {
            SET_ALLOCATOR.invokeExact(state, function, userData);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int setHook(long state, long function, int mask, int count) {
        try {
            return (int) SET_HOOK.invokeExact(state, function, mask, count);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int getStack(long state, int level, long debug) {
        try {
            return (int) GET_STACK.invokeExact(state, level, debug);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int getInfo(long state, long what, long debug) {
        try {
            return (int) GET_INFO.invokeExact(state, what, debug);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int checkStack(long state, int slots) {
        try {
            return (int) CHECK_STACK.invokeExact(state, slots);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int top(long state) {
        try {
            return (int) TOP.invokeExact(state);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void setTop(long state, int index) {
        try {
            SET_TOP.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void replace(long state, int index) {
        try {
            REPLACE.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int type(long state, int index) {
        try {
            return (int) TYPE.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int isNumber(long state, int index) {
        try {
            return (int) IS_NUMBER.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static double toNumber(long state, int index) {
        try {
            return (double) TO_NUMBER.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int toBoolean(long state, int index) {
        try {
            return (int) TO_BOOLEAN.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static long toText(long state, int index, long lengthOutAddress) {
        try {
            return (long) TO_TEXT.invokeExact(state, index, lengthOutAddress);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static long toThread(long state, int index) {
        try {
            return (long) TO_THREAD.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static long toPointer(long state, int index) {
        try {
            return (long) TO_POINTER.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushNil(long state) {
        try {
            PUSH_NIL.invokeExact(state);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushBoolean(long state, int value) {
        try {
            PUSH_BOOLEAN.invokeExact(state, value);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushNumber(long state, double value) {
        try {
            PUSH_NUMBER.invokeExact(state, value);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushValue(long state, int index) {
        try {
            PUSH_VALUE.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushPointer(long state, long pointer) {
        try {
            PUSH_POINTER.invokeExact(state, pointer);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushText(long state, long address, long length) {
        try {
            PUSH_TEXT.invokeExact(state, address, length);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushFunction(long state, long function, int upvalues) {
        try {
            PUSH_FUNCTION.invokeExact(state, function, upvalues);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void pushTable(long state, int elements, int fields) {
        try {
            PUSH_TABLE.invokeExact(state, elements, fields);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int pushMetatable(long state, int index) {
        try {
            return (int) PUSH_METATABLE.invokeExact(state, index);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void rawGet(long state, int tableIndex) {
        try {
            RAW_GET.invokeExact(state, tableIndex);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void rawGetAt(long state, int tableIndex, int position) {
        try {
            RAW_GET_AT.invokeExact(state, tableIndex, position);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void rawSet(long state, int tableIndex) {
        try {
            RAW_SET.invokeExact(state, tableIndex);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static void rawSetAt(long state, int tableIndex, int position) {
        try {
            RAW_SET_AT.invokeExact(state, tableIndex, position);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static int next(long state, int tableIndex) {
        try {
            return (int) NEXT.invokeExact(state, tableIndex);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /** Calls the {@code lua_Alloc} function at the address {@code function}. */
    static long allocate(long function, long userData, long block, long oldSize, long size) {
        try {
            return (long) ALLOCATE.invokeExact(function, userData, block, oldSize, size);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }
}
