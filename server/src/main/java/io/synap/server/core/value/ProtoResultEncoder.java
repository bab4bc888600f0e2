package io.synap.server.core.value;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.wire.ProtobufTags;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes the reply to a request, or the members of an event, in protobuf's wire format. Confined to its owner, which
 * can reuse it after {@link #clear}.
 *
 * <p>Protobuf writes the length of a message before its content. The length of an object or list is known only at its
 * end, so one byte is reserved for it. That is enough for most. Otherwise the content moves by a few bytes, once per
 * level.
 */
public final class ProtoResultEncoder implements BufferedResultEncoder {
    private static final int KEPT_BYTES_MAX = 256 * 1024;
    private static final int NAMES_MAX = 1024;
    private static final int VARINT_BYTES_MAX = 5;

    /** The slots in {@link #levels} for each open object or list. */
    private static final int LEVEL = 3;

    private static final int NO_NAME = -1;
    private static final byte[] NOTHING = new byte[0];

    private byte[] bytes;
    private int size;

    /**
     * For each open object or list: the position of its first tag, the length of its encoded name, and the position of
     * its content.
     */
    private int[] levels = new int[8 * LEVEL];

    private int depth;

    /** The encoded name of the next value, as field 1 of its entry; null if it has none. */
    private byte @Nullable [] name;

    private final int rootTag;
    private final Map<String, byte[]> names = new HashMap<>();

    /** Whether the content is the payload of a reply, to request {@link #id}. */
    private boolean isPayload;

    private long id;

    /** The position of the value that is sent separately, or -1. */
    private int gapAt = -1;

    private int gapBytes;

    private ProtoResultEncoder(int initialBytes, int rootTag) {
        bytes = new byte[Math.max(64, initialBytes)];
        this.rootTag = rootTag;
    }

    @Override
    public ProtoResultEncoder copy() {
        ProtoResultEncoder copy = new ProtoResultEncoder(size + 256, rootTag);
        System.arraycopy(bytes, 0, copy.bytes, 0, size);
        copy.size = size;
        copy.levels = levels.clone();
        copy.depth = depth;
        copy.name = name;
        copy.isPayload = isPayload;
        copy.id = id;
        copy.gapAt = gapAt;
        copy.gapBytes = gapBytes;
        return copy;
    }

    /** An output for replies. */
    public static ProtoResultEncoder ofAnswers(int initialBytes) {
        return new ProtoResultEncoder(initialBytes, ProtobufTags.ANSWER_PAYLOAD);
    }

    /** An output for the members of an event. */
    public static ProtoResultEncoder ofEvent(int initialBytes) {
        return new ProtoResultEncoder(initialBytes, ProtobufTags.EVENT_MEMBER);
    }

    /** The next value is the result of this request. */
    public ProtoResultEncoder begin(long request) {
        isPayload = true;
        id = request;
        return this;
    }

    /** Writes an error reply. Removes what was written before. */
    public void fail(long request, ErrorCode code, String detail) {
        clear();
        ByteBuf answer = Unpooled.buffer(128);
        ProtoFrameCodec.failure(answer, request, code.name(), detail);
        raw(answer);
    }

    /** Adds how many replicas have the writes of a successful request, after its result. The text of an error says it. */
    public void addReplicaAcks(int count) {
        if (isPayload) {
            ensure(1 + VARINT_BYTES_MAX);
            put(ProtobufTags.ANSWER_REPLICAS);
            varint(count);
        }
    }

    /** Appends a part of a frame. */
    void raw(ByteBuf content) {
        int length = content.readableBytes();
        ensure(length);
        content.readBytes(bytes, size, length);
        size += length;
    }

    /** Appends a part of a frame. */
    void raw(long address, int length) {
        ensure(length);
        RawMemory.copy(address, bytes, size, length);
        size += length;
    }

    @Override
    public void copyTo(ByteBuf target) {
        if (isPayload) {
            ProtoFrameCodec.answerHead(target, id, size);
        }
        target.writeBytes(bytes, 0, size);
    }

    @Override
    public int copiedBytes() {
        return isPayload ? ProtoFrameCodec.answerBytes(id, size) : size;
    }

    @Override
    public void clear() {
        size = 0;
        isPayload = false;
        depth = 0;
        name = null;
        gapAt = -1;
        gapBytes = 0;
        if (bytes.length > KEPT_BYTES_MAX) {
            bytes = new byte[KEPT_BYTES_MAX];
        }
    }

    /** The array with the content in its first {@link #size} bytes. Valid until the next write. */
    public byte[] array() {
        return bytes;
    }

    @Override
    public boolean isBinary() {
        return true;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public void truncate(int length) {
        size = Math.min(size, length);
    }

    @Override
    public ProtoResultEncoder beginObject() {
        open(ProtobufTags.OBJECT);
        return this;
    }

    @Override
    public ProtoResultEncoder endObject() {
        close();
        return this;
    }

    @Override
    public ProtoResultEncoder beginArray() {
        open(ProtobufTags.LIST);
        return this;
    }

    @Override
    public ProtoResultEncoder endArray() {
        close();
        return this;
    }

    @Override
    public ProtoResultEncoder name(String text) {
        byte[] encoded = names.get(text);
        if (encoded == null) {
            encoded = encodedName(text.getBytes(StandardCharsets.UTF_8));
            if (names.size() < NAMES_MAX) {
                names.put(text, encoded);
            }
        }
        name = encoded;
        return this;
    }

    @Override
    public ProtoResultEncoder name(long address, int length) {
        name = encodedName(RawMemory.toArray(address, length));
        return this;
    }

    private static byte[] encodedName(byte[] text) {
        byte[] encoded = new byte[1 + varintBytes(text.length) + text.length];
        encoded[0] = (byte) ProtobufTags.NAME;
        int at = 1;
        int rest = text.length;
        for (; rest > 0x7f; rest >>>= 7) {
            encoded[at++] = (byte) (rest | 0x80);
        }
        encoded[at++] = (byte) rest;
        System.arraycopy(text, 0, encoded, at, text.length);
        return encoded;
    }

    @Override
    public ProtoResultEncoder text(String text) {
        return content(ProtobufTags.TEXT, text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public ProtoResultEncoder text(long address, int length) {
        return content(ProtobufTags.TEXT, address, length);
    }

    @Override
    public ProtoResultEncoder base64(byte[] content) {
        return content(ProtobufTags.OCTETS, content);
    }

    @Override
    public ProtoResultEncoder bytes(long address, int length) {
        return content(ProtobufTags.OCTETS, address, length);
    }

    /** Writes a value of bytes instead of the open list. */
    @Override
    public void octets(long address, int length) {
        int start = levels[(depth - 1) * LEVEL + 2];
        // The byte before the content is reserved for the length, and the one before that is the type.
        int kind = start - 2;
        if (size == start) {
            bytes[kind] = (byte) ProtobufTags.OCTETS;
        }
        if (bytes[kind] == ProtobufTags.OCTETS) {
            raw(address, length);
            return;
        }
        for (int i = 0; i < length; i++) {
            number(RawMemory.getUnsignedByte(address + i));
        }
    }

    @Override
    public ProtoResultEncoder number(long number) {
        long zigzag = (number << 1) ^ (number >> 63);
        header(1 + varintBytes(zigzag));
        put(ProtobufTags.INTEGER);
        varint(zigzag);
        return this;
    }

    @Override
    public ProtoResultEncoder flag(boolean value) {
        header(2);
        put(ProtobufTags.FLAG);
        put(value ? 1 : 0);
        return this;
    }

    @Override
    public ProtoResultEncoder nullValue() {
        header(0);
        return this;
    }

    @Override
    public ProtoResultEncoder verbatim(long address, int length) {
        return content(ProtobufTags.JSON, address, length);
    }

    @Override
    public ProtoResultEncoder verbatim(byte[] json) {
        return content(ProtobufTags.JSON, json);
    }

    @Override
    public ProtoResultEncoder fraction(double value) {
        if (!Double.isFinite(value)) {
            return nullValue();
        }
        header(1 + Long.BYTES);
        put(ProtobufTags.FRACTION);
        long bits = Double.doubleToRawLongBits(value);
        for (int i = 0; i < Long.BYTES; i++) {
            put((int) (bits >>> (8 * i)));
        }
        return this;
    }

    /**
     * Leaves out a large value, whose bytes are sent separately, between {@link #copyBefore} and {@link #copyAfter}.
     * All lengths include it. There can be only one.
     */
    ProtoResultEncoder leaveOut(boolean text, int length) {
        if (gapAt >= 0) {
            throw new IllegalStateException("two large values in one reply");
        }
        head(text ? ProtobufTags.TEXT : ProtobufTags.OCTETS, length);
        gapAt = size;
        gapBytes = length;
        return this;
    }

    /** Appends the content before the large value. */
    void copyBefore(ByteBuf target) {
        ProtoFrameCodec.answerHead(target, id, Math.addExact(size, gapBytes));
        target.writeBytes(bytes, 0, gapAt);
    }

    /** Appends the content after the large value. */
    void copyAfter(ByteBuf target) {
        target.writeBytes(bytes, gapAt, size - gapAt);
    }

    private ProtoResultEncoder content(int kind, byte[] content) {
        head(kind, content.length);
        ensure(content.length);
        System.arraycopy(content, 0, bytes, size, content.length);
        size += content.length;
        return this;
    }

    private ProtoResultEncoder content(int kind, long address, int length) {
        head(kind, length);
        raw(address, length);
        return this;
    }

    /** Writes everything that precedes content of this length. */
    private void head(int kind, int length) {
        header(Math.addExact(1 + varintBytes(length), length));
        put(kind);
        varint(length);
    }

    /**
     * Writes everything that precedes a value's message of this length. There is room for a short value afterwards.
     */
    private void header(int valueBytes) {
        byte[] named = takeName();
        ensure(named.length + 4L * VARINT_BYTES_MAX);
        put(elementTag());
        if (named.length > 0) {
            varint(Math.addExact(named.length + 1 + varintBytes(valueBytes), valueBytes));
            System.arraycopy(named, 0, bytes, size, named.length);
            size += named.length;
            put(ProtobufTags.VALUE);
        }
        varint(valueBytes);
    }

    private int elementTag() {
        return depth == 0 ? rootTag : ProtobufTags.ELEMENT;
    }

    private byte[] takeName() {
        byte[] taken = name;
        name = null;
        return taken == null ? NOTHING : taken;
    }

    /** Writes what precedes content of unknown length, with one byte reserved for each length. */
    private void open(int kind) {
        byte[] named = takeName();
        ensure(named.length + 8L);
        int start = size;
        put(elementTag());
        if (named.length > 0) {
            size++;
            System.arraycopy(named, 0, bytes, size, named.length);
            size += named.length;
            put(ProtobufTags.VALUE);
        }
        size++;
        put(kind);
        size++;
        int level = depth * LEVEL;
        if (level == levels.length) {
            levels = Arrays.copyOf(levels, levels.length * 2);
        }
        levels[level] = start;
        levels[level + 1] = named.length == 0 ? NO_NAME : named.length;
        levels[level + 2] = size;
        depth++;
    }

    /** Writes the reserved lengths. The content moves if they need more than one byte. */
    private void close() {
        depth--;
        int level = depth * LEVEL;
        int start = levels[level];
        int nameBytes = levels[level + 1];
        int content = levels[level + 2];
        boolean around = gapAt >= content;
        int contentBytes = Math.addExact(size - content, around ? gapBytes : 0);
        int valueBytes = Math.addExact(1 + varintBytes(contentBytes), contentBytes);
        int entryBytes = nameBytes == NO_NAME ? 0 : Math.addExact(nameBytes + 1 + varintBytes(valueBytes), valueBytes);
        int kind = bytes[content - 2];
        int nameMoves = nameBytes == NO_NAME ? 0 : varintBytes(entryBytes) - 1;
        int moves = nameMoves + varintBytes(valueBytes) - 1 + varintBytes(contentBytes) - 1;
        if (moves > 0) {
            ensure(moves);
            System.arraycopy(bytes, content, bytes, content + moves, size - content);
            size += moves;
            gapAt += around ? moves : 0;
        }
        int end = size;
        size = start + 1;
        if (nameBytes != NO_NAME) {
            int nameAt = start + 2;
            System.arraycopy(bytes, nameAt, bytes, nameAt + nameMoves, nameBytes);
            varint(entryBytes);
            size += nameBytes;
            put(ProtobufTags.VALUE);
        }
        varint(valueBytes);
        put(kind);
        varint(contentBytes);
        size = end;
    }

    private void put(int each) {
        bytes[size++] = (byte) each;
    }

    private void varint(long value) {
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    static int varintBytes(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private void ensure(long more) {
        long needed = size + more;
        if (needed > bytes.length) {
            bytes = JsonResultEncoder.grown(bytes, needed);
        }
    }
}
