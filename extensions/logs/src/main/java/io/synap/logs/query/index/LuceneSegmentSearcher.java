package io.synap.logs.query.index;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.Scorer;
import org.apache.lucene.search.TwoPhaseIterator;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.FixedBitSet;
import org.apache.lucene.util.StringHelper;
import org.jspecify.annotations.Nullable;

/**
 * One Lucene segment during one search. The {@code with…} methods return the matching subset of {@code within}.
 * Confined to one thread.
 */
final class LuceneSegmentSearcher {
    /** Receives each term with access to its postings. */
    interface TermVisitor {
        void visit(BytesRef suffix, TermsEnum term) throws IOException;
    }

    /** Thrown when the search deadline has passed. */
    static final class SearchTimeout extends RuntimeException {
        private static final long serialVersionUID = 1;

        SearchTimeout() {
            super(null, null, false, false);
        }
    }

    private static final int STEPS_BETWEEN_CHECKS = 1 << 12;
    /** Postings lists shorter than this are scanned, which is faster than skipping a large gap in the bit set. */
    private static final int SKIPPED_DOCUMENTS_MIN = 128;

    final LeafReader reader;
    private final long deadlineNanos;
    private @Nullable PostingsEnum reusedPostings;
    private int steps;

    LuceneSegmentSearcher(LeafReader reader, long deadlineNanos) {
        this.reader = reader;
        this.deadlineNanos = deadlineNanos;
    }

    void checkDeadline() {
        checkDeadline(deadlineNanos);
    }

    static void checkDeadline(long deadlineNanos) {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw new SearchTimeout();
        }
    }

    private void checkDeadlinePeriodically() {
        if (++steps % STEPS_BETWEEN_CHECKS == 0) {
            checkDeadline();
        }
    }

    FixedBitSet emptyBitSet() {
        return new FixedBitSet(reader.maxDoc());
    }

    /** The first document of a set from this one on, or {@link DocIdSetIterator#NO_MORE_DOCS}. */
    static int next(FixedBitSet documents, int from) {
        return from < documents.length() ? documents.nextSetBit(from) : DocIdSetIterator.NO_MORE_DOCS;
    }

    NumericDocValues numbers(String field) throws IOException {
        return DocValues.getNumeric(reader, field);
    }

    /** Reads a numeric doc value, which every document must have. Call in ascending document order. */
    static long number(NumericDocValues values, int document) throws IOException {
        if (!values.advanceExact(document)) {
            throw new CorruptIndexException("a document lacks a numeric doc value", "segment");
        }
        return values.longValue();
    }

    FixedBitSet withKey(String name, String value, FixedBitSet within) throws IOException {
        return withTerm(LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(name, value), within);
    }

    FixedBitSet withTerm(String field, BytesRef term, FixedBitSet within) throws IOException {
        FixedBitSet matches = emptyBitSet();
        TermsEnum terms = Terms.getTerms(reader, field).iterator();
        if (terms.seekExact(term)) {
            int first = next(within, 0);
            PostingsEnum documents = terms.postings(null, PostingsEnum.NONE);
            if (first < within.length() && documents.advance(first) < within.length()) {
                documents.intoBitSet(within.prevSetBit(within.length() - 1) + 1, matches, 0);
                matches.and(within);
            }
        }
        return matches;
    }

    /** Visits the terms with this prefix, passing each term's suffix. */
    void forEachTerm(String field, BytesRef prefix, TermVisitor visitor) throws IOException {
        TermsEnum terms = Terms.getTerms(reader, field).iterator();
        BytesRef term = terms.seekCeil(prefix) == TermsEnum.SeekStatus.END ? null : terms.term();
        BytesRef suffix = new BytesRef();
        for (; term != null && StringHelper.startsWith(term, prefix); term = terms.next()) {
            checkDeadlinePeriodically();
            suffix.bytes = term.bytes;
            suffix.offset = term.offset + prefix.length;
            suffix.length = term.length - prefix.length;
            visitor.visit(suffix, terms);
        }
    }

    /** Visits the values that some documents have for a field of {@link LuceneDocumentBuilder#KEYS}. */
    void forEachValue(String name, FixedBitSet within, TermVisitor visitor) throws IOException {
        forEachTerm(LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(name, ""), (value, term) -> {
            if (advance(postings(term), within) != DocIdSetIterator.NO_MORE_DOCS) {
                visitor.visit(value, term);
            }
        });
    }

    FixedBitSet withValue(String name, Predicate<String> filter, FixedBitSet within) throws IOException {
        FixedBitSet matches = emptyBitSet();
        forEachValue(name, within, (value, term) -> {
            checkDeadline();
            if (filter.test(value.utf8ToString())) {
                forEachDocument(term, within, matches::set);
            }
        });
        return matches;
    }

    FixedBitSet withAnyKey(String name, Set<String> values, FixedBitSet within) throws IOException {
        FixedBitSet matches = emptyBitSet();
        TermsEnum terms = Terms.getTerms(reader, LuceneDocumentBuilder.KEYS).iterator();
        for (String value : values) {
            checkDeadlinePeriodically();
            if (terms.seekExact(LuceneDocumentBuilder.key(name, value))) {
                forEachDocument(terms, within, matches::set);
            }
        }
        return matches;
    }

    /** Visits the term's documents that are in the set, in ascending order. */
    void forEachDocument(TermsEnum term, FixedBitSet within, DocumentVisitor consumer) throws IOException {
        PostingsEnum documents = postings(term);
        while (advance(documents, within) != DocIdSetIterator.NO_MORE_DOCS) {
            consumer.accept(documents.docID());
        }
    }

    private PostingsEnum postings(TermsEnum term) throws IOException {
        PostingsEnum documents = term.postings(reusedPostings, PostingsEnum.NONE);
        reusedPostings = documents;
        return documents;
    }

    /** Goes to the next document that is in a set. */
    private int advance(PostingsEnum documents, FixedBitSet within) throws IOException {
        checkDeadlinePeriodically();
        int document = documents.nextDoc();
        while (document != DocIdSetIterator.NO_MORE_DOCS && !within.get(document)) {
            checkDeadlinePeriodically();
            document = documents.cost() < SKIPPED_DOCUMENTS_MIN
                    ? documents.nextDoc()
                    : documents.advance(next(within, document));
        }
        return document;
    }

    /** Receives a document id. */
    interface DocumentVisitor {
        void accept(int document) throws IOException;
    }

    FixedBitSet withPhrase(List<BytesRef> words, FixedBitSet within) throws IOException {
        FixedBitSet matches = within;
        for (BytesRef word : words) {
            matches = withTerm(LuceneDocumentBuilder.WORDS, word, matches);
        }
        if (words.size() < 2 || matches.scanIsEmpty()) {
            return words.isEmpty() ? within.clone() : matches;
        }
        IndexSearcher searcher = new IndexSearcher(reader);
        searcher.setQueryCache(null);
        Query query = new PhraseQuery(LuceneDocumentBuilder.WORDS, words.toArray(BytesRef[]::new));
        Scorer scorer =
                searcher.createWeight(query, ScoreMode.COMPLETE_NO_SCORES, 1).scorer(reader.getContext());
        TwoPhaseIterator phrase = scorer.twoPhaseIterator();
        for (int document = next(matches, 0); document < matches.length(); document = next(matches, document + 1)) {
            checkDeadlinePeriodically();
            if (phrase.approximation().advance(document) != document || !phrase.matches()) {
                matches.clear(document);
            }
        }
        return matches;
    }

    /** Clears the documents whose value is outside [min, max]. Reads values only in blocks that straddle a bound. */
    void keepRange(String field, long min, long max, FixedBitSet documents) throws IOException {
        DocValuesSkipper blocks = reader.getDocValuesSkipper(field);
        NumericDocValues values = numbers(field);
        for (int document = next(documents, 0); document < documents.length(); ) {
            blocks.advance(document);
            int end = blocks.maxDocID(0) + 1;
            if (blocks.maxValue(0) < min || blocks.minValue(0) > max) {
                documents.clear(document, end);
            } else if (blocks.minValue(0) < min || blocks.maxValue(0) > max) {
                for (; document < end; document = next(documents, document + 1)) {
                    long value = number(values, document);
                    if (value < min || value > max) {
                        documents.clear(document);
                    }
                }
            }
            document = next(documents, end);
        }
    }
}
