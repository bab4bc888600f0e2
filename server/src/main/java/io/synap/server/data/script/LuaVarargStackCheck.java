package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;

/**
 * Prevents a heap overflow in Lua 5.1.5. A call of a vararg function checks the size of the stack before it pushes the omitted
 * parameters. It checks again only if the function needs the table {@code arg} of Lua 5.0, so this class sets that flag. Stateless.
 */
final class LuaVarargStackCheck {
    /** Up to this many omitted parameters fit into the spare slots at the end of every Lua stack. */
    private static final int HARMLESS_PARAMETERS = 3;

    /** The offset of the prototype in LClosure. */
    private static final int PROTOTYPE_OFFSET = 32;

    // The offsets of {@code p}, {@code sizep}, {@code numparams} and {@code is_vararg} in Lua's C struct Proto, a
    // compiled function.
    private static final int NESTED_PROTOTYPES_OFFSET = 32;
    private static final int NESTED_COUNT_OFFSET = 88;
    private static final int PARAMETER_COUNT_OFFSET = 113;
    private static final int VARARG_FLAGS_OFFSET = 114;

    /** Lua's flag {@code VARARG_NEEDSARG}. */
    private static final int NEEDS_ARG = 4;

    private LuaVarargStackCheck() {}

    /** Sets the flag where needed in the compiled chunk that is the first argument, including its nested functions. */
    static int patchChunk(LuaStackFrame frame) {
        patchPrototype(RawMemory.getLong(LuaCApi.toPointer(frame.state, 1) + PROTOTYPE_OFFSET));
        return 0;
    }

    /**
     * Patches a prototype recursively. The depth is bounded, because Lua's parser allows only 200 levels of nesting.
     */
    private static void patchPrototype(long prototype) {
        int flags = RawMemory.getUnsignedByte(prototype + VARARG_FLAGS_OFFSET);
        if (flags != 0 && RawMemory.getUnsignedByte(prototype + PARAMETER_COUNT_OFFSET) > HARMLESS_PARAMETERS) {
            RawMemory.putByte(prototype + VARARG_FLAGS_OFFSET, (byte) (flags | NEEDS_ARG));
        }
        long nested = RawMemory.getLong(prototype + NESTED_PROTOTYPES_OFFSET);
        int count = RawMemory.getInt(prototype + NESTED_COUNT_OFFSET);
        for (long i = 0; i < count; i++) {
            patchPrototype(RawMemory.getLong(nested + i * Long.BYTES));
        }
    }
}
