package io.synap.server.data.queue;

import io.synap.engine.queue.QueueMessageBlock;
import io.synap.protocol.operation.QueueCodec;
import io.synap.protocol.operation.QueueSetting;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The optional fields of a published message, in the order of their flags in {@link QueueCodec}. JSON, the Redis protocol
 * and the operation log read and write them by this table.
 */
public enum QueueMessageField {
    /** 9 is delivered first. */
    PRIORITY("priority", "PRIORITY", QueueCodec.HAS_PRIORITY, Encoding.BYTE, 0, 9),
    /** Time before the first delivery. */
    DELAY("delay_ms", "DELAY", QueueCodec.HAS_DELAY, Encoding.LONG, 0, QueueSetting.MILLIS_MAX),
    /** Time after which a message that was not delivered becomes a dead letter. */
    TTL("ttl_ms", "TTL", QueueCodec.HAS_TTL, Encoding.LONG, 1, QueueSetting.MILLIS_MAX),
    MAX_DELIVERIES("max_deliveries", "MAXDELIVERIES", QueueCodec.HAS_MAX_DELIVERIES, Encoding.INT, 1, 65_535),
    /** A second message with the same ID is not published during the queue's deduplication window. */
    DEDUP_ID("dedup_id", "DEDUP", QueueCodec.HAS_DEDUP_ID, Encoding.TEXT, 1, 256),
    /** Messages with the same key are delivered one after another, in the order of their IDs. */
    ORDERING_KEY("ordering_key", "KEY", QueueCodec.HAS_ORDERING_KEY, Encoding.TEXT, 1, 256);

    /** How {@link QueueCodec} writes a field. */
    enum Encoding {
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
    /** All fields of a message in JSON, as {@code Shape} reads them. */
    public static final String SHAPE = "payload?:any payload_base64?:string headers?:object max_retries?:integer "
            + ALL.stream()
                    .map(field -> field.jsonName + (field.isText() ? "?:string" : "?:integer"))
                    .collect(Collectors.joining(" "));
    /** Number of texts that {@link #visitTexts} visits. */
    public static final int STORED_TEXTS = 1;

    private final String jsonName;
    private final String option;
    final int flag;
    final Encoding encoding;
    private final long min;
    private final long max;

    QueueMessageField(String jsonName, String option, int flag, Encoding encoding, long min, long max) {
        this.jsonName = jsonName;
        this.option = option;
        this.flag = flag;
        this.encoding = encoding;
        this.min = min;
        this.max = max;
    }

    /** Visits the texts that are delivered with a message, which are empty if the message has none. */
    public static void visitTexts(long message, TextVisitor visitor) {
        visitor.text(
                ORDERING_KEY.jsonName,
                QueueMessageBlock.orderingKey(message),
                QueueMessageBlock.orderingKeyLength(message));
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
