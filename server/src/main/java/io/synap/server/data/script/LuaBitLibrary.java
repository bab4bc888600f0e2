package io.synap.server.data.script;

import java.util.HexFormat;
import java.util.Map;
import java.util.function.IntBinaryOperator;

/** The table {@code bit}: operations on 32-bit integers, as in Lua BitOp. Stateless. */
final class LuaBitLibrary {
    private LuaBitLibrary() {}

    static void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("bit.tobit", frame -> frame.push(bits(frame, 1)));
        builtins.put("bit.bnot", frame -> frame.push(~bits(frame, 1)));
        builtins.put("bit.bswap", frame -> frame.push(Integer.reverseBytes(bits(frame, 1))));
        builtins.put("bit.band", frame -> fold(frame, (left, right) -> left & right));
        builtins.put("bit.bor", frame -> fold(frame, (left, right) -> left | right));
        builtins.put("bit.bxor", frame -> fold(frame, (left, right) -> left ^ right));
        builtins.put("bit.lshift", frame -> frame.push(bits(frame, 1) << bits(frame, 2)));
        builtins.put("bit.rshift", frame -> frame.push(bits(frame, 1) >>> bits(frame, 2)));
        builtins.put("bit.arshift", frame -> frame.push(bits(frame, 1) >> bits(frame, 2)));
        builtins.put("bit.rol", frame -> frame.push(Integer.rotateLeft(bits(frame, 1), bits(frame, 2))));
        builtins.put("bit.ror", frame -> frame.push(Integer.rotateRight(bits(frame, 1), bits(frame, 2))));
        builtins.put("bit.tohex", LuaBitLibrary::hex);
    }

    /** Converts an argument to 32 bits. Adding 2^52 + 2^51 leaves the rounded integer in the low bits of the double. */
    private static int bits(LuaStackFrame frame, int index) {
        return (int) Double.doubleToRawLongBits(frame.number(index) + 0x1.8p52);
    }

    private static int fold(LuaStackFrame frame, IntBinaryOperator operator) {
        int result = bits(frame, 1);
        for (int i = frame.top(); i > 1; i--) {
            result = operator.applyAsInt(result, bits(frame, i));
        }
        return frame.push(result);
    }

    /** Implements {@code bit.tohex(x, digits)}. The default is 8 digits, and a negative count selects upper case. */
    private static int hex(LuaStackFrame frame) {
        int value = bits(frame, 1);
        long digits = frame.type(2) == LuaCApi.NONE ? 8 : bits(frame, 2);
        HexFormat format = digits < 0 ? HexFormat.of().withUpperCase() : HexFormat.of();
        return frame.push(format.toHexDigits(value, (int) Math.min(8, Math.abs(digits))));
    }
}
