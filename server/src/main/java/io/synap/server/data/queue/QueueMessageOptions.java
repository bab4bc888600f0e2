package io.synap.server.data.queue;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationWriter;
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

    private final long[] numbers = new long[QueueMessageField.ALL.size()];
    private final @Nullable NativeRange[] texts = new @Nullable NativeRange[QueueMessageField.ALL.size()];

    /** The encoded headers: alternating names and values, each preceded by its 16-bit length. */
    private final NativeBuffer headers = new NativeBuffer(256);

    private int headersLength;

    /** The {@code HAS_*} bits of {@link QueueOperationCodec} for the fields that are set. */
    private int flags;

    public QueueMessageOptions clear() {
        flags = 0;
        headersLength = 0;
        return this;
    }

    public QueueMessageOptions set(QueueMessageField field, long value) {
        field.check(value);
        numbers[field.index()] = value;
        boolean isDefault = field == QueueMessageField.DELAY && value == 0;
        flags = isDefault ? flags & ~field.flag : flags | field.flag;
        return this;
    }

    public QueueMessageOptions set(QueueMessageField field, NativeRange text) {
        field.check(text.length());
        texts[field.index()] = text;
        flags |= field.flag;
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
        writer.putByte(flags | QueueOperationCodec.DROPS_BY_ID);
        for (QueueMessageField field : QueueMessageField.ALL) {
            if ((flags & field.flag) != 0) {
                write(field, writer);
            }
        }
        if ((flags & QueueOperationCodec.HAS_HEADERS) != 0) {
            writer.putBytes(headers.address(), headersLength);
        }
    }

    private void write(QueueMessageField field, OperationWriter writer) {
        long number = numbers[field.index()];
        switch (field.encoding) {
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
