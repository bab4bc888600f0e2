package io.synap.engine.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Message;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A queue that keeps outcomes, with a test interface for message keys. Confined to one thread. */
final class KeyedQueueFixture implements AutoCloseable, QueueListener {
    static final Bytes QUEUE = QueueEngineFixture.name();

    final QueueEngineFixture store = new QueueEngineFixture();

    /** The events that the listener has received. */
    final List<String> events = new ArrayList<>();

    KeyedQueueFixture() {
        store.configure(QueueSetting.OUTCOMES_MAX, 100);
        store.engine.setQueueListener(this);
    }

    static Message extended(Message base, QueueMessageExtension extension) {
        return new Message(
                base.payload(),
                base.priority(),
                base.delayMillis(),
                base.ttlMillis(),
                base.maxDeliveries(),
                base.dedupId(),
                base.orderingKey(),
                base.headers(),
                extension);
    }

    static Message keyed(String key, MessageBuilder base) {
        return extended(
                base.build(), new QueueMessageExtension(Bytes.utf8(key), Bytes.EMPTY, false, Bytes.EMPTY, false, 0));
    }

    static Message replacing(String key, MessageBuilder base, long delayMillisMax) {
        return extended(
                base.build(),
                new QueueMessageExtension(Bytes.utf8(key), Bytes.EMPTY, false, Bytes.EMPTY, true, delayMillisMax));
    }

    /** Returns a {@link QueuePublishResult}. */
    long publish(String key, String payload) {
        return store.publish(keyed(key, new MessageBuilder(payload)));
    }

    long replace(String key, String payload) {
        return store.publish(replacing(key, new MessageBuilder(payload), 0));
    }

    Receipt receive() {
        return store.receiveOne("c").receipt();
    }

    List<String> receivePayloads() {
        return store.receive("c", 100).stream()
                .map(QueueEngineFixture.Received::payload)
                .toList();
    }

    @Nullable
    ErrorCode complete(Receipt receipt, String result) {
        return errorOf(new QueueOperation.Complete(QUEUE, receipt, Bytes.EMPTY, Bytes.utf8(result)));
    }

    @Nullable
    ErrorCode annotate(Receipt receipt, String annotation, String result) {
        return errorOf(new QueueOperation.Annotate(QUEUE, receipt, Bytes.utf8(annotation), Bytes.utf8(result)));
    }

    @Nullable
    ErrorCode cancel(long id) {
        return errorOf(new QueueOperation.Remove(QUEUE, false, List.of(id)));
    }

    @Nullable
    ErrorCode errorOf(QueueOperation operation) {
        return store.apply(operation).itemError(0);
    }

    long find(String key) {
        return find(store.queue(), key);
    }

    static long find(Queue queue, String key) {
        return QueueEngineFixture.withEncoded(
                new QueueOperation.Delete(Bytes.utf8(key)),
                named -> queue.findByKey(EncodedOperation.keyAddress(named), EncodedOperation.keyLength(named)));
    }

    String lookUp(String key) {
        return describe(find(key));
    }

    List<String> outcomes() {
        List<String> all = new ArrayList<>();
        long cursor = 0;
        do {
            cursor = store.queue().scanOutcomes(cursor, 2, block -> all.add(describe(block)));
        } while (cursor != 0);
        return all;
    }

    /** The key, the id, the state or status, and the payload or result. */
    static String describe(long block) {
        if (block == 0) {
            return "none";
        }
        QueueOutcomeStatus status = QueueMessageBlock.outcomeStatus(block);
        return "%s#%d %s %s"
                .formatted(
                        key(block),
                        QueueMessageBlock.id(block),
                        status == null ? QueueMessageBlock.state(block) : status,
                        QueueEngineFixture.payload(block))
                .strip();
    }

    static String key(long block) {
        return text(QueueMessageExtensionSection.key(block), QueueMessageExtensionSection.keyLength(block));
    }

    static String annotation(long block) {
        return text(
                QueueMessageExtensionSection.annotation(block), QueueMessageExtensionSection.annotationLength(block));
    }

    static String origin(long block) {
        return text(QueueMessageExtensionSection.origin(block), QueueMessageExtensionSection.originLength(block));
    }

    static List<String> headers(long block) {
        List<String> all = new ArrayList<>();
        QueueMessageBlock.visitHeaders(
                block,
                (name, nameLength, value, length) -> all.add(text(name, nameLength) + "=" + text(value, length)));
        return all;
    }

    private static String text(long address, int length) {
        return length == 0 ? "" : new String(RawMemory.toArray(address, length), StandardCharsets.UTF_8);
    }

    @Override
    public void ended(int shard, Queue queue, long block) {
        events.add(describe(block));
    }

    @Override
    public void leaseCancelled(int shard, Queue queue, long messageId) {
        events.add("lease cancelled " + messageId);
    }

    @Override
    public void emptied(int shard, Queue queue) {
        events.add("emptied");
    }

    @Override
    public void close() {
        store.close();
    }
}
