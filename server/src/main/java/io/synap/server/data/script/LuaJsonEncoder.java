package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.HexFormat;

/** One call of {@code cjson.encode}. Strings are bytes, so they need not be UTF-8. */
final class LuaJsonEncoder {
    static final String ESCAPED = "\"\\/\b\f\n\r\t";
    static final String ESCAPES = "\"\\/bfnrt";

    private final LuaStackFrame frame;
    private final LuaJsonLibrary options;
    private final ScriptOutputBuffer out;

    LuaJsonEncoder(LuaStackFrame frame, LuaJsonLibrary options) {
        this.frame = frame;
        this.options = options;
        this.out = frame.out.clear();
    }

    int encode() {
        value(1, 0);
        return frame.push(out);
    }

    private void value(int index, int depth) {
        switch (frame.type(index)) {
            case LuaCApi.STRING -> string(index);
            case LuaCApi.NUMBER -> number(index);
            case LuaCApi.BOOLEAN -> out.put(frame.isTrue(index) ? "true" : "false");
            case LuaCApi.NIL, LuaCApi.POINTER -> out.put("null");
            case LuaCApi.TABLE -> table(index, depth + 1);
            default -> throw refused(index, "type not supported");
        }
    }

    private LuaError refused(int index, String reason) {
        return new LuaError("Cannot serialise " + frame.typeName(index) + ": " + reason);
    }

    private void string(int index) {
        long at = frame.bytes(index);
        out.put('"');
        for (long end = at + frame.length(); at < end; at++) {
            int octet = RawMemory.getUnsignedByte(at);
            if (octet >= ' ' && octet != '"' && octet != '\\' && octet != '/' && octet != 0x7f) {
                out.put(octet);
            } else if (ESCAPED.indexOf(octet) >= 0) {
                out.put('\\').put(ESCAPES.charAt(ESCAPED.indexOf(octet)));
            } else {
                out.put("\\u00").put(HexFormat.of().toHexDigits((byte) octet));
            }
        }
        out.put('"');
    }

    /** As C's {@code %.14g}. */
    private void number(int index) {
        double number = frame.number(index);
        int digits = options.get(LuaJsonLibrary.Option.ENCODE_NUMBER_PRECISION);
        if (!Double.isFinite(number)) {
            int invalid = options.get(LuaJsonLibrary.Option.ENCODE_INVALID_NUMBERS);
            if (invalid == 0) {
                throw refused(index, "must not be NaN or Inf");
            }
            out.put(
                    invalid == LuaJsonLibrary.AS_NULL
                            ? "null"
                            : Double.isNaN(number) ? "nan" : number > 0 ? "inf" : "-inf");
        } else if (number == Math.rint(number) && Math.abs(number) < Math.pow(10, digits)) {
            (number == 0 && 1 / number < 0 ? out.put('-') : out).decimal((long) number);
        } else {
            BigDecimal rounded = new BigDecimal(number)
                    .round(new MathContext(digits, RoundingMode.HALF_EVEN))
                    .stripTrailingZeros();
            int exponent = rounded.precision() - rounded.scale() - 1;
            if (exponent >= -4 && exponent < digits) {
                out.put(rounded.toPlainString());
            } else {
                out.put(rounded.scaleByPowerOfTen(-exponent).toPlainString()).put(exponent < 0 ? "e-" : "e+");
                (Math.abs(exponent) < 10 ? out.put('0') : out).decimal(Math.abs(exponent));
            }
        }
    }

    private void table(int table, int depth) {
        if (depth > Math.min(LuaStackFrame.DEPTH_MAX, options.get(LuaJsonLibrary.Option.ENCODE_MAX_DEPTH))) {
            throw new LuaError("Cannot serialise, excessive nesting (" + depth + ")");
        }
        frame.reserve(4, "table");
        long last = frame.lastPosition(table);
        long ratio = options.get(LuaJsonLibrary.Option.SPARSE_RATIO);
        boolean isSparse =
                ratio > 0 && last > frame.entries() * ratio && last > options.get(LuaJsonLibrary.Option.SPARSE_SAFE);
        if (isSparse && options.get(LuaJsonLibrary.Option.ENCODE_SPARSE_ARRAY) == 0) {
            throw refused(table, "excessively sparse array");
        }
        if (last <= 0 || isSparse) {
            object(table, depth);
            return;
        }
        for (int i = 1; i <= last; i++) {
            out.put(i == 1 ? '[' : ',');
            LuaCApi.getAt(frame.state, table, i);
            value(table + 1, depth);
            frame.pop(1);
        }
        out.put(']');
    }

    private void object(int table, int depth) {
        int start = out.put('{').length();
        for (frame.pushNil(); frame.next(table); frame.pop(1)) {
            if (out.length() > start) {
                out.put(',');
            }
            if (frame.type(-2) == LuaCApi.STRING) {
                string(-2);
            } else if (frame.type(-2) == LuaCApi.NUMBER) {
                out.put('"');
                number(-2);
                out.put('"');
            } else {
                throw refused(-2, "table key must be a number or string");
            }
            out.put(':');
            value(table + 2, depth);
        }
        out.put('}');
    }
}
