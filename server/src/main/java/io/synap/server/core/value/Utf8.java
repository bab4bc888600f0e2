package io.synap.server.core.value;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Validates UTF-8. Stateless: to check a text in slices, the caller passes the state from one slice to the next.
 *
 * <p>As strict as RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF.
 */
public final class Utf8 {
    /** The text is empty or ends with a complete character. */
    public static final int ACCEPT = 0;

    public static final int REJECT = -1;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long HIGH_BITS = 0x8080808080808080L;

    private Utf8() {}

    /**
     * Returns the text if UTF-8 can represent it. A JSON string can have an unpaired surrogate as an escape sequence.
     *
     * @throws SynapException INVALID_ARGUMENT otherwise
     */
    public static String requireEncodable(String text) {
        for (int at = 0; at < text.length(); at++) {
            // A valid pair yields a supplementary code point, and the increment skips its second half.
            if (Character.isSurrogate(text.charAt(at)) && Character.isBmpCodePoint(text.codePointAt(at++))) {
                throw unpairedSurrogate();
            }
        }
        return text;
    }

    static SynapException unpairedSurrogate() {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, "the text contains an unpaired surrogate");
    }

    public static boolean isValid(long address, int length) {
        return check(ACCEPT, address, length) == ACCEPT;
    }

    /**
     * Checks a slice. Returns the state for the next one: {@link #ACCEPT}, {@link #REJECT}, or a state within a
     * character, which holds the number of missing bytes and the valid range of the next one.
     */
    public static int check(int state, long address, int length) {
        int current = state;
        int i = 0;
        while (i < length && current != REJECT) {
            if (current == ACCEPT) {
                i = skipAscii(address, i, length);
                if (i < length) {
                    current = afterLeadByte(RawMemory.getUnsignedByte(address + i++));
                }
            } else {
                current = afterContinuationByte(current, RawMemory.getUnsignedByte(address + i++));
            }
        }
        return current;
    }

    /** Like {@link #check(int, long, int)}, for bytes on the heap. */
    public static int check(int state, byte[] bytes, int from, int to) {
        int current = state;
        int i = from;
        while (i < to && current != REJECT) {
            if (current == ACCEPT) {
                while (i + 8 <= to && ((long) LONG.get(bytes, i) & HIGH_BITS) == 0) {
                    i += 8;
                }
                while (i < to && bytes[i] >= 0) {
                    i++;
                }
                if (i < to) {
                    current = afterLeadByte(bytes[i++] & 0xff);
                }
            } else {
                current = afterContinuationByte(current, bytes[i++] & 0xff);
            }
        }
        return current;
    }

    private static int skipAscii(long address, int from, int length) {
        int i = from;
        while (i + 8 <= length && (RawMemory.getLong(address + i) & HIGH_BITS) == 0) {
            i += 8;
        }
        while (i < length && RawMemory.getByte(address + i) >= 0) {
            i++;
        }
        return i;
    }

    /**
     * Returns the state after the first byte of a multi-byte character. The narrower ranges exclude overlong forms (E0,
     * F0), surrogates (ED) and code points above U+10FFFF (F4).
     */
    private static int afterLeadByte(int octet) {
        return switch (octet) {
            case 0xe0 -> packState(2, 0xa0, 0xbf);
            case 0xed -> packState(2, 0x80, 0x9f);
            case 0xf0 -> packState(3, 0x90, 0xbf);
            case 0xf4 -> packState(3, 0x80, 0x8f);
            default -> {
                if (octet >= 0xc2 && octet <= 0xdf) {
                    yield packState(1, 0x80, 0xbf);
                }
                if (octet >= 0xe1 && octet <= 0xef) {
                    yield packState(2, 0x80, 0xbf);
                }
                yield octet >= 0xf1 && octet <= 0xf3 ? packState(3, 0x80, 0xbf) : REJECT;
            }
        };
    }

    private static int afterContinuationByte(int state, int octet) {
        int low = state >>> 8 & 0xff;
        int high = state & 0xff;
        if (octet < low || octet > high) {
            return REJECT;
        }
        int missingBytes = (state >>> 16) - 1;
        return missingBytes == 0 ? ACCEPT : packState(missingBytes, 0x80, 0xbf);
    }

    private static int packState(int missingBytes, int low, int high) {
        return missingBytes << 16 | low << 8 | high;
    }
}
