package io.synap.logs.query.index;

import java.io.IOException;
import java.util.function.Function;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/**
 * Counts a segment's documents by field value. The index stores each block's minimum and maximum time, so most
 * documents are counted without reading their timestamps. Confined to one thread.
 */
final class LuceneFacetCounter {
    private final LuceneSegmentSearcher segment;
    /** The documents of one value and one block that are not counted yet. */
    private final int[] pendingDocuments = new int[4096];

    LuceneFacetCounter(LuceneSegmentSearcher segment) {
        this.segment = segment;
    }

    /** @param uncounted the documents to count; modified by this method */
    void countBy(String key, FixedBitSet uncounted, Function<String, LogIndexSearch.Counter> counters)
            throws IOException {
        segment.forEachValue(key, uncounted, (value, term) -> {
            Group group = new Group(counters.apply(value.utf8ToString()));
            segment.forEachDocument(term, uncounted, document -> {
                uncounted.clear(document);
                group.add(document);
            });
            group.flush();
        });
        if (!uncounted.scanIsEmpty()) {
            Group missingValueGroup = new Group(counters.apply(""));
            for (int at = LuceneSegmentSearcher.next(uncounted, 0);
                    at < uncounted.length();
                    at = LuceneSegmentSearcher.next(uncounted, at + 1)) {
                missingValueGroup.add(at);
            }
            missingValueGroup.flush();
        }
    }

    private record Numbers(NumericDocValues times, NumericDocValues bytes) {}

    /** The documents with one value, in their order. */
    private final class Group {
        private final LogIndexSearch.Counter counter;
        private final DocValuesSkipper blocks;
        private @Nullable Numbers numbers;
        private int lastOfBlock = -1;
        private int count;

        Group(LogIndexSearch.Counter counter) throws IOException {
            this.counter = counter;
            blocks = segment.reader.getDocValuesSkipper(LuceneDocumentBuilder.TIME);
        }

        void add(int document) throws IOException {
            if (document > lastOfBlock) {
                flush();
                blocks.advance(document);
                lastOfBlock = blocks.maxDocID(0);
            } else if (count == pendingDocuments.length) {
                flush();
            }
            pendingDocuments[count++] = document;
        }

        void flush() throws IOException {
            if (count > 0 && !counter.addAll(blocks.minValue(0), blocks.maxValue(0), count)) {
                if (numbers == null) {
                    numbers = new Numbers(
                            segment.numbers(LuceneDocumentBuilder.TIME), segment.numbers(LuceneDocumentBuilder.BYTES));
                }
                for (int i = 0; i < count; i++) {
                    counter.add(
                            LuceneSegmentSearcher.number(numbers.times(), pendingDocuments[i]),
                            LuceneSegmentSearcher.number(numbers.bytes(), pendingDocuments[i]));
                }
            }
            count = 0;
        }
    }
}
