package io.synap.engine.queue;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation.Header;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The visible fields of a message, a dead letter or an outcome, either in the engine or in the reference model. */
record QueueMessageDescription(
        long id,
        QueueMessageState state,
        @Nullable QueueOutcomeStatus status,
        boolean awaitsPredecessor,
        boolean isCancelledLease,
        int priority,
        int delivery,
        long published,
        long delivered,
        long ended,
        Bytes key,
        Bytes fairnessKey,
        boolean trusted,
        Bytes origin,
        Bytes annotation,
        Bytes error,
        List<Header> headers,
        String content) {

    static QueueMessageDescription of(ReferenceModelMessage item) {
        return new QueueMessageDescription(
                item.id,
                item.state,
                item.status,
                item.awaitsPredecessor,
                item.isCancelledLease,
                item.priority,
                item.delivery,
                item.published,
                item.delivered,
                item.ended,
                item.key,
                item.fairnessKey(),
                item.trusted,
                item.origin,
                item.annotation,
                item.error,
                item.message.headers(),
                item.payload());
    }

    static QueueMessageDescription of(long block) {
        List<Header> headers = new ArrayList<>();
        QueueMessageBlock.visitHeaders(
                block,
                (name, nameLength, value, valueLength) ->
                        headers.add(new Header(copy(name, nameLength), copy(value, valueLength))));
        return new QueueMessageDescription(
                QueueMessageBlock.id(block),
                QueueMessageBlock.state(block),
                QueueMessageBlock.outcomeStatus(block),
                QueueMessageBlock.awaitsPredecessor(block),
                QueueMessageBlock.isCancelledLease(block),
                QueueMessageBlock.priority(block),
                QueueMessageBlock.deliveryNumber(block),
                QueueMessageBlock.publishedMillis(block),
                QueueMessageExtensionSection.deliveredMillis(block),
                QueueMessageBlock.endedMillis(block),
                copy(QueueMessageExtensionSection.key(block), QueueMessageExtensionSection.keyLength(block)),
                copy(
                        QueueMessageExtensionSection.fairnessKey(block),
                        QueueMessageExtensionSection.fairnessKeyLength(block)),
                QueueMessageExtensionSection.isTrusted(block),
                copy(QueueMessageExtensionSection.origin(block), QueueMessageExtensionSection.originLength(block)),
                copy(
                        QueueMessageExtensionSection.annotation(block),
                        QueueMessageExtensionSection.annotationLength(block)),
                copy(QueueMessageBlock.lastError(block), QueueMessageBlock.lastErrorLength(block)),
                headers,
                QueueEngineFixture.payload(block));
    }

    private static Bytes copy(long address, int length) {
        return length == 0 ? Bytes.EMPTY : Bytes.of(RawMemory.toArray(address, length));
    }
}
