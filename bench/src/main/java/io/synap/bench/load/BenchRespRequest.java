package io.synap.bench.load;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Encoded RESP commands. Confined to one thread. */
public final class BenchRespRequest {
    private static final byte[] CRLF = {'\r', '\n'};
    private static final int DIGITS_MAX = 10;

    private byte[] bytes = new byte[1 << 14];
    private int length;

    /**
     * Starts a command with this many arguments, including its name; {@link #argument} must be called once for each.
     */
    public BenchRespRequest begin(int argumentCount) {
        return writeHeader('*', argumentCount);
    }

    public BenchRespRequest argument(byte[] source, int from, int count) {
        writeHeader('$', count);
        put(source, from, count);
        put(CRLF, 0, CRLF.length);
        return this;
    }

    public BenchRespRequest argument(byte[] argument) {
        return argument(argument, 0, argument.length);
    }

    public BenchRespRequest argument(String argument) {
        return argument(argument.getBytes(StandardCharsets.ISO_8859_1));
    }

    public BenchRespRequest command(String... arguments) {
        begin(arguments.length);
        for (String argument : arguments) {
            argument(argument);
        }
        return this;
    }

    public byte[] bytes() {
        return bytes;
    }

    public byte[] toArray() {
        return Arrays.copyOf(bytes, length);
    }

    public int length() {
        return length;
    }

    public void clear() {
        length = 0;
    }

    private BenchRespRequest writeHeader(char type, int number) {
        reserve(DIGITS_MAX + 3);
        bytes[length++] = (byte) type;
        int end = length + digits(number);
        int rest = number;
        for (int at = end - 1; at >= length; at--) {
            bytes[at] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        length = end;
        put(CRLF, 0, CRLF.length);
        return this;
    }

    private static int digits(int number) {
        int digits = 1;
        for (int rest = number / 10; rest > 0; rest /= 10) {
            digits++;
        }
        return digits;
    }

    private void put(byte[] source, int from, int count) {
        reserve(count);
        System.arraycopy(source, from, bytes, length, count);
        length += count;
    }

    private void reserve(int count) {
        if (bytes.length - length < count) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + count));
        }
    }
}
