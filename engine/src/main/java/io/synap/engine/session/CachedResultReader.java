package io.synap.engine.session;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.ValueSink;
import io.synap.engine.memory.Varint;
import io.synap.engine.stream.IdOnlyEvent;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/** Answers retried operations with cached results, see {@link CachedOperationResult}. Confined to its shard's lock. */
final class CachedResultReader {
    private final IdOnlyEvent event = new IdOnlyEvent();
    private long at;

    /** Sets the outcome from a result, and passes the returned data to the sink. */
    void replay(long result, OperationOutcome outcome, ValueSink sink) {
        int returned = CachedOperationResult.returned(result);
        if (returned == CachedOperationResult.FORGOTTEN) {
            outcome.rejected(ErrorCode.RESULT_FORGOTTEN, CachedOperationResult.version(result));
            return;
        }
        outcome.deduplicated(CachedOperationResult.outcomeNumber(result), CachedOperationResult.version(result));
        if (CachedOperationResult.length(result) == CachedOperationResult.HEAD_BYTES) {
            return;
        }
        int items = RawMemory.getInt(result + CachedOperationResult.HEAD_BYTES);
        at = result + CachedOperationResult.HEAD_BYTES + 4;
        readItems(items, outcome);
        switch (returned) {
            case CachedOperationResult.ENTRY, CachedOperationResult.REPLY -> sink.value(at);
            case CachedOperationResult.EVENT_IDS -> showEvents(outcome, sink);
            default -> {}
        }
    }

    private void readItems(int items, OperationOutcome outcome) {
        long last = -1;
        int left = items;
        while (left > 0) {
            int run = (int) varint();
            int code = RawMemory.getUnsignedByte(at++);
            @Nullable ErrorCode error = CachedResultWriter.error(code);
            int step = CachedResultWriter.isAscending(code) ? 1 : 0;
            long number = last + Varint.signed(varint());
            for (int i = 0; i < run; i++) {
                outcome.item(error, number);
                last = number;
                number += step;
            }
            left -= run;
        }
    }

    private void showEvents(OperationOutcome outcome, ValueSink sink) {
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
