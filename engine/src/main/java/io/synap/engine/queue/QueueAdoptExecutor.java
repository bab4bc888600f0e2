package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import org.jspecify.annotations.Nullable;

/**
 * Executes ADOPT and STORE_OUTCOME, which give message keys to messages that were published without one. Confined to
 * its shard's lock.
 */
final class QueueAdoptExecutor {
    private final OperationBodyReader body = new OperationBodyReader();
    private final QueueMessageExtensionFields fields = new QueueMessageExtensionFields();

    void adopt(Queue queue, long operation, OperationOutcome outcome) {
        long id = body.wrap(operation).getLong();
        long message = queue.findForChange(id);
        if (message == 0) {
            report(outcome, ErrorCode.MESSAGE_NOT_FOUND, id);
            return;
        }
        fields.copyFrom(message);
        fields.isTrusted = body.getByte() != 0;
        fields.readKeyedFields(body);
        if (QueueMessageExtensionSection.hasKey(message) || queue.findByKey(fields.key, fields.keyLength) != 0) {
            report(outcome, ErrorCode.KEY_EXISTS, id);
            return;
        }
        long adopted = QueueMessageBlockFactory.withExtension(queue.memory, message, fields);
        if (QueueMessageBlock.state(message) == QueueMessageState.DEAD) {
            queue.deadLetters.replaceBlock(message, adopted);
        } else {
            queue.backlog.replaceBlock(message, adopted);
        }
        report(outcome, null, id);
    }

    void storeOutcome(Queue queue, long operation, long now, OperationOutcome outcome) {
        QueueOutcomeStatus status =
                QueueOutcomeStatus.ofCode(body.wrap(operation).getByte());
        long givenId = body.getLong();
        // A later message of the same key could get this id too.
        long id = givenId > 0 && givenId < queue.nextId ? givenId : 0;
        int deliveries = body.getInt();
        long publishedMillis = body.getLong();
        long endedMillis = Math.clamp(body.getLong(), 0, now);
        fields.clear();
        fields.readKeyedFields(body);
        if (queue.findByKey(fields.key, fields.keyLength) != 0) {
            report(outcome, ErrorCode.KEY_EXISTS, id);
        } else if (queue.setting(QueueSetting.OUTCOMES_MAX) == 0) {
            outcome.addItem(null, id);
        } else {
            long block = QueueMessageBlockFactory.storedOutcome(queue, id, deliveries, publishedMillis, fields, body);
            QueueMessageBlock.setOutcome(block, status, endedMillis);
            QueueMessageTerminator.storeWithinLimits(queue, block);
            report(outcome, null, id);
        }
    }

    private static void report(OperationOutcome outcome, @Nullable ErrorCode error, long id) {
        outcome.addItem(error, id);
        if (error == null) {
            outcome.markApplied(0);
            outcome.setNumber(1);
        }
    }
}
