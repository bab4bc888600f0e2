package io.synap.logs.store;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Encodes unsigned LEB128 varints and length-prefixed UTF-8 strings. Stateless. */
public final class Varints {
    private Varints() {}

    public static void put(ByteArrayOutputStream out, long number) {
        long rest = number;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            out.write((int) (rest | 0x80));
        }
        out.write((int) rest);
    }

    public static void put(ByteArrayOutputStream out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        put(out, bytes.length);
        out.writeBytes(bytes);
    }

    public static long number(ByteBuffer in) {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = in.get();
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }

    public static byte[] bytes(ByteBuffer in) {
        byte[] bytes = new byte[Objects.checkIndex((int) number(in), in.remaining() + 1)];
        in.get(bytes);
        return bytes;
    }

    public static String text(ByteBuffer in) {
        return new String(bytes(in), StandardCharsets.UTF_8);
    }
}
