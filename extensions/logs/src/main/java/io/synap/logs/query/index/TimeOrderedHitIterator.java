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
 * Iterates over a search's candidate documents in time order, with a lazy k-way merge. The index stores each block's
 * minimum and maximum time, so a block is sorted only when the merge reaches it. Likewise, a slice is open only while
 * the merge is within its time range. Confined to one thread.
 */
final class TimeOrderedHitIterator {
    private static final int BLOCK_DOCUMENTS = 4096;

    /** @param isUnverified whether the record must be tested */
    record Next(SearchHit hit, boolean isUnverified) {}

    /** A slice (the project's documents in one daily index partition) that the merge has reached. */
    private static final class OpenSlice {
        final SliceSearcher searcher;
        int blocksLeft;

        OpenSlice(SliceSearcher searcher) {
            this.searcher = searcher;
        }
    }

    /** A part of a segment, with its next document. */
    private static final class Block {
        final OpenSlice slice;
        final SliceSearcher.SegmentCandidates segmentCandidates;
        private final int start;
        private final int end;
        /** The block's next hit. Until the block is sorted, a bound that precedes all its documents. */
        SearchHit hit;

        /** The candidate documents in iteration order, relative to {@code start}; null until sorted. */
        private short @Nullable [] sorted;

        private int next;

        private Block(
                OpenSlice slice, SliceSearcher.SegmentCandidates segmentCandidates, int start, int end, SearchHit hit) {
            this.slice = slice;
            this.segmentCandidates = segmentCandidates;
            this.start = start;
            this.end = end;
            this.hit = hit;
        }

        int document() {
            return start + Objects.requireNonNull(sorted)[next];
        }
    }

    private record Candidate(SearchHit hit, int document) {}

    private final boolean newestFirst;
    private final Comparator<SearchHit> order;

    /** The pagination cursor: only hits after it in iteration order are returned. Null for the first page. */
    private final @Nullable SearchHit after;
    /** The slices that are not open yet. */
    private final Queue<SliceSearcher> unopenedSlices;

    private final Queue<Block> blocks;

    TimeOrderedHitIterator(List<SliceSearcher> searchers, boolean newestFirst, @Nullable SearchHit after) {
        this.newestFirst = newestFirst;
        this.order = newestFirst ? SearchHit.ASCENDING.reversed() : SearchHit.ASCENDING;
        this.after = after;
        blocks = new PriorityQueue<>(Comparator.comparing(block -> block.hit, order));
        unopenedSlices = new PriorityQueue<>(Comparator.comparing(this::startBound, order));
        searchers.stream()
                .filter(searcher -> isAfterCursor(bound(searcher.slice.range(), !newestFirst)))
                .forEach(unopenedSlices::add);
    }

    /** A hit that is before all records of a slice. */
    private SearchHit startBound(SliceSearcher searcher) {
        return bound(searcher.slice.range(), newestFirst);
    }

    private static SearchHit bound(BatchRange range, boolean isLatest) {
        return bound(range.earliestNanos(), range.latestNanos(), isLatest);
    }

    private static SearchHit bound(long earliestNanos, long latestNanos, boolean isLatest) {
        // The extreme position makes the bound sort after (or before) every real hit with the same time.
        return isLatest ? new SearchHit(latestNanos, Long.MAX_VALUE) : new SearchHit(earliestNanos, Long.MIN_VALUE);
    }

    private void open(SliceSearcher searcher) throws IOException {
        OpenSlice slice = new OpenSlice(searcher);
        for (SliceSearcher.SegmentCandidates segmentCandidates : searcher.open()) {
            // The argument 0 below selects the finest level of Lucene's skip index.
            DocValuesSkipper times = segmentCandidates.segment.reader.getDocValuesSkipper(LuceneDocumentBuilder.TIME);
            for (int start = 0, end; start < segmentCandidates.segment.reader.maxDoc(); start = end) {
                if (start > times.maxDocID(0)) {
                    times.advance(start);
                }
                end = Math.min(times.maxDocID(0) + 1, start + BLOCK_DOCUMENTS);
                if (isAfterCursor(bound(times.minValue(0), times.maxValue(0), !newestFirst))) {
                    SearchHit first = bound(times.minValue(0), times.maxValue(0), newestFirst);
                    blocks.add(new Block(slice, segmentCandidates, start, end, first));
                    slice.blocksLeft++;
                }
            }
        }
        if (slice.blocksLeft == 0) {
            searcher.close();
        }
    }

    private boolean isAfterCursor(SearchHit hit) {
        return after == null || order.compare(hit, after) > 0;
    }

    /**
     * Returns the next hits; empty at the end. Blocks are sorted only to produce the first hit, so a search that stops
     * early does no extra work.
     */
    List<Next> next(int countMax) throws IOException {
        List<Next> hits = new ArrayList<>();
        while (hits.size() < countMax && !(blocks.isEmpty() && unopenedSlices.isEmpty())) {
            boolean mustOpenSlice = blocks.isEmpty()
                    || (!unopenedSlices.isEmpty()
                            && order.compare(startBound(unopenedSlices.element()), blocks.element().hit) <= 0);
            if (!hits.isEmpty() && (mustOpenSlice || blocks.element().sorted == null)) {
                break;
            }
            if (mustOpenSlice) {
                open(unopenedSlices.remove());
                continue;
            }
            Block block = blocks.remove();
            if (block.sorted == null) {
                sort(block);
            } else {
                hits.add(new Next(
                        block.hit, block.segmentCandidates.match().unverified().get(block.document())));
                block.next++;
            }
            enqueue(block);
        }
        return hits;
    }

    private void sort(Block block) throws IOException {
        FixedBitSet candidateDocuments = block.segmentCandidates.match().candidates();
        NumericDocValues times = block.segmentCandidates.segment.numbers(LuceneDocumentBuilder.TIME);
        NumericDocValues positions = block.segmentCandidates.segment.numbers(LuceneDocumentBuilder.POSITION);
        List<Candidate> candidates = new ArrayList<>();
        for (int document = LuceneSegmentSearcher.next(candidateDocuments, block.start);
                document < block.end;
                document = LuceneSegmentSearcher.next(candidateDocuments, document + 1)) {
            SearchHit hit = new SearchHit(
                    LuceneSegmentSearcher.number(times, document), LuceneSegmentSearcher.number(positions, document));
            if (isAfterCursor(hit)) {
                candidates.add(new Candidate(hit, document));
            }
        }
        candidates.sort(Comparator.comparing(Candidate::hit, order));
        short[] sorted = new short[candidates.size()];
        for (int i = 0; i < sorted.length; i++) {
            sorted[i] = (short) (candidates.get(i).document() - block.start);
        }
        block.sorted = sorted;
    }

    /** Requeues a sorted block under its next hit. Closes the slice once its last block is exhausted. */
    private void enqueue(Block block) throws IOException {
        if (block.next < Objects.requireNonNull(block.sorted).length) {
            block.hit = new SearchHit(
                    LuceneSegmentSearcher.number(
                            block.segmentCandidates.segment.numbers(LuceneDocumentBuilder.TIME), block.document()),
                    LuceneSegmentSearcher.number(
                            block.segmentCandidates.segment.numbers(LuceneDocumentBuilder.POSITION), block.document()));
            blocks.add(block);
        } else if (--block.slice.blocksLeft == 0) {
            block.slice.searcher.close();
        }
    }
}
