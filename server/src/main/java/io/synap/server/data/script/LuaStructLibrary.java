package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.util.Map;

/**
 * Implements the Lua library {@code struct} of Redis, which packs values into binary strings and unpacks them. An
 * instance serves one call.
 *
 * <p>A format is a sequence of options. {@code <} and {@code >} set the byte order, and {@code !n} the alignment.
 * {@code b}, {@code h}, {@code l} and {@code in} are signed integers, and unsigned in upper case; {@code T} is a
 * size_t. {@code f} and {@code d} are float and double, {@code x} is a padding byte, {@code s} is a zero-terminated
 * string, and {@code cn} is a string of n bytes. {@code c0} packs the whole string, and takes its length from the
 * previous value when unpacking.
 */
final class LuaStructLibrary {
    private static final int INTEGER_BYTES_MAX = 32;

    private final LuaStackFrame frame;

    /** The native address of the next character of the format string. */
    private long formatCursor;

    private boolean bigEndian;
    private int alignment = 1;

    /** The current format character, set by {@link #nextOption}. */
    private int option;

    /** The current option's size in bytes; 0 for a string whose length is not yet known. */
    private int size;

    private LuaStructLibrary(LuaStackFrame frame) {
        this.frame = frame;
        this.formatCursor = frame.bytes(1);
    }

    static void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("struct.pack", frame -> new LuaStructLibrary(frame).pack());
        builtins.put("struct.unpack", frame -> new LuaStructLibrary(frame).unpack());
        builtins.put("struct.size", frame -> new LuaStructLibrary(frame).size());
    }

    /** Reads the next option that has data; false at the end. */
    private boolean nextOption() {
        while (true) {
            frame.checkNotStopped();
            option = RawMemory.getByte(formatCursor++);
            switch (option) {
                case 0 -> {
                    return false;
                }
                case ' ' -> {}
                case '<', '>' -> bigEndian = option == '>';
                case '!' -> {
                    alignment = parseCount(Long.BYTES);
                    if (Integer.bitCount(alignment) != 1) {
                        throw new LuaError("alignment " + alignment + " is not a power of 2");
                    }
                }
                default -> {
                    size = sizeOfOption();
                    return true;
                }
            }
        }
    }

    private int sizeOfOption() {
        return switch (option) {
            case 'b', 'B', 'x' -> 1;
            case 'h', 'H' -> 2;
            case 'f' -> 4;
            case 'l', 'L', 'T', 'd' -> 8;
            case 's' -> 0;
            case 'c' -> parseCount(1);
            case 'i', 'I' -> {
                int bytes = parseCount(4);
                if (bytes > INTEGER_BYTES_MAX) {
                    throw new LuaError("integral size " + bytes + " is larger than limit of " + INTEGER_BYTES_MAX);
                }
                yield bytes;
            }
            default -> throw frame.badArgument(1, "invalid format option '" + (char) (option & 0xff) + "'");
        };
    }

    private int parseCount(int defaultValue) {
        long start = formatCursor;
        long count = 0;
        for (; RawMemory.getByte(formatCursor) >= '0' && RawMemory.getByte(formatCursor) <= '9'; formatCursor++) {
            count = count * 10 + RawMemory.getByte(formatCursor) - '0';
            if (count > Integer.MAX_VALUE) {
                throw new LuaError("integral size overflow");
            }
        }
        return formatCursor == start ? defaultValue : (int) count;
    }

    /** Returns the number of bytes that align the current option at this position. */
    private int padding(long position) {
        int unit = Math.min(size, alignment);
        return size == 0 || option == 'c' ? 0 : (int) ((unit - (position & (unit - 1))) & (unit - 1));
    }

    private int pack() {
        ScriptOutputBuffer out = frame.out.clear();
        int argument = 2;
        while (nextOption()) {
            out.put(0, padding(out.length()), /* bigEndian= */ false);
            switch (option) {
                case 'x' -> out.put(0);
                case 'f' -> out.put(Float.floatToRawIntBits((float) frame.number(argument++)), size, bigEndian);
                case 'd' -> out.put(Double.doubleToRawLongBits(frame.number(argument++)), size, bigEndian);
                case 'c', 's' -> {
                    long text = frame.bytes(argument++);
                    if (frame.length() < size) {
                        throw frame.badArgument(argument, "string too short");
                    }
                    // For 's', also copy the zero byte that terminates every Lua string.
                    out.put(text, (size == 0 ? frame.length() : size) + (option == 's' ? 1 : 0));
                }
                default -> {
                    double number = frame.number(argument++);
                    // A number from 2^63 on is written as an unsigned 64-bit integer.
                    out.put(number < 0x1p63 ? (long) number : (long) (number - 0x1p64), size, bigEndian);
                }
            }
        }
        return frame.push(out);
    }

    private int unpack() {
        long data = frame.bytes(2);
        int length = frame.length();
        long offset = frame.integer(3, 1) - 1;
        if (offset < 0) {
            throw frame.badArgument(3, "offset must be 1 or greater");
        }
        int base = frame.top();
        for (offset = Math.min(offset, Integer.MAX_VALUE); nextOption(); offset += size) {
            offset += padding(offset);
            if (option == 'c' && size == 0) {
                if (frame.top() == base || LuaCApi.isNumber(frame.state, -1) == 0) {
                    throw new LuaError("format 'c0' needs a previous size");
                }
                size = (int) frame.number(-1);
                frame.pop(1);
            }
            if (size < 0 || offset + size > length) {
                throw frame.badArgument(2, "data string too short");
            }
            frame.reserve(2, "too many results");
            pushUnpacked(data + offset, (int) (length - offset));
        }
        // The last result is the 1-based position of the first unread byte.
        frame.push((double) offset + 1);
        return frame.top() - base;
    }

    private void pushUnpacked(long address, int remaining) {
        switch (option) {
            case 'x' -> {}
            case 'c' -> frame.push(address, size);
            case 'f' -> frame.push(Float.intBitsToFloat((int) readInteger(address, size, bigEndian)));
            case 'd' -> frame.push(Double.longBitsToDouble(readInteger(address, size, bigEndian)));
            case 's' -> {
                while (RawMemory.getByte(address + size) != 0) {
                    size++;
                }
                if (size == remaining) {
                    throw new LuaError("unfinished string in data");
                }
                // The increment skips the terminating zero byte.
                frame.push(address, size++);
            }
            default ->
                frame.push(integerToDouble(readInteger(address, size, bigEndian), size, Character.isLowerCase(option)));
        }
    }

    static long readInteger(long address, int bytes, boolean bigEndian) {
        long bits = 0;
        for (int i = 0; i < bytes; i++) {
            bits = bits << 8 | RawMemory.getUnsignedByte(address + (bigEndian ? i : bytes - 1 - i));
        }
        return bits;
    }

    static double integerToDouble(long bits, int bytes, boolean isSigned) {
        int unused = Math.max(0, Long.SIZE - 8 * bytes);
        if (isSigned) {
            // Sign extension.
            return (double) (bits << unused >> unused);
        }
        // An unsigned value from 2^63 on is halved for the conversion. Keeping its lowest bit preserves the rounding.
        return bits >= 0 ? (double) bits : 2 * (double) (bits >>> 1 | (bits & 1));
    }

    private int size() {
        long total = 0;
        while (nextOption()) {
            if (option == 's' || (option == 'c' && size == 0)) {
                throw frame.badArgument(1, "options 'c0' - 's' have undefined sizes");
            }
            total += (long) padding(total) + size;
        }
        return frame.push((double) total);
    }
}
