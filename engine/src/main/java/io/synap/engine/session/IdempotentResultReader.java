package io.synap.engine.session;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.Varint;
import io.synap.engine.stream.IdOnlyStreamEvent;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/** Replays cached results for retried operations, see {@link IdempotentResult}. Confined to its shard's lock. */
final class IdempotentResultReader {
    private final IdOnlyStreamEvent event = new IdOnlyStreamEvent();
    private long position;

    /** Sets the outcome from a result, and passes the returned data to the sink. */
    void replay(long result, OperationOutcome outcome, OperationResultSink sink) {
        int dataKind = IdempotentResult.dataKind(result);
        if (dataKind == IdempotentResult.DISCARDED) {
            outcome.markRejected(ErrorCode.RESULT_FORGOTTEN, IdempotentResult.version(result));
            return;
        }
        outcome.markDeduplicated(IdempotentResult.outcomeNumber(result), IdempotentResult.version(result));
        if (IdempotentResult.length(result) == IdempotentResult.HEAD_BYTES) {
            return;
        }
        int items = RawMemory.getInt(result + IdempotentResult.HEAD_BYTES);
        position = result + IdempotentResult.HEAD_BYTES + 4;
        readItems(items, outcome);
        switch (dataKind) {
            case IdempotentResult.ENTRY, IdempotentResult.REPLY -> sink.value(position);
            case IdempotentResult.EVENT_IDS -> replayEventIds(outcome, sink);
            default -> {}
        }
    }

    /** Decodes the run-length encoded items that {@link IdempotentResultWriter} describes. */
    private void readItems(int items, OperationOutcome outcome) {
        long last = -1;
        int left = items;
        while (left > 0) {
            int runLength = (int) readVarint();
            int code = RawMemory.getUnsignedByte(position++);
            @Nullable ErrorCode error = IdempotentResultWriter.error(code);
            int step = IdempotentResultWriter.isAscending(code) ? 1 : 0;
            long number = last + Varint.signed(readVarint());
            for (int i = 0; i < runLength; i++) {
                outcome.addItem(error, number);
                last = number;
                number += step;
            }
            left -= runLength;
        }
    }

    /** Decodes the delta-encoded ids of appended events, and passes an event without fields to the sink for each. */
    private void replayEventIds(OperationOutcome outcome, OperationResultSink sink) {
        long millis = 0;
        long number = 0;
        for (int i = 0; i < outcome.count(); i++) {
            millis += Varint.signed(readVarint());
            number += Varint.signed(readVarint());
            sink.value(event.of(outcome.itemNumber(i), millis, number));
        }
    }

    private long readVarint() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            int nextByte = RawMemory.getUnsignedByte(position++);
            value |= (nextByte & 0x7fL) << shift;
            if (nextByte < 0x80) {
                return value;
            }
        }
    }
}
