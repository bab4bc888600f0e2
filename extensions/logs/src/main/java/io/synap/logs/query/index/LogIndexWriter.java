package io.synap.logs.query.index;

import io.synap.logs.query.records.LogRecordQuery.Found;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.LogDocMergePolicy;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/** Lucene's writer of one partition. Confined to the thread of {@link LogIndexer}. */
final class LogIndexWriter implements Closeable {
    /**
     * Bounds the segment size, because a search needs a few bits per document of a segment and retention frees whole
     * segments.
     */
    private static final int MERGED_DOCUMENTS_MAX = 200_000;

    private final LogIndexPartition partition;
    private final Directory directory;
    private final IndexWriter writer;
    private final ConcurrentMergeScheduler merges = mergeScheduler();
    private final LuceneDocumentBuilder documents = new LuceneDocumentBuilder();
    private @Nullable DirectoryReader reader;

    /** Opens the last commit, or creates the index. */
    LogIndexWriter(LogIndexPartition partition, double bufferMegabytes) throws IOException {
        this.partition = partition;
        directory = FSDirectory.open(partition.folder);
        try {
            writer = new IndexWriter(directory, config(bufferMegabytes).setMergeScheduler(merges));
        } catch (IOException | RuntimeException e) {
            IOUtils.closeWhileHandlingException(directory);
            throw e;
        }
    }

    private static IndexWriterConfig config(double bufferMegabytes) {
        // This policy merges only adjacent segments, so documents stay in ingestion order, which is close to time
        // order.
        LogDocMergePolicy policy = new LogDocMergePolicy() {
            // Each segment is rewritten alone, because the inherited method ignores the limit of the segment size.
            @Override
            public MergeSpecification findForcedDeletesMerges(SegmentInfos segments, MergeContext context)
                    throws IOException {
                MergeSpecification rewrites = new MergeSpecification();
                for (SegmentCommitInfo each : segments) {
                    if (context.numDeletesToMerge(each) > 0) {
                        rewrites.add(new OneMerge(List.of(each)));
                    }
                }
                return rewrites;
            }
        };
        policy.setMaxMergeDocs(MERGED_DOCUMENTS_MAX);
        // Always use compound files, so that each segment needs one memory mapping.
        policy.setNoCFSRatio(1);
        return new IndexWriterConfig()
                .setRAMBufferSizeMB(bufferMegabytes)
                .setMergePolicy(policy)
                .setMaxFullFlushMergeWaitMillis(0)
                .setCommitOnClose(false);
    }

    private static ConcurrentMergeScheduler mergeScheduler() {
        ConcurrentMergeScheduler scheduler = new ConcurrentMergeScheduler() {
            @Override
            protected void handleMergeException(Throwable failure) {
                // The writer has closed itself with this cause, and the indexer reports it.
            }
        };
        scheduler.setMaxMergesAndThreads(4, 1);
        return scheduler;
    }

    /** Throws if a merge has failed, or if the folder was removed. */
    void ensureOpen() throws IOException {
        if (writer.getTragicException() != null) {
            throw new IOException(writer.getTragicException());
        }
        var _ = directory.fileLength(IndexWriter.WRITE_LOCK_NAME);
    }

    void add(Found record, long offset) throws IOException {
        writer.addDocument(documents.of(record, offset));
        partition.documents++;
    }

    void delete(String project) throws IOException {
        partition.projectsWithDeletedText.add(project);
        writer.deleteDocuments(termOf(project));
    }

    /** Deletes the documents of the events with offsets in [from, to). */
    void delete(String project, long from, long to) throws IOException {
        Query positionRange = NumericDocValuesField.newSlowRangeQuery(
                LuceneDocumentBuilder.POSITION,
                from * LuceneDocumentBuilder.POSITIONS_PER_EVENT,
                to * LuceneDocumentBuilder.POSITIONS_PER_EVENT - 1);
        partition.projectsWithDeletedText.add(project);
        writer.deleteDocuments(new BooleanQuery.Builder()
                .add(new TermQuery(termOf(project)), Occur.FILTER)
                .add(positionRange, Occur.FILTER)
                .build());
    }

    /**
     * Deletes the documents of all other projects, and rewrites the segments that have deleted documents. The next
     * refresh and commit remove the former files.
     */
    void expungeAllBut(Set<String> projects) throws IOException {
        List<BytesRef> keys =
                projects.stream().map(each -> termOf(each).bytes()).toList();
        writer.deleteDocuments(new BooleanQuery.Builder()
                .add(MatchAllDocsQuery.INSTANCE, Occur.FILTER)
                .add(new TermInSetQuery(LuceneDocumentBuilder.KEYS, keys), Occur.MUST_NOT)
                .build());
        writer.flush();
        // A merge that began before a deletion copies the deleted documents, and its segments cannot be rewritten.
        merges.sync();
        var _ = writer.forceMergeDeletes(/* doWait= */ true);
        merges.sync();
        ensureOpen();
    }

    private static Term termOf(String project) {
        return new Term(LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(LuceneDocumentBuilder.PROJECT, project));
    }

    /** Lets searches read all changes so far. */
    void refresh() throws IOException {
        DirectoryReader before = reader;
        DirectoryReader next = before == null
                ? DirectoryReader.open(writer)
                : Objects.requireNonNullElse(DirectoryReader.openIfChanged(before, writer), before);
        reader = next;
        partition.pin(next);
        if (before != null && !before.equals(next)) {
            before.decRef();
        }
        partition.documents = next.maxDoc();
        partition.bytes = 0;
        for (LeafReaderContext each : next.leaves()) {
            partition.bytes += ((SegmentReader) each.reader()).getSegmentInfo().sizeInBytes();
        }
    }

    void commit(Map<String, String> data) throws IOException {
        writer.setLiveCommitData(data.entrySet());
        writer.commit();
    }

    /** Closes the writer and discards uncommitted changes. */
    @Override
    public void close() throws IOException {
        DirectoryReader last = reader;
        IOUtils.close(last == null ? null : last::decRef, writer, directory);
    }
}
