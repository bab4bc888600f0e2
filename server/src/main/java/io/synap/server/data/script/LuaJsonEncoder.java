package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.HexFormat;

/**
 * Executes one call of {@code cjson.encode}. Values are identified by their Lua stack index. Strings are bytes, so they
 * need not be UTF-8.
 */
final class LuaJsonEncoder {
    /** The characters that have a short escape. {@link #ESCAPES} holds the letter of each at the same index. */
    static final String ESCAPED = "\"\\/\b\f\n\r\t";

    static final String ESCAPES = "\"\\/bfnrt";

    private final LuaStackFrame frame;
    private final LuaJsonLibrary jsonLibrary;
    private final ScriptOutputBuffer out;

    LuaJsonEncoder(LuaStackFrame frame, LuaJsonLibrary jsonLibrary) {
        this.frame = frame;
        this.jsonLibrary = jsonLibrary;
        this.out = frame.out.clear();
    }

    int encode() {
        writeValue(1, 0);
        return frame.push(out);
    }

    private void writeValue(int index, int depth) {
        switch (frame.type(index)) {
            case LuaCApi.STRING -> writeString(index);
            case LuaCApi.NUMBER -> writeNumber(index);
            case LuaCApi.BOOLEAN -> out.put(frame.isTrue(index) ? "true" : "false");
            case LuaCApi.NIL, LuaCApi.POINTER -> out.put("null");
            case LuaCApi.TABLE -> writeTable(index, depth + 1);
            default -> throw cannotSerialize(index, "type not supported");
        }
    }

    private LuaError cannotSerialize(int index, String reason) {
        return new LuaError("Cannot serialise " + frame.typeName(index) + ": " + reason);
    }

    private void writeString(int index) {
        long position = frame.bytes(index);
        out.put('"');
        for (long end = position + frame.length(); position < end; position++) {
            int octet = RawMemory.getUnsignedByte(position);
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

    /** Writes a number like C's {@code %.14g}, with the configured precision. */
    private void writeNumber(int index) {
        double number = frame.number(index);
        int digits = jsonLibrary.get(LuaJsonLibrary.Option.ENCODE_NUMBER_PRECISION);
        if (!Double.isFinite(number)) {
            int invalid = jsonLibrary.get(LuaJsonLibrary.Option.ENCODE_INVALID_NUMBERS);
            if (invalid == 0) {
                throw cannotSerialize(index, "must not be NaN or Inf");
            }
            out.put(
                    invalid == LuaJsonLibrary.AS_NULL
                            ? "null"
                            : Double.isNaN(number) ? "nan" : number > 0 ? "inf" : "-inf");
        } else if (number == Math.rint(number) && Math.abs(number) < Math.pow(10, digits)) {
            // Negative zero keeps its sign.
            (number == 0 && 1 / number < 0 ? out.put('-') : out).putDecimal((long) number);
        } else {
            BigDecimal rounded = new BigDecimal(number)
                    .round(new MathContext(digits, RoundingMode.HALF_EVEN))
                    .stripTrailingZeros();
            int exponent = rounded.precision() - rounded.scale() - 1;
            if (exponent >= -4 && exponent < digits) {
                out.put(rounded.toPlainString());
            } else {
                out.put(rounded.scaleByPowerOfTen(-exponent).toPlainString()).put(exponent < 0 ? "e-" : "e+");
                // As in C, the exponent has at least two digits.
                (Math.abs(exponent) < 10 ? out.put('0') : out).putDecimal(Math.abs(exponent));
            }
        }
    }

    private void writeTable(int table, int depth) {
        if (depth > Math.min(LuaStackFrame.DEPTH_MAX, jsonLibrary.get(LuaJsonLibrary.Option.ENCODE_MAX_DEPTH))) {
            throw new LuaError("Cannot serialise, excessive nesting (" + depth + ")");
        }
        frame.reserve(4, "table");
        long maxIndex = frame.maxArrayIndex(table);
        long ratio = jsonLibrary.get(LuaJsonLibrary.Option.SPARSE_RATIO);
        // The rule of lua-cjson for an array with too many holes, which is encoded as an object or refused.
        boolean isSparse = ratio > 0
                && maxIndex > frame.entryCount() * ratio
                && maxIndex > jsonLibrary.get(LuaJsonLibrary.Option.SPARSE_SAFE);
        if (isSparse && jsonLibrary.get(LuaJsonLibrary.Option.ENCODE_SPARSE_ARRAY) == 0) {
            throw cannotSerialize(table, "excessively sparse array");
        }
        if (maxIndex <= 0 || isSparse) {
            writeObject(table, depth);
            return;
        }
        for (int i = 1; i <= maxIndex; i++) {
            out.put(i == 1 ? '[' : ',');
            LuaCApi.rawGetAt(frame.state, table, i);
            writeValue(table + 1, depth);
            frame.pop(1);
        }
        out.put(']');
    }

    private void writeObject(int table, int depth) {
        int start = out.put('{').length();
        // In each iteration the key is at stack index table + 1 (or -2), and the value at table + 2.
        for (frame.pushNil(); frame.next(table); frame.pop(1)) {
            if (out.length() > start) {
                out.put(',');
            }
            if (frame.type(-2) == LuaCApi.STRING) {
                writeString(-2);
            } else if (frame.type(-2) == LuaCApi.NUMBER) {
                out.put('"');
                writeNumber(-2);
                out.put('"');
            } else {
                throw cannotSerialize(-2, "table key must be a number or string");
            }
            out.put(':');
            writeValue(table + 2, depth);
        }
        out.put('}');
    }
}
