package io.synap.logs.query.index;

import java.io.IOException;
import java.util.function.Function;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/**
 * Counts documents of a segment by a value. The index knows the earliest and the latest time of each block of documents, so most
 * of them are counted without their own times. Confined to one thread.
 */
final class LuceneFacetCounter {
    private final LuceneSegmentSearcher segment;
    /** The documents of one value and one block that are not counted yet. */
    private final int[] waiting = new int[4096];

    LuceneFacetCounter(LuceneSegmentSearcher segment) {
        this.segment = segment;
    }

    /** @param left the documents to count; it is changed */
    void countBy(String key, FixedBitSet left, Function<String, LogIndexSearch.Counter> counters) throws IOException {
        segment.values(key, left, (value, term) -> {
            Group group = new Group(counters.apply(value.utf8ToString()));
            segment.documents(term, left, document -> {
                left.clear(document);
                group.add(document);
            });
            group.flush();
        });
        if (!left.scanIsEmpty()) {
            Group without = new Group(counters.apply(""));
            for (int at = LuceneSegmentSearcher.next(left, 0);
                    at < left.length();
                    at = LuceneSegmentSearcher.next(left, at + 1)) {
                without.add(at);
            }
            without.flush();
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
            } else if (count == waiting.length) {
                flush();
            }
            waiting[count++] = document;
        }

        void flush() throws IOException {
            if (count > 0 && !counter.addAll(blocks.minValue(0), blocks.maxValue(0), count)) {
                if (numbers == null) {
                    numbers = new Numbers(
                            segment.numbers(LuceneDocumentBuilder.TIME), segment.numbers(LuceneDocumentBuilder.BYTES));
                }
                for (int i = 0; i < count; i++) {
                    counter.add(
                            LuceneSegmentSearcher.number(numbers.times(), waiting[i]),
                            LuceneSegmentSearcher.number(numbers.bytes(), waiting[i]));
                }
            }
            count = 0;
        }
    }
}
