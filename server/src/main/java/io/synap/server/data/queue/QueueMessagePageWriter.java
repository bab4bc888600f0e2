package io.synap.server.data.queue;

import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/**
 * Writes a page of messages, or of the dead letters that match a filter, in slices. Confined to one event loop.
 *
 * <p>A page ends at its limit, at the last message, or after {@link #VISITS_MAX} of them. So a page can be short or even
 * empty and still have a cursor.
 */
final class QueueMessagePageWriter implements SlicedReplyWriter {
    private static final int SLICE = 512;
    private static final int VISITS_MAX = 100_000;

    private final QueueServiceAdapter store;
    private final QueueMessageJsonWriter json;
    private final @Nullable DeadLetterPredicate filter;
    private final NativeByteString queue;
    private final int limit;
    private final boolean previews;
    private long cursor;
    private int visited;
    private int found;

    /** Without a filter, lists the messages that are not dead letters. */
    QueueMessagePageWriter(
            QueueServiceAdapter store,
            QueueMessageJsonWriter json,
            @Nullable DeadLetterPredicate filter,
            long cursor,
            int limit,
            boolean previews) {
        this.store = store;
        this.json = json;
        this.filter = filter;
        this.cursor = cursor;
        this.limit = limit;
        this.previews = previews;
        this.queue = new NativeByteString().set(store.queue.toArray());
    }

    @Override
    public boolean write(ResultEncoder out) {
        QueueMessageCopyBuffer copies = store.receiver().messages();
        // Reads no more than the page can still take, so that the cursor does not skip a message.
        int count = Math.min(SLICE, limit - found);
        cursor = filter == null
                ? QueueMessagePager.messages(store.commands(), queue, cursor, count, copies)
                : QueueMessagePager.deadLetters(store.commands(), queue, cursor, count, copies);
        for (int i = 0; i < copies.count(); i++) {
            if (filter == null || filter.matches(copies.message(i))) {
                out.beginObject();
                json.listed(out, copies.message(i));
                if (previews) {
                    QueueMessageJsonWriter.preview(out, copies.message(i));
                }
                out.endObject();
                found++;
            }
        }
        visited += copies.count();
        if (cursor != 0 && found < limit && visited < VISITS_MAX) {
            return false;
        }
        ListPagination.end(out, limit, cursor == 0 ? null : Long.toString(cursor));
        return true;
    }
}
