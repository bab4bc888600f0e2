package io.synap.cli.redis;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A command in the replication stream or an append-only file of Redis. Its arguments are mutable. Confined to one thread.
 *
 * @param words the command name and its arguments
 * @param bytes the RESP-encoded size, by which a received command advances the replication offset
 */
record PropagatedCommand(List<byte[]> words, long bytes) {

    /** The largest supported value, plus 1 MiB for the other arguments. */
    private static final long BYTES_MAX = RedisImportSource.STRING_BYTES_MAX + (1L << 20);

    private static final int DIGITS_MAX = 10;

    /** Builds a command. A part is a byte array, a list of parts, or an object that is converted to text. */
    static PropagatedCommand of(Object... parts) {
        List<byte[]> words = new ArrayList<>();
        flatten(List.of(parts), words);
        long bytes = headBytes(words.size());
        for (byte[] word : words) {
            bytes += headBytes(word.length) + word.length + 2L;
        }
        return new PropagatedCommand(words, bytes);
    }

    private static void flatten(Object part, List<byte[]> words) {
        switch (part) {
            case List<?> parts -> parts.forEach(each -> flatten(each, words));
            case byte[] word -> words.add(word);
            default -> words.add(ascii(part));
        }
    }

    /** Reads an array of bulk strings, the only form that a primary sends. */
    static PropagatedCommand read(InputStream in) throws IOException {
        long count = readLength(in, '*');
        if (count == 0) {
            throw malformed();
        }
        long bytes = headBytes(count);
        List<byte[]> words = new ArrayList<>();
        for (long i = 0; i < count; i++) {
            long length = readLength(in, '$');
            bytes += headBytes(length) + length + 2;
            if (bytes > BYTES_MAX) {
                throw new ImportAbortedException("Redis has executed a command of more than " + BYTES_MAX + " bytes");
            }
            byte[] word = new byte[(int) length];
            if (in.readNBytes(word, 0, word.length) < length || in.read() != '\r' || in.read() != '\n') {
                throw malformed();
            }
            words.add(word);
        }
        return new PropagatedCommand(words, bytes);
    }

    private static long readLength(InputStream in, char kind) throws IOException {
        if (in.read() != kind) {
            throw malformed();
        }
        long length = 0;
        int next = in.read();
        for (int digits = 0; next >= '0' && next <= '9' && digits < DIGITS_MAX; digits++) {
            length = 10 * length + next - '0';
            next = in.read();
        }
        if (next != '\r' || in.read() != '\n') {
            throw malformed();
        }
        return length;
    }

    /** Returns the size of a RESP length header: the type byte, the digits and CRLF. */
    private static int headBytes(long number) {
        return Long.toString(number).length() + 3;
    }

    private static ImportAbortedException malformed() {
        return new ImportAbortedException("a command is not in the Redis protocol");
    }

    String name() {
        return word(0);
    }

    /** Returns the argument at this index in upper case, or an empty string if there is none. */
    String word(int index) {
        return index < words.size()
                ? new String(words.get(index), StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT)
                : "";
    }

    long number(int index) {
        return Long.parseLong(word(index));
    }

    void set(int index, Object word) {
        words.set(index, ascii(word));
    }

    static byte[] ascii(Object word) {
        return word.toString().getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the first key. For a command without keys, returns an arbitrary argument. */
    byte[] key() {
        int index = switch (name()) {
            case "XGROUP", "BITOP", "MSETEX" -> 2;
            case "EVAL" -> 3;
            default -> 1;
        };
        return words.get(Math.min(index, words.size() - 1));
    }

    /** Returns the EVAL that replaces this command. Its key is this command's, and its first argument this name. */
    PropagatedCommand asScript(String script, Object... arguments) {
        return of("EVAL", script, 1, key(), name(), List.of(arguments));
    }

    /** Returns the name and key of the source's command. Values are omitted because they can be secret. */
    String describe() {
        return word(name().equals("EVAL") ? 4 : 0) + (words.size() > 1 ? " " + new ImportedKey(0, key(), 0) : "");
    }
}
