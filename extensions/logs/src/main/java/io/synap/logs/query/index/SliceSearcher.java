package io.synap.logs.query.index;

import io.synap.logs.query.index.ProjectCoverage.Slice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.Term;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/** A project's documents in one partition, during one search. It holds the reader only while it is read. Confined to one thread. */
final class SliceSearcher implements AutoCloseable {
    /**
     * The parameters shared by all slices of a search.
     *
     * @param firstOffset the room's oldest retained offset
     * @param hiddenSources the soft-deleted files
     */
    record Filter(LogSearchCriteria criteria, long firstOffset, Set<String> hiddenSources, long deadlineNanos) {}

    /** A segment with its candidate documents, which are computed lazily. */
    final class SegmentCandidates {
        final LuceneSegmentSearcher segment;
        private SearchPredicate.@Nullable Match match;

        private SegmentCandidates(LuceneSegmentSearcher segment) {
            this.segment = segment;
        }

        SearchPredicate.Match match() throws IOException {
            segment.checkDeadline();
            if (match == null) {
                match = filter.criteria.searchPredicate.match(segment, documentsInScope(segment));
            }
            return match;
        }
    }

    final Slice slice;
    private final Filter filter;
    private final PartitionReaderCache readers;
    private @Nullable DirectoryReader reader;
    private boolean isInUse;

    SliceSearcher(Slice slice, Filter filter, PartitionReaderCache readers) {
        this.slice = slice;
        this.filter = filter;
        this.readers = readers;
    }

    /** The segments that can have records of the search, the newest first. They are valid until {@link #close}. */
    List<SegmentCandidates> open() throws IOException {
        close();
        LuceneSegmentSearcher.checkDeadline(filter.deadlineNanos);
        isInUse = true;
        reader = readers.acquire(slice.partition());
        List<SegmentCandidates> parts = new ArrayList<>();
        if (reader == null) {
            return parts;
        }
        LogSearchCriteria criteria = filter.criteria;
        Term project = new Term(
                LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(LuceneDocumentBuilder.PROJECT, criteria.project));
        for (LeafReaderContext leaf : reader.leaves().reversed()) {
            DocValuesSkipper times = leaf.reader().getDocValuesSkipper(LuceneDocumentBuilder.TIME);
            if (times.maxValue() >= criteria.fromNanos
                    && times.minValue() < criteria.toNanos
                    && leaf.reader().docFreq(project) > 0) {
                parts.add(new SegmentCandidates(new LuceneSegmentSearcher(leaf.reader(), filter.deadlineNanos)));
            }
        }
        return parts;
    }

    /** Whether it is open, or has failed to open. */
    boolean isInUse() {
        return isInUse;
    }

    /** The documents of the slice in the range of time. */
    private FixedBitSet documentsInScope(LuceneSegmentSearcher segment) throws IOException {
        LogSearchCriteria criteria = filter.criteria;
        FixedBitSet documents = segment.emptyBitSet();
        documents.set(0, documents.length());
        Bits live = segment.reader.getLiveDocs();
        if (live != null) {
            live.applyMask(documents, 0);
        }
        documents = segment.withKey(LuceneDocumentBuilder.PROJECT, criteria.project, documents);
        segment.keepRange(LuceneDocumentBuilder.TIME, criteria.fromNanos, criteria.toNanos - 1, documents);
        segment.keepRange(
                LuceneDocumentBuilder.POSITION,
                Math.max(filter.firstOffset, slice.range().first()) * LuceneDocumentBuilder.POSITIONS_PER_EVENT,
                slice.range().next() * LuceneDocumentBuilder.POSITIONS_PER_EVENT - 1,
                documents);
        documents.andNot(segment.withAnyKey("source", filter.hiddenSources, documents));
        return documents;
    }

    /** Releases the reader. It can be opened again. */
    @Override
    public void close() {
        DirectoryReader open = reader;
        reader = null;
        isInUse = false;
        if (open != null) {
            LogIndexPartition.release(open);
        }
    }
}
