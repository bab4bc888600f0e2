package io.synap.engine.queue;

import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;

/** The logical bytes of one part of a queue, which are also added to a total. Confined to its shard's lock. */
final class QueueByteCounter {
    private static final int PAGE_BYTES = PagedIndex.pageBytes(PagedIndex.PAGE_SLOTS);

    private final SingleWriterCounter total;
    private long bytes;

    QueueByteCounter(SingleWriterCounter total) {
        this.total = total;
    }

    long bytes() {
        return bytes;
    }

    void add(long delta) {
        bytes += delta;
        total.add(delta);
    }

    void addPages(int pages) {
        add((long) PAGE_BYTES * pages);
    }

    /** Subtracts everything from the total. */
    void close() {
        add(-bytes);
    }

    void insert(OrderedIndex index, long major, long minor, long payload) {
        index.insert(major, minor, payload);
        add(QueueMemory.INDEX_ITEM_BYTES);
    }

    void remove(OrderedIndex index, long major, long minor) {
        if (!index.remove(major, minor)) {
            throw new IllegalStateException("an index has no item " + major + ", " + minor);
        }
        add(-QueueMemory.INDEX_ITEM_BYTES);
    }

    void put(PagedIndex index, long number, long block) {
        int pages = index.pageCount();
        index.put(number, block);
        addPages(index.pageCount() - pages);
    }

    void reserve(PagedIndex index, long number) {
        int pages = index.pageCount();
        index.reserve(number);
        addPages(index.pageCount() - pages);
    }

    void remove(PagedIndex index, long number) {
        int pages = index.pageCount();
        index.remove(number);
        addPages(index.pageCount() - pages);
    }
}
