package io.synap.server.data.queue;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperationCodec;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The optional fields and the headers of a message to publish. Confined to its owner, which calls {@link #clear} and reuses
 * it. Texts must stay valid until the message is added; headers are copied.
 *
 * <p>Methods throw a SynapException with INVALID_ARGUMENT for a value that is out of range.
 */
public final class QueueMessageOptions {
    /** The size of the two length prefixes of a header. */
    private static final int HEADER_LENGTH_PREFIXES_BYTES = 4;

    private final long[] numbers = new long[QueueMessageField.INDEX_COUNT];
    private final @Nullable NativeRange[] texts = new @Nullable NativeRange[QueueMessageField.INDEX_COUNT];

    /** The encoded headers: alternating names and values, each preceded by its 16-bit length. */
    private final NativeBuffer headers = new NativeBuffer(256);

    private int headersLength;

    /** The flags of the fields that are set. */
    private int flags;

    // These are no QueueMessageField, so that no request can set them.
    private boolean trusted;
    private Bytes origin = Bytes.EMPTY;

    public QueueMessageOptions clear() {
        flags = 0;
        headersLength = 0;
        trusted = false;
        origin = Bytes.EMPTY;
        return this;
    }

    public QueueMessageOptions set(QueueMessageField field, long value) {
        field.check(value);
        numbers[field.index()] = value;
        boolean isDefault = (field == QueueMessageField.DELAY || field.isFlag()) && value == 0;
        flags = isDefault ? flags & ~field.flag : flags | field.flag;
        return this;
    }

    public QueueMessageOptions set(QueueMessageField field, NativeRange text) {
        field.check(text.length());
        texts[field.index()] = text;
        flags |= field.flag;
        return this;
    }

    /** Sets whether the message is marked as one that the server has published. That needs a message key. */
    public QueueMessageOptions setTrusted(boolean isTrusted) {
        trusted = isTrusted;
        return this;
    }

    /** Sets bytes that the message stores for the server, and that no reply shows. They need a message key. */
    public QueueMessageOptions setOrigin(Bytes bytes) {
        QueueArgumentValidator.check(
                bytes.length() <= QueueMessageExtension.ORIGIN_BYTES_MAX, "the origin of the message is too long");
        origin = bytes;
        return this;
    }

    public QueueMessageOptions addHeader(NativeRange name, NativeRange value) {
        long length = (long) headersLength + HEADER_LENGTH_PREFIXES_BYTES + name.length() + value.length();
        QueueArgumentValidator.check(length <= QueueLimits.HEADERS_BYTES_MAX, "the headers are too long");
        long address = headers.ensureCapacity(length, headersLength) + headersLength;
        address = putText(address, name);
        putText(address, value);
        headersLength = (int) length;
        flags |= QueueOperationCodec.HAS_HEADERS;
        return this;
    }

    /** Writes a 16-bit length and the text, and returns the address after them. */
    private static long putText(long address, NativeRange text) {
        RawMemory.putShort(address, (short) text.length());
        RawMemory.copy(text.address(), address + 2, text.length());
        return address + 2 + text.length();
    }

    void writeTo(OperationWriter writer) {
        int basicFlags = flags & QueueMessageField.BASIC_FLAGS;
        writer.putByte(basicFlags | QueueOperationCodec.DROPS_BY_ID);
        for (QueueMessageField field : QueueMessageField.ALL) {
            if ((basicFlags & field.flag) != 0) {
                write(field, writer);
            }
        }
        if ((flags & QueueOperationCodec.HAS_HEADERS) != 0) {
            writer.putBytes(headers.address(), headersLength);
        }
        if (flags != basicFlags || trusted || origin.length() > 0) {
            extension().writeTo(writer);
        }
    }

    private QueueMessageExtension extension() {
        boolean replace = has(QueueMessageField.REPLACE);
        boolean hasDelayMax = has(QueueMessageField.DELAY_MAX);
        QueueArgumentValidator.check(!replace || has(QueueMessageField.MESSAGE_KEY), "'replace' needs 'message_key'");
        QueueArgumentValidator.check(!hasDelayMax || replace, "'delay_ms_max' needs 'replace'");
        return new QueueMessageExtension(
                textOrEmpty(QueueMessageField.MESSAGE_KEY),
                textOrEmpty(QueueMessageField.FAIRNESS_KEY),
                trusted,
                origin,
                replace,
                hasDelayMax ? numbers[QueueMessageField.DELAY_MAX.index()] : 0);
    }

    private boolean has(QueueMessageField field) {
        return (flags & field.flag) != 0;
    }

    private Bytes textOrEmpty(QueueMessageField field) {
        return has(field) ? Bytes.of(Objects.requireNonNull(texts[field.index()])) : Bytes.EMPTY;
    }

    private void write(QueueMessageField field, OperationWriter writer) {
        long number = numbers[field.index()];
        switch (field.encoding) {
            case FLAG -> {}
            case BYTE -> writer.putByte((int) number);
            case INT -> writer.putInt((int) number);
            case LONG -> writer.putLong(number);
            case TEXT -> {
                NativeRange text = Objects.requireNonNull(texts[field.index()]);
                writer.putBytes(text.address(), text.length());
            }
        }
    }
}
