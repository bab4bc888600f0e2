package io.synap.bench.load;

import static io.synap.bench.load.BenchRespClient.ascii;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes SET, GET, XADD and HTTP PUT and GET requests for numbered keys such as {@code key:000000000042}, which have
 * 16 bytes as in redis-benchmark. Values are 64 letters derived from the key. Confined to one thread.
 */
public final class LoadRequestEncoder {
    public static final int KEY_BYTES = 16;
    public static final int VALUE_BYTES = 64;
    /** The maximum size of a request. */
    public static final int REQUEST_BYTES_MAX = 192;

    private static final int DIGITS = 12;
    private static final byte[] SET_HEAD = ascii("*3\r\n$3\r\nSET\r\n$16\r\nkey:");
    private static final byte[] SET_MIDDLE = ascii("\r\n$64\r\n");
    private static final byte[] GET_HEAD = ascii("*2\r\n$3\r\nGET\r\n$16\r\nkey:");
    private static final byte[] APPEND_HEAD = ascii("*5\r\n$4\r\nXADD\r\n$16\r\nlog:");
    private static final byte[] APPEND_MIDDLE = ascii("\r\n$1\r\n*\r\n$4\r\ndata\r\n$64\r\n");
    private static final byte[] HTTP_GET_HEAD = ascii("GET /api/v1/kv/key:");
    private static final byte[] HTTP_GET_END = ascii(" HTTP/1.1\r\nHost: localhost\r\n\r\n");
    private static final byte[] HTTP_PUT_HEAD = ascii("PUT /api/v1/kv/key:");
    private static final byte[] HTTP_PUT_MIDDLE = ascii(" HTTP/1.1\r\nHost: localhost\r\nContent-Length: 64\r\n\r\n");

    private final byte[] digits = new byte[DIGITS];
    private final ByteBuffer name = ByteBuffer.wrap(ascii(keyName(0)));
    private final byte[] value = new byte[VALUE_BYTES];

    public void set(ByteBuffer out, long key) {
        out.put(SET_HEAD);
        putDigits(out, key);
        out.put(SET_MIDDLE);
        fillValue(key);
        out.put(value).put((byte) '\r').put((byte) '\n');
    }

    public void get(ByteBuffer out, long key) {
        out.put(GET_HEAD);
        putDigits(out, key);
        out.put((byte) '\r').put((byte) '\n');
    }

    /** XADD to the stream {@link #streamName}. */
    void append(ByteBuffer out, long stream) {
        out.put(APPEND_HEAD);
        putDigits(out, stream);
        fillValue(stream);
        out.put(APPEND_MIDDLE).put(value).put((byte) '\r').put((byte) '\n');
    }

    void http(ByteBuffer out, long key, boolean put) {
        out.put(put ? HTTP_PUT_HEAD : HTTP_GET_HEAD);
        putDigits(out, key);
        if (put) {
            fillValue(key);
            out.put(HTTP_PUT_MIDDLE).put(value);
        } else {
            out.put(HTTP_GET_END);
        }
    }

    public static String streamName(long stream) {
        return keyName(stream).replace("key:", "log:");
    }

    /** The name of a key, in an array that the next call overwrites. */
    public byte[] keyBytes(long key) {
        putDigits(name.position(KEY_BYTES - DIGITS), key);
        return name.array();
    }

    /** The value of a key, in an array that the next call overwrites. */
    public byte[] valueBytes(long key) {
        fillValue(key);
        return value;
    }

    public static String keyName(long key) {
        String number = Long.toString(key);
        return "key:" + "0".repeat(DIGITS - number.length()) + number;
    }

    public String valueOf(long key) {
        fillValue(key);
        return new String(value, StandardCharsets.US_ASCII);
    }

    private void putDigits(ByteBuffer out, long key) {
        long rest = key;
        for (int i = DIGITS - 1; i >= 0; i--) {
            digits[i] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        out.put(digits);
    }

    /**
     * Derives a deterministic value from the key: each hash step yields eight letters from a to p, one per four bits.
     */
    private void fillValue(long key) {
        long mixed = key;
        for (int i = 0; i < VALUE_BYTES; i++) {
            if ((i & 7) == 0) {
                mixed = (mixed + 0x9e3779b97f4a7c15L) * 0xbf58476d1ce4e5b9L;
                mixed ^= mixed >>> 29;
            }
            int nibble = (int) (mixed >>> ((i & 7) * 4)) & 15;
            value[i] = (byte) ('a' + nibble);
        }
    }

    /** An HTTP request with a body in ASCII. */
    public static byte[] httpRequest(String method, String path, String type, String body) {
        String head = method + " " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: " + type;
        return ascii(head + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    }
}
