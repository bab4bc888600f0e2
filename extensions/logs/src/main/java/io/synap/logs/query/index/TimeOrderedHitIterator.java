package io.synap.logs.query.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a search's candidate documents in time order. The index knows the earliest and the latest time of each
 * block of documents, so a block is examined only when the order reaches it. Confined to one thread.
 */
final class TimeOrderedHitIterator {
    private static final int BLOCK_DOCUMENTS = 4096;

    record Next(LogIndexSearch.Part part, int document, SearchHit hit) {}

    /** A part of a segment, with its next document. */
    private static final class Block {
        final LogIndexSearch.Part part;
        private final int start;
        private final int end;
        /** Until the block is examined, a hit that is before all its documents. */
        SearchHit hit;

        /** The documents in the order, counted from the start. */
        private short @Nullable [] sorted;

        private int next;

        private Block(LogIndexSearch.Part part, int start, int end, SearchHit hit) {
            this.part = part;
            this.start = start;
            this.end = end;
            this.hit = hit;
        }

        int document() {
            return start + Objects.requireNonNull(sorted)[next];
        }
    }

    private record Candidate(SearchHit hit, int document) {}

    private final Comparator<SearchHit> order;
    private final @Nullable SearchHit after;
    private final Queue<Block> blocks;

    TimeOrderedHitIterator(List<LogIndexSearch.Part> parts, boolean newestFirst, @Nullable SearchHit after)
            throws IOException {
        this.order = newestFirst ? SearchHit.ASCENDING.reversed() : SearchHit.ASCENDING;
        this.after = after;
        blocks = new PriorityQueue<>(Comparator.comparing(block -> block.hit, order));
        for (LogIndexSearch.Part part : parts) {
            DocValuesSkipper times = part.segment.reader.getDocValuesSkipper(LuceneDocumentBuilder.TIME);
            for (int start = 0, end; start < part.segment.reader.maxDoc(); start = end) {
                if (start > times.maxDocID(0)) {
                    times.advance(start);
                }
                end = Math.min(times.maxDocID(0) + 1, start + BLOCK_DOCUMENTS);
                SearchHit earliest = new SearchHit(times.minValue(0), Long.MIN_VALUE);
                SearchHit latest = new SearchHit(times.maxValue(0), Long.MAX_VALUE);
                if (isAhead(newestFirst ? earliest : latest)) {
                    blocks.add(new Block(part, start, end, newestFirst ? latest : earliest));
                }
            }
        }
    }

    private boolean isAhead(SearchHit hit) {
        return after == null || order.compare(hit, after) > 0;
    }

    /**
     * The next documents; none at the end. Only for the first one does it examine blocks, so a search that wants no more has not
     * waited for the others.
     */
    List<Next> next(int countMax) throws IOException {
        List<Next> all = new ArrayList<>();
        while (all.size() < countMax && !blocks.isEmpty() && (all.isEmpty() || blocks.element().sorted != null)) {
            Block block = blocks.remove();
            if (block.sorted == null) {
                sort(block);
            } else {
                all.add(new Next(block.part, block.document(), block.hit));
                block.next++;
            }
            enqueue(block);
        }
        return all;
    }

    private void sort(Block block) throws IOException {
        FixedBitSet possible = block.part.match().possible();
        NumericDocValues times = block.part.segment.numbers(LuceneDocumentBuilder.TIME);
        NumericDocValues places = block.part.segment.numbers(LuceneDocumentBuilder.PLACE);
        List<Candidate> all = new ArrayList<>();
        for (int at = LuceneSegmentSearcher.next(possible, block.start);
                at < block.end;
                at = LuceneSegmentSearcher.next(possible, at + 1)) {
            SearchHit hit =
                    new SearchHit(LuceneSegmentSearcher.number(times, at), LuceneSegmentSearcher.number(places, at));
            if (isAhead(hit)) {
                all.add(new Candidate(hit, at));
            }
        }
        all.sort(Comparator.comparing(Candidate::hit, order));
        short[] sorted = new short[all.size()];
        for (int i = 0; i < sorted.length; i++) {
            sorted[i] = (short) (all.get(i).document() - block.start);
        }
        block.sorted = sorted;
    }

    private void enqueue(Block block) throws IOException {
        if (block.next < Objects.requireNonNull(block.sorted).length) {
            block.hit = new SearchHit(
                    LuceneSegmentSearcher.number(
                            block.part.segment.numbers(LuceneDocumentBuilder.TIME), block.document()),
                    LuceneSegmentSearcher.number(
                            block.part.segment.numbers(LuceneDocumentBuilder.PLACE), block.document()));
            blocks.add(block);
        }
    }
}
