package io.synap.protocol.rdb;

import java.io.InputStream;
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
        /** {@link #readValue} must follow. */
        KEY,
        /** A library of functions. */
        LIBRARY,
        /** The checksum is right, or the file has none. */
        END
    }

    private static final Pattern HEADER = Pattern.compile("REDIS(\\d{4})|VALKEY(\\d{3})");
    private static final int HEADER_BYTES = 9;
    private static final int FIRST_VERSION_WITH_CHECKSUM = 5;

    private static final int SLOT_SIZES = 244;
    private static final int MODULE_DATA = 247;
    private static final int IDLE_TIME = 248;
    private static final int FREQUENCY = 249;
    private static final int PROPERTY = 250;
    private static final int DATABASE_SIZES = 251;
    static final int DEADLINE_MILLIS = 252;
    private static final int DEADLINE_SECONDS = 253;
    static final int DATABASE = 254;
    static final int END_OF_FILE = 255;

    /** The EOF mark that a primary appends, which redis-cli cannot remove from its standard output. */
    private static final int END_MARK_BYTES = 40;

    private final RdbInput in;
    private final int version;
    private long database;
    private long deadline;
    private int type;
    private byte[] name = {};

    /**
     * @param size the size of the file, or {@link Long#MAX_VALUE} if it is not known
     * @param stringBytesMax a value with a larger string is {@link RdbValueElement.Unsupported}
     */
    public RdbFileReader(InputStream stream, long size, int stringBytesMax) {
        in = new RdbInput(stream, size, stringBytesMax);
        StringBuilder start = new StringBuilder();
        while (start.length() < HEADER_BYTES && in.hasMore()) {
            start.append((char) in.unsignedByte());
        }
        Matcher header = HEADER.matcher(start);
        if (!header.matches()) {
            throw new RdbException(otherFormat(start.toString()));
        }
        version = Integer.parseInt(header.group(header.group(1) == null ? 2 : 1));
        if (!RdbDumpPayload.isKnown(version)) {
            throw new RdbException("version " + version + " of the RDB format is not supported");
        }
    }

    private static String otherFormat(String start) {
        if (start.startsWith("*") || start.startsWith("file ") || start.startsWith("#TS:")) {
            return "it is an append-only file, not an RDB file; SAVE or 'redis-cli --rdb FILE' writes one";
        }
        return start.isEmpty() ? "it is empty" : "it is not an RDB file, which starts with REDIS or VALKEY";
    }

    public Part next() {
        deadline = 0;
        while (true) {
            type = in.unsignedByte();
            switch (type) {
                case SLOT_SIZES -> skipNumbers(3);
                case MODULE_DATA -> RdbValueReader.skipModule(in);
                case IDLE_TIME -> skipNumbers(1);
                case FREQUENCY -> in.skip(1);
                case PROPERTY -> {
                    var _ = in.string();
                    var _ = in.stringUnlessLarge();
                }
                case DATABASE_SIZES -> skipNumbers(2);
                case DEADLINE_MILLIS -> deadline = Math.max(1, in.littleEndian(8));
                case DEADLINE_SECONDS -> deadline = Math.max(1, in.littleEndian(4) * 1000);
                case DATABASE -> database = in.number();
                case END_OF_FILE -> {
                    end();
                    return Part.END;
                }
                default -> {
                    name = in.string();
                    return type == RdbTypes.LIBRARY ? Part.LIBRARY : Part.KEY;
                }
            }
        }
    }

    private void skipNumbers(int count) {
        for (int i = 0; i < count; i++) {
            var _ = in.number();
        }
    }

    private void end() {
        long calculated = in.checksum();
        long stored = version < FIRST_VERSION_WITH_CHECKSUM ? 0 : in.littleEndian(8);
        if (stored != 0 && stored != calculated) {
            throw RdbException.damaged("the checksum is wrong");
        }
        StringBuilder rest = new StringBuilder();
        while (rest.length() <= END_MARK_BYTES && in.hasMore()) {
            rest.append((char) in.unsignedByte());
        }
        if (!rest.toString().matches("|[0-9a-f]{" + END_MARK_BYTES + "}")) {
            throw new RdbException("more data follows the RDB file, as in an append-only file; SAVE or"
                    + " 'redis-cli --rdb FILE' writes a complete RDB file");
        }
    }

    /** The name of the key, or the code of the library. */
    public byte[] name() {
        return name;
    }

    public long database() {
        return database;
    }

    /** Milliseconds since 1970; 0 for none. */
    public long deadline() {
        return deadline;
    }

    public void readValue(Consumer<RdbValueElement> items) {
        if (type == RdbTypes.HASH_OF_VALKEY && version != RdbDumpPayload.VERSION_OF_VALKEY) {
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
