package io.synap.logs.query.index;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.LogDocMergePolicy;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/** The open index: Lucene's writer, and the positions that belong to its documents. Confined to the thread of {@link LogIndexer}. */
final class LogIndexWriter implements Closeable {
    private static final String FORMAT = "format";
    private static final String POSITION = "position/";

    private static final double BUFFER_MEGABYTES = 16;
    /** A search has a few bits for each document of a segment, and the retention frees whole segments. */
    private static final int MERGED_DOCUMENTS_MAX = 200_000;

    /** Lucene would say at each start that it can be faster with a module that is not final. The reference keeps the level. */
    private static final java.util.logging.Logger LUCENE = java.util.logging.Logger.getLogger("org.apache.lucene");

    final Map<String, LogIndexCheckpoint> positions = new HashMap<>();

    private final double bufferMegabytes;
    private final Directory directory;
    private final IndexWriter writer;
    private final LuceneDocumentBuilder documents = new LuceneDocumentBuilder();
    private final boolean isNew;
    private @Nullable DirectoryReader reader;

    /** The files cannot be used, and waiting does not help. */
    static final class DamagedIndexException extends IOException {
        private static final long serialVersionUID = 1;

        DamagedIndexException(Throwable cause) {
            super(cause.toString(), cause);
        }
    }

    /**
     * Opens the index and checks all its checksums, or creates it.
     *
     * @throws DamagedIndexException if it must be deleted
     */
    LogIndexWriter(Path folder, long heapBytes) throws IOException {
        bufferMegabytes = Math.min(BUFFER_MEGABYTES, heapBytes / 8.0 / (1 << 20));
        LUCENE.setLevel(java.util.logging.Level.SEVERE);
        directory = FSDirectory.open(folder);
        IndexWriter opened = null;
        try {
            isNew = !DirectoryReader.indexExists(directory);
            if (!isNew) {
                load();
            }
            opened = new IndexWriter(directory, config());
            writer = opened;
            if (isNew) {
                commit();
            }
        } catch (IOException | RuntimeException failed) {
            IOUtils.closeWhileHandlingException(opened, directory);
            throw failed;
        }
    }

    private void load() throws DamagedIndexException {
        try (DirectoryReader stored = DirectoryReader.open(directory)) {
            Map<String, String> data = stored.getIndexCommit().getUserData();
            if (!LuceneDocumentBuilder.FORMAT.equals(data.get(FORMAT))) {
                throw new IOException("another version has written it");
            }
            check(stored);
            data.forEach((key, value) -> {
                if (key.startsWith(POSITION)) {
                    byte[] json = value.getBytes(StandardCharsets.UTF_8);
                    positions.put(key.substring(POSITION.length()), SnakeCaseJson.read(json, LogIndexCheckpoint.class));
                }
            });
        } catch (IOException | RuntimeException unreadable) {
            throw new DamagedIndexException(unreadable);
        }
    }

    private static void check(DirectoryReader all) throws IOException {
        for (LeafReaderContext each : all.leaves()) {
            each.reader().checkIntegrity();
        }
    }

    private IndexWriterConfig config() {
        // It merges only neighbours, so the documents stay in the order of their receipt, which is nearly that of their
        // times.
        LogDocMergePolicy policy = new LogDocMergePolicy();
        policy.setMaxMergeDocs(MERGED_DOCUMENTS_MAX);
        ConcurrentMergeScheduler merges = new ConcurrentMergeScheduler() {
            @Override
            protected void handleMergeException(Throwable failure) {
                // The writer has closed itself with this cause, and the indexer reports it.
            }
        };
        merges.setMaxMergesAndThreads(4, 1);
        return new IndexWriterConfig()
                .setRAMBufferSizeMB(bufferMegabytes)
                .setMergePolicy(policy)
                .setMergeScheduler(merges)
                .setMaxFullFlushMergeWaitMillis(0)
                .setCommitOnClose(false);
    }

    static void delete(Path folder) throws IOException {
        if (Files.isDirectory(folder)) {
            try (Stream<Path> files = Files.list(folder)) {
                IOUtils.rm(files.toArray(Path[]::new));
            }
        }
    }

    /** Whether there was no index. */
    boolean isNew() {
        return isNew;
    }

    /** Throws if a merge has failed, or if the folder was removed. */
    void ensureOpen() throws IOException {
        if (writer.getTragicException() != null) {
            throw new IOException(writer.getTragicException());
        }
        var _ = directory.fileLength(IndexWriter.WRITE_LOCK_NAME);
    }

    /** Reads all files that searches use. */
    void check() throws DamagedIndexException {
        try {
            if (reader != null) {
                check(reader);
            }
        } catch (IOException | RuntimeException | InternalError unreadable) {
            // The error is that of a mapped file which was truncated.
            throw new DamagedIndexException(unreadable);
        }
    }

    void add(Found record, long offset) throws IOException {
        writer.addDocument(documents.of(record, offset));
    }

    void delete(String project) throws IOException {
        writer.deleteDocuments(termOf(project));
        positions.remove(project);
    }

    /** Deletes the documents of the events from one offset to before another. */
    void delete(String project, long from, long to) throws IOException {
        Query places = NumericDocValuesField.newSlowRangeQuery(
                LuceneDocumentBuilder.PLACE,
                from * LuceneDocumentBuilder.PLACES,
                to * LuceneDocumentBuilder.PLACES - 1);
        writer.deleteDocuments(new BooleanQuery.Builder()
                .add(new TermQuery(termOf(project)), Occur.FILTER)
                .add(places, Occur.FILTER)
                .build());
    }

    private static Term termOf(String project) {
        return new Term(LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(LuceneDocumentBuilder.PROJECT, project));
    }

    /** A reader of all changes so far. It is valid until the next call; a longer use must count a reference. */
    DirectoryReader refresh() throws IOException {
        DirectoryReader before = reader;
        DirectoryReader next = before == null
                ? DirectoryReader.open(writer)
                : Objects.requireNonNullElse(DirectoryReader.openIfChanged(before, writer), before);
        reader = next;
        if (before != null && !before.equals(next)) {
            before.decRef();
        }
        return next;
    }

    void commit() throws IOException {
        Map<String, String> data = new HashMap<>(Map.of(FORMAT, LuceneDocumentBuilder.FORMAT));
        positions.forEach((project, position) ->
                data.put(POSITION + project, new String(SnakeCaseJson.write(position), StandardCharsets.UTF_8)));
        writer.setLiveCommitData(data.entrySet());
        writer.commit();
    }

    /** The size of the segments of a reader. */
    static long bytesOf(DirectoryReader all) throws IOException {
        long bytes = 0;
        for (LeafReaderContext each : all.leaves()) {
            bytes += ((SegmentReader) each.reader()).getSegmentInfo().sizeInBytes();
        }
        return bytes;
    }

    /** Drops what is not committed. */
    @Override
    public void close() throws IOException {
        DirectoryReader last = reader;
        IOUtils.close(last == null ? null : last::decRef, writer, directory);
    }
}
