package io.synap.protocol.rdb;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads an RDB file from its start to its end. Confined to its owner. Every method throws {@link RdbException} for wrong
 * input, and {@link java.io.UncheckedIOException} if the stream fails.
 */
public final class RdbFileReader {

    /** The current file section. */
    public enum Part {
        /** A key. The caller must call {@link #readValue} next. */
        KEY,
        /** A library of functions. */
        LIBRARY,
        /** The end of the file. Its checksum is valid, or it has none. */
        END
    }

    private static final Pattern HEADER = Pattern.compile("REDIS(\\d{4})|VALKEY(\\d{3})");
    private static final int HEADER_BYTES = 9;
    private static final int FIRST_VERSION_WITH_CHECKSUM = 5;

    private static final int OPCODE_SLOT_INFO = 244;
    private static final int OPCODE_MODULE_AUX = 247;
    private static final int OPCODE_IDLE = 248;
    private static final int OPCODE_FREQ = 249;
    static final int OPCODE_AUX = 250;
    private static final int OPCODE_RESIZEDB = 251;
    static final int OPCODE_EXPIRETIME_MS = 252;
    private static final int OPCODE_EXPIRETIME = 253;
    static final int OPCODE_SELECTDB = 254;
    static final int OPCODE_EOF = 255;

    /** The EOF mark that a primary appends, which redis-cli cannot remove from its standard output. */
    private static final int END_MARK_BYTES = 40;

    /** The name of the auxiliary field that has the {@code memory_bytes} of the next key. Redis ignores it. */
    static final String MEMORY_BYTES_FIELD = "synap-memory-bytes";

    /** The name of the auxiliary field that is 1 in the base of an append-only directory. */
    private static final String APPEND_ONLY_BASE_FIELD = "aof-base";

    private static final String APPEND_ONLY_ADVICE = "import the whole append-only directory of Redis 7 or later, or"
            + " write an RDB file with SAVE or 'redis-cli --rdb FILE'";

    private final RdbInput in;
    private final int version;
    private long database;
    private long deadline;
    private long memoryBytes;
    private int type;
    private byte[] name = {};
    private boolean isPreamble;
    private boolean isAppendOnlyBase;

    /**
     * @param size the size of the file, or {@link Long#MAX_VALUE} if it is not known
     * @param stringBytesMax a value with a larger string is {@link RdbValueElement.Unsupported}
     */
    public RdbFileReader(InputStream stream, long size, int stringBytesMax) {
        in = new RdbInput(stream, size, stringBytesMax);
        StringBuilder start = new StringBuilder();
        while (start.length() < HEADER_BYTES && in.hasMore()) {
            start.append((char) in.readUnsignedByte());
        }
        Matcher header = HEADER.matcher(start);
        if (!header.matches()) {
            throw new RdbException(describeWrongFormat(start.toString()));
        }
        version = Integer.parseInt(header.group(header.group(1) == null ? 2 : 1));
        if (!RdbDumpPayload.isSupportedVersion(version)) {
            throw new RdbException("version " + version + " of the RDB format is not supported");
        }
    }

    private static String describeWrongFormat(String start) {
        if (start.startsWith("*") || start.startsWith("file ") || start.startsWith("#TS:")) {
            return "it is an append-only file, not an RDB file; " + APPEND_ONLY_ADVICE;
        }
        return start.isEmpty() ? "it is empty" : "it is not an RDB file, which starts with REDIS or VALKEY";
    }

    /** Lets other data follow the file, as the commands of an append-only file do. They start at the last position. */
    public RdbFileReader asPreamble() {
        isPreamble = true;
        return this;
    }

    /** Advances to the next key or function library, or to the end of the file. Skips metadata. */
    public Part next() {
        deadline = 0;
        memoryBytes = 0;
        while (true) {
            type = in.readUnsignedByte();
            switch (type) {
                case OPCODE_SLOT_INFO -> skipNumbers(3);
                case OPCODE_MODULE_AUX -> RdbValueReader.skipModule(in);
                case OPCODE_IDLE -> skipNumbers(1);
                case OPCODE_FREQ -> in.skip(1);
                case OPCODE_AUX -> readAuxiliaryField();
                case OPCODE_RESIZEDB -> skipNumbers(2);
                // An expiry time is at least 1, because 0 means that the key has none.
                case OPCODE_EXPIRETIME_MS -> deadline = Math.max(1, in.readLittleEndian(8));
                case OPCODE_EXPIRETIME -> deadline = Math.max(1, in.readLittleEndian(4) * 1000);
                case OPCODE_SELECTDB -> database = in.readNumber();
                case OPCODE_EOF -> {
                    verifyEndOfFile();
                    return Part.END;
                }
                default -> {
                    name = in.readString();
                    return type == RdbTypes.LIBRARY ? Part.LIBRARY : Part.KEY;
                }
            }
        }
    }

    private void readAuxiliaryField() {
        String field = new String(in.readString(), StandardCharsets.ISO_8859_1);
        byte[] value = in.readStringOrSkip();
        if (field.equals(APPEND_ONLY_BASE_FIELD)) {
            isAppendOnlyBase = Arrays.equals(value, RdbInput.toDecimalBytes(1));
        } else if (field.equals(MEMORY_BYTES_FIELD)) {
            try {
                memoryBytes = Long.parseLong(value == null ? "" : new String(value, StandardCharsets.ISO_8859_1));
            } catch (NumberFormatException e) {
                throw RdbException.damaged(MEMORY_BYTES_FIELD + " is not a number");
            }
        }
    }

    private void skipNumbers(int count) {
        for (int i = 0; i < count; i++) {
            var _ = in.readNumber();
        }
    }

    private void verifyEndOfFile() {
        long calculated = in.checksum();
        long stored = version < FIRST_VERSION_WITH_CHECKSUM ? 0 : in.readLittleEndian(8);
        if (stored != 0 && stored != calculated) {
            throw RdbException.damaged("the checksum is wrong");
        }
        if (isPreamble) {
            return;
        }
        StringBuilder rest = new StringBuilder();
        while (rest.length() <= END_MARK_BYTES && in.hasMore()) {
            rest.append((char) in.readUnsignedByte());
        }
        if (!rest.toString().matches("|[0-9a-f]{" + END_MARK_BYTES + "}")) {
            throw new RdbException("more data follows the RDB file, as in an append-only file; " + APPEND_ONLY_ADVICE);
        }
    }

    /**
     * Whether the file is the base of an append-only directory, whose other files have the later writes. Valid after
     * the first {@link #next}.
     */
    public boolean isAppendOnlyBase() {
        return isAppendOnlyBase;
    }

    /** The name of the key, or the code of the library. */
    public byte[] name() {
        return name;
    }

    public long database() {
        return database;
    }

    /** Returns the key's expiry time in epoch milliseconds, or 0 if it has none. */
    public long deadline() {
        return deadline;
    }

    /** Returns the {@code memory_bytes} of a room that Synap has exported, or 0 if the key has none. */
    public long memoryBytes() {
        return memoryBytes;
    }

    public void readValue(Consumer<RdbValueElement> items) {
        if (type == RdbTypes.VALKEY_HASH && version != RdbDumpPayload.VALKEY_VERSION) {
            throw new RdbException("a hash has the format of a release candidate of Redis 7.4");
        }
        new RdbValueReader(in, items).read(type);
    }

    /** The number of bytes that have been read. */
    public long position() {
        return in.position();
    }

    /** The checksum of the bytes that have been read. */
    public long checksum() {
        return in.checksum();
    }
}
