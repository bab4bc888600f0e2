package io.synap.server.data.script;

import java.util.Map;

/**
 * Implements the Lua library {@code cmsgpack} of Redis. The hexadecimal literals are the format bytes of the
 * MessagePack specification. Lua values are identified by their stack index, and input positions are native addresses.
 * An instance serves one call.
 */
final class LuaMessagePackLibrary {
    private static final int STR8 = 0xd9;
    private static final int FIXSTR = 0xa0;
    private static final int STR16 = 0xda;
    private static final int NIL = 0xc0;
    private static final int TRUE = 0xc3;
    private static final int FALSE = 0xc2;
    private static final int FLOAT32 = 0xca;
    private static final int FLOAT64 = 0xcb;
    private static final int INT8 = 0xd0;
    private static final int UINT8 = 0xcc;
    private static final int FIXARRAY = 0x90;
    private static final int ARRAY16 = 0xdc;
    private static final int FIXMAP = 0x80;
    private static final int MAP16 = 0xde;
    private static final int NEGATIVE_FIXINT = 0xe0;

    /** A deeper table is packed as nil. */
    private static final int NESTING_MAX = 16;

    private final LuaStackFrame frame;
    private final ScriptOutputBuffer out;
    private long position;
    private long end;

    private LuaMessagePackLibrary(LuaStackFrame frame) {
        this.frame = frame;
        this.out = frame.out.clear();
    }

    static void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("cmsgpack.pack", frame -> new LuaMessagePackLibrary(frame).pack());
        builtins.put("cmsgpack.unpack", frame -> new LuaMessagePackLibrary(frame).unpack(0, 0));
        builtins.put("cmsgpack.unpack_one", frame -> new LuaMessagePackLibrary(frame).unpack(1, frame.integer(2, 0)));
        builtins.put(
                "cmsgpack.unpack_limit",
                frame -> new LuaMessagePackLibrary(frame).unpack((long) frame.number(2), frame.integer(3, 0)));
    }

    private int pack() {
        int count = frame.top();
        if (count == 0) {
            throw frame.badArgument(0, "MessagePack pack needs input.");
        }
        for (int i = 1; i <= count; i++) {
            write(i, 0);
        }
        return frame.push(out);
    }

    private void write(int index, int depth) {
        int type = frame.type(index);
        if (type == LuaCApi.STRING) {
            long text = frame.bytes(index);
            int length = frame.length();
            if (length >= 32 && length <= 0xff) {
                out.put(STR8).put(length);
            } else {
                writeHeader(length, 32, FIXSTR, STR16);
            }
            out.put(text, length);
        } else if (type == LuaCApi.NUMBER) {
            writeNumber(frame.number(index));
        } else if (type == LuaCApi.TABLE && depth < NESTING_MAX) {
            writeTable(index, depth + 1);
        } else {
            out.put(type != LuaCApi.BOOLEAN ? NIL : frame.isTrue(index) ? TRUE : FALSE);
        }
    }

    /**
     * Writes the header of a string, array or map: the one-byte fix format below {@code fixLimit}, otherwise the 16-bit
     * format {@code type16} or the 32-bit format that follows it.
     */
    private void writeHeader(int count, int fixLimit, int fixType, int type16) {
        if (count < fixLimit) {
            out.put(fixType | count);
        } else {
            out.put(count <= 0xffff ? type16 : type16 + 1).put(count, count <= 0xffff ? 2 : 4, /* bigEndian= */ true);
        }
    }

    private void writeNumber(double number) {
        long integer = (long) number;
        // A number with a fraction, or outside the range of a long, is packed as a float.
        if (number != (double) integer || number >= 0x1p63) {
            if ((float) number == number) {
                out.put(FLOAT32).put(Float.floatToRawIntBits((float) number), 4, /* bigEndian= */ true);
            } else {
                out.put(FLOAT64).put(Double.doubleToRawLongBits(number), 8, /* bigEndian= */ true);
            }
        } else if (integer >= -32 && integer <= 127) {
            // A fixint is its own format byte.
            out.put((int) integer);
        } else {
            // Choose the smallest of 1, 2, 4 and 8 bytes. A negative number needs a sign bit.
            int bits = Long.SIZE
                    - (integer < 0 ? Long.numberOfLeadingZeros(~integer) - 1 : Long.numberOfLeadingZeros(integer));
            int log2Bytes = bits <= 8 ? 0 : bits <= 16 ? 1 : bits <= 32 ? 2 : 3;
            out.put((integer < 0 ? INT8 : UINT8) + log2Bytes).put(integer, 1 << log2Bytes, /* bigEndian= */ true);
        }
    }

    private void writeTable(int table, int depth) {
        frame.reserve(4, "table");
        int top = frame.top();
        // A table is an array if its keys are exactly 1 to n. maxArrayIndex also computes entryCount.
        boolean isArray = frame.maxArrayIndex(table) == frame.entryCount();
        int count = frame.entryCount();
        if (isArray) {
            writeHeader(count, 16, FIXARRAY, ARRAY16);
            for (int i = 1; i <= count; i++) {
                LuaCApi.rawGetAt(frame.state, table, i);
                write(top + 1, depth);
                frame.pop(1);
            }
        } else {
            writeHeader(count, 16, FIXMAP, MAP16);
            for (frame.pushNil(); frame.next(table); frame.pop(1)) {
                write(top + 1, depth);
                write(top + 2, depth);
            }
        }
    }

    /** Pushes the decoded values. With a limit or an offset, the first result is the next offset, or -1 at the end. */
    private int unpack(long limit, long offset) {
        long start = frame.bytes(1);
        int length = frame.length();
        if (offset < 0 || limit < 0) {
            throw new LuaError("Invalid request to unpack with offset of " + offset + " and limit of " + length + ".");
        }
        if (offset > length) {
            throw new LuaError("Start offset " + offset + " greater than input length " + length + ".");
        }
        boolean readsAll = limit == 0 && offset == 0;
        position = start + offset;
        end = start + length;
        int base = frame.top();
        int count = 0;
        for (; position < end && (readsAll || count < limit); count++) {
            read(0);
        }
        if (readsAll) {
            return count;
        }
        frame.reserve(count + 1, "too many results");
        frame.push(position == end ? -1 : (double) (position - start));
        for (int i = 1; i <= count; i++) {
            LuaCApi.pushValue(frame.state, base + i);
        }
        return count + 1;
    }

    private void read(int depth) {
        frame.checkNotStopped();
        frame.reserve(3, "too many return values at once; use unpack_one or unpack_limit instead.");
        if (depth > LuaStackFrame.DEPTH_MAX) {
            throw new LuaError("Too many nested data structures in input.");
        }
        int type = (int) readBigEndian(1);
        switch (type) {
            case NIL -> frame.pushNil();
            case FALSE, TRUE -> frame.push(type == TRUE);
            case FLOAT32 -> frame.push(Float.intBitsToFloat((int) readBigEndian(4)));
            case FLOAT64 -> frame.push(Double.longBitsToDouble(readBigEndian(8)));
            // uint 8 to 64, then int 8 to 64. The two low bits are log2 of the size in bytes.
            case 0xcc, 0xcd, 0xce, 0xcf, 0xd0, 0xd1, 0xd2, 0xd3 ->
                frame.push(LuaStructLibrary.integerToDouble(
                        readBigEndian(1 << (type & 3)), 1 << (type & 3), type >= INT8));
            // str 8, 16 and 32.
            case 0xd9, 0xda, 0xdb -> readString(readBigEndian(1 << (type - STR8)));
            // array 16 and 32, then map 16 and 32. The low bit selects a count of 2 or 4 bytes.
            case 0xdc, 0xdd, 0xde, 0xdf -> readTable(readBigEndian(2 << (type & 1)), type >= MAP16, depth);
            default -> {
                // The fix formats hold their value or length in the format byte.
                if (type < FIXMAP || type >= NEGATIVE_FIXINT) {
                    frame.push((byte) type);
                } else if (type < FIXSTR) {
                    readTable(type & 0xf, type < FIXARRAY, depth);
                } else if (type < NIL) {
                    readString(type & 0x1f);
                } else {
                    throw new LuaError("Bad data format in input.");
                }
            }
        }
    }

    private void readString(long length) {
        frame.push(consume(length), (int) length);
    }

    private void readTable(long count, boolean isMap, int depth) {
        LuaCApi.pushTable(frame.state, 0, 0);
        for (int i = 1; i <= count; i++) {
            read(depth + 1);
            if (isMap) {
                read(depth + 1);
                frame.setCheckedField();
            } else {
                LuaCApi.rawSetAt(frame.state, -2, i);
            }
        }
    }

    private long readBigEndian(int bytes) {
        return LuaStructLibrary.readInteger(consume(bytes), bytes, /* bigEndian= */ true);
    }

    /** Advances past this many input bytes, and returns the address of the first. */
    private long consume(long bytes) {
        if (bytes > end - position) {
            throw new LuaError("Missing bytes in input.");
        }
        position += bytes;
        return position - bytes;
    }
}
