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
 * Writes the result of a request, or the members of an event, in protobuf's wire format. Confined to its owner, which
 * can reuse it after {@link #clear}.
 *
 * <p>A list element is encoded as {@code [element tag][value length][type tag][content length][content]}. An object
 * member is a map entry, which has {@code [entry length][name field][VALUE tag]} after the element tag.
 *
 * <p>The lengths of an object or list are known only at its end, so one byte is reserved for each varint. If a length
 * exceeds 127, the content is shifted to make space.
 */
public final class ProtoResultEncoder implements BufferedResultEncoder {
    private static final int NAME_BYTES_SLOT = 1;
    private static final int CONTENT_START_SLOT = 2;
    private static final int RETAINED_BYTES_MAX = 256 * 1024;
    private static final int CACHED_NAMES_MAX = 1024;
    private static final int VARINT_BYTES_MAX = 5;

    /** The slots in {@link #containerStack} for each open object or list. */
    private static final int SLOTS_PER_LEVEL = 3;

    private static final int NO_NAME = -1;
    private static final byte[] EMPTY = new byte[0];

    private byte[] bytes;
    private int size;

    /**
     * The stack of open objects and lists, with three slots each: the position of its first tag, the length of its
     * encoded name (or NO_NAME), and the position of its content.
     */
    private int[] containerStack = new int[8 * SLOTS_PER_LEVEL];

    private int depth;

    /** The encoded name of the next value, as field 1 of its entry; null if it has none. */
    private byte @Nullable [] name;

    /** The protobuf tag of top-level values: a response payload or an event member. */
    private final int rootTag;

    private final Map<String, byte[]> encodedNameCache = new HashMap<>();

    /**
     * Whether the buffer holds the payload of a successful response, so that the response header for {@link #id} is
     * prepended when it is copied out.
     */
    private boolean needsResponseHeader;

    private long id;

    /** The position of the large value that {@link #reserveGap} has left out; -1 if there is none. */
    private int gapOffset = -1;

    private int gapBytes;

    private boolean isBinary = true;

    private ProtoResultEncoder(int initialBytes, int rootTag) {
        bytes = new byte[Math.max(64, initialBytes)];
        this.rootTag = rootTag;
    }

    @Override
    public ProtoResultEncoder copy() {
        ProtoResultEncoder copy = new ProtoResultEncoder(size + 256, rootTag);
        System.arraycopy(bytes, 0, copy.bytes, 0, size);
        copy.size = size;
        copy.containerStack = containerStack.clone();
        copy.depth = depth;
        copy.name = name;
        copy.needsResponseHeader = needsResponseHeader;
        copy.id = id;
        copy.isBinary = isBinary;
        copy.gapOffset = gapOffset;
        copy.gapBytes = gapBytes;
        return copy;
    }

    /** Creates an encoder for responses. */
    public static ProtoResultEncoder forResponses(int initialBytes) {
        return new ProtoResultEncoder(initialBytes, ProtobufTags.ANSWER_PAYLOAD);
    }

    /** Creates an encoder for a result that is later copied to an encoder with this value of {@link #isBinary()}. */
    public static ProtoResultEncoder forTranscoding(boolean isBinary) {
        ProtoResultEncoder encoder = forResponses(0);
        encoder.isBinary = isBinary;
        return encoder;
    }

    /** Creates an encoder for the members of an event. */
    public static ProtoResultEncoder forEvent(int initialBytes) {
        return new ProtoResultEncoder(initialBytes, ProtobufTags.EVENT_MEMBER);
    }

    /** Starts a successful response. The next value written is the request's result. */
    public ProtoResultEncoder beginResponse(long requestId) {
        needsResponseHeader = true;
        id = requestId;
        return this;
    }

    /** Writes an error reply. Removes what was written before. */
    public void replaceWithError(long requestId, ErrorCode code, String detail) {
        clear();
        ByteBuf response = Unpooled.buffer(128);
        ProtoFrameCodec.writeError(response, requestId, code.name(), detail);
        appendRaw(response);
    }

    /**
     * Appends the number of replicas that acknowledged the writes of a successful request. An error carries that number
     * in its text instead.
     */
    public void addReplicaAcks(int count) {
        if (needsResponseHeader) {
            ensureCapacity(1 + VARINT_BYTES_MAX);
            put(ProtobufTags.ANSWER_REPLICAS);
            writeVarint(count);
        }
    }

    /** Appends bytes that are already encoded. */
    void appendRaw(ByteBuf content) {
        int length = content.readableBytes();
        ensureCapacity(length);
        content.readBytes(bytes, size, length);
        size += length;
    }

    /** Appends bytes from native memory unchanged. */
    void appendRaw(long address, int length) {
        ensureCapacity(length);
        RawMemory.copy(address, bytes, size, length);
        size += length;
    }

    @Override
    public void copyTo(ByteBuf target) {
        if (needsResponseHeader) {
            ProtoFrameCodec.writeResponseHeader(target, id, size);
        }
        target.writeBytes(bytes, 0, size);
    }

    /** Returns the number of bytes that {@link #copyTo} writes, including any response header. */
    @Override
    public int copiedBytes() {
        return needsResponseHeader ? ProtoFrameCodec.responseBytes(id, size) : size;
    }

    @Override
    public void clear() {
        size = 0;
        needsResponseHeader = false;
        depth = 0;
        name = null;
        gapOffset = -1;
        gapBytes = 0;
        if (bytes.length > RETAINED_BYTES_MAX) {
            bytes = new byte[RETAINED_BYTES_MAX];
        }
    }

    /** The array with the content in its first {@link #size} bytes. Valid until the next write. */
    public byte[] array() {
        return bytes;
    }

    @Override
    public boolean isBinary() {
        return isBinary;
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
        openContainer(ProtobufTags.OBJECT);
        return this;
    }

    @Override
    public ProtoResultEncoder endObject() {
        closeContainer();
        return this;
    }

    @Override
    public ProtoResultEncoder beginArray() {
        openContainer(ProtobufTags.LIST);
        return this;
    }

    @Override
    public ProtoResultEncoder endArray() {
        closeContainer();
        return this;
    }

    @Override
    public ProtoResultEncoder name(String text) {
        byte[] encoded = encodedNameCache.get(text);
        if (encoded == null) {
            encoded = encodedName(text.getBytes(StandardCharsets.UTF_8));
            if (encodedNameCache.size() < CACHED_NAMES_MAX) {
                encodedNameCache.put(text, encoded);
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
        return writeLengthDelimited(ProtobufTags.TEXT, text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public ProtoResultEncoder text(long address, int length) {
        return writeLengthDelimited(ProtobufTags.TEXT, address, length);
    }

    /** Writes a bytes value. Protobuf needs no Base64 encoding, unlike the JSON encoder of the same interface. */
    @Override
    public ProtoResultEncoder base64(byte[] content) {
        return writeLengthDelimited(ProtobufTags.OCTETS, content);
    }

    @Override
    public ProtoResultEncoder bytes(long address, int length) {
        return writeLengthDelimited(ProtobufTags.OCTETS, address, length);
    }

    /**
     * Turns the open list into a bytes value if it is still empty, and appends the bytes. A list with elements gets
     * them as numbers.
     */
    @Override
    public void octets(long address, int length) {
        int start = containerStack[(depth - 1) * SLOTS_PER_LEVEL + CONTENT_START_SLOT];
        // The byte before the content is reserved for the length, and the one before that is the type.
        int typeOffset = start - 2;
        if (size == start) {
            bytes[typeOffset] = (byte) ProtobufTags.OCTETS;
        }
        if (bytes[typeOffset] == ProtobufTags.OCTETS) {
            appendRaw(address, length);
            return;
        }
        for (int i = 0; i < length; i++) {
            number(RawMemory.getUnsignedByte(address + i));
        }
    }

    @Override
    public ProtoResultEncoder number(long number) {
        long zigzag = (number << 1) ^ (number >> 63);
        writeValueHeader(1 + varintBytes(zigzag));
        put(ProtobufTags.INTEGER);
        writeVarint(zigzag);
        return this;
    }

    @Override
    public ProtoResultEncoder flag(boolean value) {
        writeValueHeader(2);
        put(ProtobufTags.FLAG);
        put(value ? 1 : 0);
        return this;
    }

    @Override
    public ProtoResultEncoder nullValue() {
        writeValueHeader(0);
        return this;
    }

    @Override
    public ProtoResultEncoder verbatim(long address, int length) {
        return writeLengthDelimited(ProtobufTags.JSON, address, length);
    }

    @Override
    public ProtoResultEncoder verbatim(byte[] json) {
        return writeLengthDelimited(ProtobufTags.JSON, json);
    }

    @Override
    public ProtoResultEncoder fraction(double value) {
        if (!Double.isFinite(value)) {
            return nullValue();
        }
        writeValueHeader(1 + Long.BYTES);
        put(ProtobufTags.FRACTION);
        long bits = Double.doubleToRawLongBits(value);
        for (int i = 0; i < Long.BYTES; i++) {
            put((int) (bits >>> (8 * i)));
        }
        return this;
    }

    /**
     * Leaves out a large value, whose bytes are sent separately, between {@link #copyBeforeGap} and {@link #copyAfterGap}.
     * All lengths include it. There can be only one.
     */
    ProtoResultEncoder reserveGap(boolean isText, int length) {
        if (gapOffset >= 0) {
            throw new IllegalStateException("two large values in one reply");
        }
        writeContentHeader(isText ? ProtobufTags.TEXT : ProtobufTags.OCTETS, length);
        gapOffset = size;
        gapBytes = length;
        return this;
    }

    /** Appends the content before the large value. */
    void copyBeforeGap(ByteBuf target) {
        ProtoFrameCodec.writeResponseHeader(target, id, Math.addExact(size, gapBytes));
        target.writeBytes(bytes, 0, gapOffset);
    }

    /** Appends the content after the large value. */
    void copyAfterGap(ByteBuf target) {
        target.writeBytes(bytes, gapOffset, size - gapOffset);
    }

    private ProtoResultEncoder writeLengthDelimited(int typeTag, byte[] content) {
        writeContentHeader(typeTag, content.length);
        ensureCapacity(content.length);
        System.arraycopy(content, 0, bytes, size, content.length);
        size += content.length;
        return this;
    }

    private ProtoResultEncoder writeLengthDelimited(int typeTag, long address, int length) {
        writeContentHeader(typeTag, length);
        appendRaw(address, length);
        return this;
    }

    /** Writes everything that precedes content of this length. */
    private void writeContentHeader(int typeTag, int length) {
        writeValueHeader(Math.addExact(1 + varintBytes(length), length));
        put(typeTag);
        writeVarint(length);
    }

    /**
     * Writes everything that precedes a value's message of this length, and ensures the capacity for a short value
     * after it.
     */
    private void writeValueHeader(int valueBytes) {
        byte[] pendingName = takeName();
        ensureCapacity(pendingName.length + 4L * VARINT_BYTES_MAX);
        put(elementTag());
        if (pendingName.length > 0) {
            writeVarint(Math.addExact(pendingName.length + 1 + varintBytes(valueBytes), valueBytes));
            System.arraycopy(pendingName, 0, bytes, size, pendingName.length);
            size += pendingName.length;
            put(ProtobufTags.VALUE);
        }
        writeVarint(valueBytes);
    }

    private int elementTag() {
        return depth == 0 ? rootTag : ProtobufTags.ELEMENT;
    }

    private byte[] takeName() {
        byte[] taken = name;
        name = null;
        return taken == null ? EMPTY : taken;
    }

    /**
     * Writes the header of an object or list. Each {@code size++} reserves one byte for a length that
     * {@link #closeContainer} fills in.
     */
    private void openContainer(int typeTag) {
        byte[] pendingName = takeName();
        ensureCapacity(pendingName.length + 8L);
        int start = size;
        put(elementTag());
        if (pendingName.length > 0) {
            size++;
            System.arraycopy(pendingName, 0, bytes, size, pendingName.length);
            size += pendingName.length;
            put(ProtobufTags.VALUE);
        }
        size++;
        put(typeTag);
        size++;
        int level = depth * SLOTS_PER_LEVEL;
        if (level == containerStack.length) {
            containerStack = Arrays.copyOf(containerStack, containerStack.length * 2);
        }
        containerStack[level] = start;
        containerStack[level + NAME_BYTES_SLOT] = pendingName.length == 0 ? NO_NAME : pendingName.length;
        containerStack[level + CONTENT_START_SLOT] = size;
        depth++;
    }

    /** Writes the reserved lengths. The content moves if they need more than one byte. */
    private void closeContainer() {
        depth--;
        int level = depth * SLOTS_PER_LEVEL;
        int start = containerStack[level];
        int nameBytes = containerStack[level + NAME_BYTES_SLOT];
        int contentStart = containerStack[level + CONTENT_START_SLOT];
        boolean containsGap = gapOffset >= contentStart;
        int contentBytes = Math.addExact(size - contentStart, containsGap ? gapBytes : 0);
        int valueBytes = Math.addExact(1 + varintBytes(contentBytes), contentBytes);
        int entryBytes = nameBytes == NO_NAME ? 0 : Math.addExact(nameBytes + 1 + varintBytes(valueBytes), valueBytes);
        // The content is preceded by its type tag and one reserved length byte.
        int typeTag = bytes[contentStart - 2];
        // One byte was reserved per length, so each longer varint shifts the following bytes by its size minus 1.
        int nameShift = nameBytes == NO_NAME ? 0 : varintBytes(entryBytes) - 1;
        int contentShift = nameShift + varintBytes(valueBytes) - 1 + varintBytes(contentBytes) - 1;
        if (contentShift > 0) {
            ensureCapacity(contentShift);
            System.arraycopy(bytes, contentStart, bytes, contentStart + contentShift, size - contentStart);
            size += contentShift;
            gapOffset += containsGap ? contentShift : 0;
        }
        int end = size;
        // Rewind to just after the element tag, and rewrite the header with the real lengths.
        size = start + 1;
        if (nameBytes != NO_NAME) {
            int nameOffset = start + 2;
            System.arraycopy(bytes, nameOffset, bytes, nameOffset + nameShift, nameBytes);
            writeVarint(entryBytes);
            size += nameBytes;
            put(ProtobufTags.VALUE);
        }
        writeVarint(valueBytes);
        put(typeTag);
        writeVarint(contentBytes);
        size = end;
    }

    private void put(int octet) {
        bytes[size++] = (byte) octet;
    }

    private void writeVarint(long value) {
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    /** Returns the size of a varint: the number of significant bits divided by 7, rounded up. */
    static int varintBytes(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private void ensureCapacity(long additionalBytes) {
        long needed = size + additionalBytes;
        if (needed > bytes.length) {
            bytes = JsonResultEncoder.grow(bytes, needed);
        }
    }
}
