package io.synap.server.data.queue;

import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.protocol.command.Field;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperationCodec;
import java.util.List;

/**
 * The optional fields that a client can give a published message. JSON, the Redis protocol and the operation log read
 * and write them by this table. Those with a flag in {@link QueueOperationCodec} come first, in the order of their
 * flags. The others are part of the {@link QueueMessageExtension}, and their flags follow in the second byte.
 */
public enum QueueMessageField {
    PRIORITY(QueueFields.PRIORITY, "PRIORITY", QueueOperationCodec.HAS_PRIORITY, Encoding.BYTE),
    DELAY(QueueFields.DELAY_MS, "DELAY", QueueOperationCodec.HAS_DELAY, Encoding.LONG),
    TTL(QueueFields.TTL_MS, "TTL", QueueOperationCodec.HAS_TTL, Encoding.LONG),
    MAX_DELIVERIES(
            QueueSettingFields.MAX_DELIVERIES, "MAXDELIVERIES", QueueOperationCodec.HAS_MAX_DELIVERIES, Encoding.INT),
    DEDUP_ID(QueueFields.DEDUP_ID, "DEDUP", QueueOperationCodec.HAS_DEDUP_ID, Encoding.TEXT),
    ORDERING_KEY(QueueFields.ORDERING_KEY, "KEY", QueueOperationCodec.HAS_ORDERING_KEY, Encoding.TEXT),
    MESSAGE_KEY(QueueFields.MESSAGE_KEY, "MESSAGEKEY", QueueMessageExtension.HAS_KEY << Byte.SIZE, Encoding.TEXT),
    FAIRNESS_KEY(
            QueueFields.FAIRNESS_KEY,
            "FAIRNESSKEY",
            QueueMessageExtension.HAS_FAIRNESS_KEY << Byte.SIZE,
            Encoding.TEXT),
    DELAY_MAX(QueueFields.DELAY_MS_MAX, "DELAYMAX", QueueMessageExtension.HAS_DELAY_MAX << Byte.SIZE, Encoding.LONG),
    REPLACE(QueueFields.REPLACE, "REPLACE", QueueMessageExtension.REPLACES << Byte.SIZE, Encoding.FLAG);

    /** A field's encoding in the operation. */
    enum Encoding {
        /** Only its flag. As a number, it is 0 or 1. */
        FLAG,
        BYTE,
        INT,
        LONG,
        TEXT
    }

    /** Receives a text field of a stored message. */
    public interface TextVisitor {
        void text(String jsonName, long address, int length);
    }

    public static final List<QueueMessageField> ALL = List.of(values());

    /** The flags of the fields that precede the extension. */
    static final int BASIC_FLAGS = 0xFF;

    /** The upper bound of {@link #index}. */
    static final int INDEX_COUNT = Short.SIZE;

    private final String jsonName;
    private final String option;
    final int flag;
    final Encoding encoding;
    private final long min;
    private final long max;

    QueueMessageField(Field field, String option, int flag, Encoding encoding) {
        this.jsonName = field.name();
        this.option = option;
        this.flag = flag;
        this.encoding = encoding;
        this.min = field.min();
        this.max = field.max();
    }

    /** Visits the text fields that are delivered with a message. A field that is not set has length 0. */
    public static void visitTexts(long message, TextVisitor visitor) {
        visitor.text(
                ORDERING_KEY.jsonName,
                QueueMessageBlock.orderingKey(message),
                QueueMessageBlock.orderingKeyLength(message));
        visitExtensionTexts(message, visitor);
    }

    /** Like {@link #visitTexts}, but only the message key and the fairness key. */
    static void visitExtensionTexts(long message, TextVisitor visitor) {
        visitor.text(
                MESSAGE_KEY.jsonName,
                QueueMessageExtensionSection.key(message),
                QueueMessageExtensionSection.keyLength(message));
        visitor.text(
                FAIRNESS_KEY.jsonName,
                QueueMessageExtensionSection.fairnessKey(message),
                QueueMessageExtensionSection.fairnessKeyLength(message));
    }

    public String jsonName() {
        return jsonName;
    }

    /** The name of the option of QPUBLISH. */
    public String option() {
        return option;
    }

    public boolean isText() {
        return encoding == Encoding.TEXT;
    }

    boolean isFlag() {
        return encoding == Encoding.FLAG;
    }

    /** Returns the bit position of the field's flag, for use as an array index. */
    int index() {
        return Integer.numberOfTrailingZeros(flag);
    }

    /** Checks a number, or the length of a text. */
    void check(long value) {
        if (value < min || value > max) {
            String range = isText() ? "must have %d to %d bytes" : "must be from %d to %d";
            throw QueueArgumentValidator.invalid("'" + jsonName + "' " + range.formatted(min, max));
        }
    }
}
