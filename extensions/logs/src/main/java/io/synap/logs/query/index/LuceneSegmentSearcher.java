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

/** A segment of the index during one search. Its methods keep the documents of {@code within} that have a property. Confined to one thread. */
final class LuceneSegmentSearcher {
    /** Is given each term with its documents. */
    interface TermVisitor {
        void visit(BytesRef rest, TermsEnum term) throws IOException;
    }

    /** The time of the search is over. */
    static final class SearchTimeout extends RuntimeException {
        private static final long serialVersionUID = 1;

        SearchTimeout() {
            super(null, null, false, false);
        }
    }

    private static final int STEPS_BETWEEN_CHECKS = 1 << 12;
    /** Fewer documents of a term are read faster than a large gap in a set is crossed. */
    private static final int SKIPPED_DOCUMENTS_MIN = 128;

    final LeafReader reader;
    private final long deadlineNanos;
    private @Nullable PostingsEnum reused;
    private int steps;

    LuceneSegmentSearcher(LeafReader reader, long deadlineNanos) {
        this.reader = reader;
        this.deadlineNanos = deadlineNanos;
    }

    void checkTime() {
        checkTime(deadlineNanos);
    }

    static void checkTime(long deadlineNanos) {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw new SearchTimeout();
        }
    }

    private void step() {
        if (++steps % STEPS_BETWEEN_CHECKS == 0) {
            checkTime();
        }
    }

    FixedBitSet none() {
        return new FixedBitSet(reader.maxDoc());
    }

    /** The first document of a set from this one on, or {@link DocIdSetIterator#NO_MORE_DOCS}. */
    static int next(FixedBitSet documents, int from) {
        return from < documents.length() ? documents.nextSetBit(from) : DocIdSetIterator.NO_MORE_DOCS;
    }

    NumericDocValues numbers(String field) throws IOException {
        return DocValues.getNumeric(reader, field);
    }

    /** Every document has each number. The documents must be asked for in their order. */
    static long number(NumericDocValues values, int document) throws IOException {
        if (!values.advanceExact(document)) {
            throw new CorruptIndexException("a document lacks a number", "segment");
        }
        return values.longValue();
    }

    FixedBitSet withKey(String name, String value, FixedBitSet within) throws IOException {
        return withTerm(LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(name, value), within);
    }

    FixedBitSet withTerm(String field, BytesRef term, FixedBitSet within) throws IOException {
        FixedBitSet found = none();
        TermsEnum terms = Terms.getTerms(reader, field).iterator();
        if (terms.seekExact(term)) {
            int first = next(within, 0);
            PostingsEnum documents = terms.postings(null, PostingsEnum.NONE);
            if (first < within.length() && documents.advance(first) < within.length()) {
                documents.intoBitSet(within.prevSetBit(within.length() - 1) + 1, found, 0);
                found.and(within);
            }
        }
        return found;
    }

    /** Visits the terms that start so, and gives the rest of each. */
    void terms(String field, BytesRef prefix, TermVisitor visitor) throws IOException {
        TermsEnum terms = Terms.getTerms(reader, field).iterator();
        BytesRef term = terms.seekCeil(prefix) == TermsEnum.SeekStatus.END ? null : terms.term();
        BytesRef rest = new BytesRef();
        for (; term != null && StringHelper.startsWith(term, prefix); term = terms.next()) {
            step();
            rest.bytes = term.bytes;
            rest.offset = term.offset + prefix.length;
            rest.length = term.length - prefix.length;
            visitor.visit(rest, terms);
        }
    }

    /** Visits the values that some documents have for a field of {@link LuceneDocumentBuilder#KEYS}. */
    void values(String name, FixedBitSet within, TermVisitor visitor) throws IOException {
        terms(LuceneDocumentBuilder.KEYS, LuceneDocumentBuilder.key(name, ""), (value, term) -> {
            if (advance(postings(term), within) != DocIdSetIterator.NO_MORE_DOCS) {
                visitor.visit(value, term);
            }
        });
    }

    FixedBitSet withValue(String name, Predicate<String> filter, FixedBitSet within) throws IOException {
        FixedBitSet found = none();
        values(name, within, (value, term) -> {
            checkTime();
            if (filter.test(value.utf8ToString())) {
                documents(term, within, found::set);
            }
        });
        return found;
    }

    FixedBitSet withAnyKey(String name, Set<String> values, FixedBitSet within) throws IOException {
        FixedBitSet found = none();
        TermsEnum terms = Terms.getTerms(reader, LuceneDocumentBuilder.KEYS).iterator();
        for (String value : values) {
            step();
            if (terms.seekExact(LuceneDocumentBuilder.key(name, value))) {
                documents(terms, within, found::set);
            }
        }
        return found;
    }

    /** Gives the documents of a term that are in a set, in their order. */
    void documents(TermsEnum term, FixedBitSet within, DocumentVisitor consumer) throws IOException {
        PostingsEnum documents = postings(term);
        while (advance(documents, within) != DocIdSetIterator.NO_MORE_DOCS) {
            consumer.accept(documents.docID());
        }
    }

    private PostingsEnum postings(TermsEnum term) throws IOException {
        PostingsEnum documents = term.postings(reused, PostingsEnum.NONE);
        reused = documents;
        return documents;
    }

    /** Goes to the next document that is in a set. */
    private int advance(PostingsEnum documents, FixedBitSet within) throws IOException {
        step();
        int document = documents.nextDoc();
        while (document != DocIdSetIterator.NO_MORE_DOCS && !within.get(document)) {
            step();
            document = documents.cost() < SKIPPED_DOCUMENTS_MIN
                    ? documents.nextDoc()
                    : documents.advance(next(within, document));
        }
        return document;
    }

    /** Is given a document. */
    interface DocumentVisitor {
        void accept(int document) throws IOException;
    }

    FixedBitSet withPhrase(List<BytesRef> words, FixedBitSet within) throws IOException {
        FixedBitSet found = within;
        for (BytesRef word : words) {
            found = withTerm(LuceneDocumentBuilder.WORDS, word, found);
        }
        if (words.size() < 2 || found.scanIsEmpty()) {
            return words.isEmpty() ? within.clone() : found;
        }
        IndexSearcher searcher = new IndexSearcher(reader);
        searcher.setQueryCache(null);
        Query query = new PhraseQuery(LuceneDocumentBuilder.WORDS, words.toArray(BytesRef[]::new));
        Scorer scorer =
                searcher.createWeight(query, ScoreMode.COMPLETE_NO_SCORES, 1).scorer(reader.getContext());
        TwoPhaseIterator phrase = scorer.twoPhaseIterator();
        for (int document = next(found, 0); document < found.length(); document = next(found, document + 1)) {
            step();
            if (phrase.approximation().advance(document) != document || !phrase.matches()) {
                found.clear(document);
            }
        }
        return found;
    }

    /** Clears the documents whose number is not from {@code min} to {@code max}. It reads only the blocks that have both kinds. */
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
