package io.synap.server.data.queue;

import io.synap.engine.queue.QueueMessageState;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes a page of the messages or dead letters that match a filter, in slices. Confined to one event loop.
 *
 * <p>A page ends at its limit, at the last message, or after {@link #SCANNED_MAX} messages were scanned. A page can
 * therefore be short or even empty and still have a cursor.
 */
final class QueueMessagePageWriter implements SlicedReplyWriter {
    private static final int MESSAGES_PER_SLICE = 512;
    private static final int SCANNED_MAX = 100_000;

    private final QueueServiceAdapter adapter;
    private final QueueMessageJsonWriter json;
    private final @Nullable QueueMessageState state;
    private final LongPredicate filter;
    private final NativeByteString queue;
    private final int limit;
    private final boolean previews;
    private long cursor;
    private int scanned;
    private int written;

    /** The state selects the messages to scan, and the filter those to write. Null scans all but the dead letters. */
    QueueMessagePageWriter(
            QueueServiceAdapter adapter,
            QueueMessageJsonWriter json,
            @Nullable QueueMessageState state,
            LongPredicate filter,
            long cursor,
            int limit,
            boolean previews) {
        this.adapter = adapter;
        this.json = json;
        this.state = state;
        this.filter = filter;
        this.cursor = cursor;
        this.limit = limit;
        this.previews = previews;
        this.queue = new NativeByteString().set(adapter.queue.toArray());
    }

    @Override
    public boolean write(ResultEncoder out) {
        QueueMessageCopyBuffer copyBuffer = adapter.receiver().messages();
        // Reads no more than the page can still take, so that the cursor does not skip a message.
        int count = Math.min(MESSAGES_PER_SLICE, limit - written);
        cursor = state != QueueMessageState.DEAD
                ? QueueMessagePager.messages(adapter.queueService(), queue, state, cursor, count, copyBuffer)
                : QueueMessagePager.deadLetters(adapter.queueService(), queue, cursor, count, copyBuffer);
        for (int i = 0; i < copyBuffer.count(); i++) {
            if (filter.test(copyBuffer.message(i))) {
                out.beginObject();
                json.writeSummary(out, copyBuffer, i);
                if (previews) {
                    QueueMessageJsonWriter.writePreview(out, copyBuffer.message(i));
                }
                out.endObject();
                written++;
            }
        }
        scanned += copyBuffer.count();
        if (cursor != 0 && written < limit && scanned < SCANNED_MAX) {
            return false;
        }
        ListPagination.end(out, limit, cursor == 0 ? null : Long.toString(cursor));
        return true;
    }
}
