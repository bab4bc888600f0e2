package io.synap.logs.query.index;

import io.synap.logs.query.records.LogRecordQuery.Found;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.FixedBitSet;
import org.apache.lucene.util.StringHelper;

/**
 * Matches consecutive words. Immutable.
 *
 * @param words at least one, as {@link IndexTokenizer#of} gives them
 * @param openStart whether the first one can be the end of a longer word
 * @param openEnd whether the last one can be the start of a longer word
 */
record PhrasePredicate(List<String> words, boolean openStart, boolean openEnd) implements SearchPredicate {
    /** The words of a text; empty if it has none. An end that is no part of a word is never open. */
    static Optional<PhrasePredicate> of(String text, boolean openStart, boolean openEnd) {
        List<String> words = IndexTokenizer.of(text);
        return words.isEmpty()
                ? Optional.empty()
                : Optional.of(new PhrasePredicate(
                        words,
                        openStart && IndexTokenizer.joins(text.codePointAt(0)),
                        openEnd && IndexTokenizer.joins(text.codePointBefore(text.length()))));
    }

    /** Excludes records whose body cannot contain this text, in any case. */
    static SearchPredicate hint(String substring) {
        return new Hint(new All(
                of(substring, true, true).<List<SearchPredicate>>map(List::of).orElse(List.of())));
    }

    @Override
    public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
        int last = words.size() - 1;
        List<BytesRef> whole = IntStream.rangeClosed(0, last)
                .filter(i -> !startsOpen(i) && !endsOpen(i))
                .mapToObj(i -> IndexTokenizer.term(words.get(i)))
                .toList();
        FixedBitSet found = segment.withPhrase(whole, within);
        if (openEnd && !startsOpen(last)) {
            found = withPart(segment, last, found);
        }
        FixedBitSet unsure = segment.none();
        if (openStart) {
            // The index lacks the end of a long word.
            unsure = segment.withKey(LuceneDocumentBuilder.LONG_WORD, "", found);
            found = withPart(segment, 0, found);
            found.or(unsure);
        }
        boolean isExact = (last == 0 || whole.size() == words.size())
                && words.stream().allMatch(word -> word.length() < IndexTokenizer.CHARS_MAX);
        return new Match(found, isExact ? unsure : found.clone());
    }

    private boolean startsOpen(int index) {
        return openStart && index == 0;
    }

    private boolean endsOpen(int index) {
        return openEnd && index == words.size() - 1;
    }

    private FixedBitSet withPart(LuceneSegmentSearcher segment, int index, FixedBitSet within) throws IOException {
        FixedBitSet found = segment.none();
        if (within.scanIsEmpty()) {
            return found;
        }
        BytesRef part = IndexTokenizer.term(words.get(index));
        segment.terms(LuceneDocumentBuilder.WORDS, startsOpen(index) ? new BytesRef() : part, (word, term) -> {
            if (!startsOpen(index) || (endsOpen(index) ? contains(word, part) : StringHelper.endsWith(word, part))) {
                segment.documents(term, within, found::set);
            }
        });
        return found;
    }

    private static boolean contains(BytesRef word, BytesRef part) {
        for (int at = word.offset; at + part.length <= word.offset + word.length; at++) {
            if (word.bytes[at] == part.bytes[0]
                    && Arrays.equals(word.bytes, at, at + part.length, part.bytes, 0, part.length)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean test(Found record) {
        return IndexTokenizer.textsOf(record.entry()).stream().anyMatch(this::isIn);
    }

    boolean isIn(String text) {
        List<String> all = IndexTokenizer.of(text);
        for (int start = 0; start + words.size() <= all.size(); start++) {
            int fitting = 0;
            while (fitting < words.size() && fits(fitting, all.get(start + fitting))) {
                fitting++;
            }
            if (fitting == words.size()) {
                return true;
            }
        }
        return false;
    }

    private boolean fits(int index, String word) {
        String wanted = words.get(index);
        if (startsOpen(index)) {
            return endsOpen(index) ? word.contains(wanted) : word.endsWith(wanted);
        }
        return endsOpen(index) ? word.startsWith(wanted) : word.equals(wanted);
    }
}
