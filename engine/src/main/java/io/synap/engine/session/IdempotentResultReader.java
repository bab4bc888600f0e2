package io.synap.engine.session;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.Varint;
import io.synap.engine.stream.IdOnlyStreamEvent;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/** Answers retried operations with cached results, see {@link IdempotentResult}. Confined to its shard's lock. */
final class IdempotentResultReader {
    private final IdOnlyStreamEvent event = new IdOnlyStreamEvent();
    private long at;

    /** Sets the outcome from a result, and passes the returned data to the sink. */
    void replay(long result, OperationOutcome outcome, OperationResultSink sink) {
        int returned = IdempotentResult.returned(result);
        if (returned == IdempotentResult.FORGOTTEN) {
            outcome.rejected(ErrorCode.RESULT_FORGOTTEN, IdempotentResult.version(result));
            return;
        }
        outcome.deduplicated(IdempotentResult.outcomeNumber(result), IdempotentResult.version(result));
        if (IdempotentResult.length(result) == IdempotentResult.HEAD_BYTES) {
            return;
        }
        int items = RawMemory.getInt(result + IdempotentResult.HEAD_BYTES);
        at = result + IdempotentResult.HEAD_BYTES + 4;
        readItems(items, outcome);
        switch (returned) {
            case IdempotentResult.ENTRY, IdempotentResult.REPLY -> sink.value(at);
            case IdempotentResult.EVENT_IDS -> showEvents(outcome, sink);
            default -> {}
        }
    }

    private void readItems(int items, OperationOutcome outcome) {
        long last = -1;
        int left = items;
        while (left > 0) {
            int run = (int) varint();
            int code = RawMemory.getUnsignedByte(at++);
            @Nullable ErrorCode error = IdempotentResultWriter.error(code);
            int step = IdempotentResultWriter.isAscending(code) ? 1 : 0;
            long number = last + Varint.signed(varint());
            for (int i = 0; i < run; i++) {
                outcome.item(error, number);
                last = number;
                number += step;
            }
            left -= run;
        }
    }

    private void showEvents(OperationOutcome outcome, OperationResultSink sink) {
        long millis = 0;
        long number = 0;
        for (int i = 0; i < outcome.count(); i++) {
            millis += Varint.signed(varint());
            number += Varint.signed(varint());
            sink.value(event.of(outcome.itemNumber(i), millis, number));
        }
    }

    private long varint() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            int each = RawMemory.getUnsignedByte(at++);
            value |= (each & 0x7fL) << shift;
            if (each < 0x80) {
                return value;
            }
        }
    }
}
