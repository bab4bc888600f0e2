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
    /** Builds a phrase from the text; empty if it has no words. An end can be open only if it is a word character. */
    static Optional<PhrasePredicate> of(String text, boolean openStart, boolean openEnd) {
        List<String> words = IndexTokenizer.of(text);
        return words.isEmpty()
                ? Optional.empty()
                : Optional.of(new PhrasePredicate(
                        words,
                        openStart && IndexTokenizer.isWordPart(text.codePointAt(0)),
                        openEnd && IndexTokenizer.isWordPart(text.codePointBefore(text.length()))));
    }

    /** Returns a prefilter that excludes records whose body cannot contain the substring, ignoring case. */
    static SearchPredicate hint(String substring) {
        return new Hint(new All(of(substring, /* openStart= */ true, /* openEnd= */ true)
                .<List<SearchPredicate>>map(List::of)
                .orElse(List.of())));
    }

    @Override
    public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
        int last = words.size() - 1;
        List<BytesRef> exactTerms = IntStream.rangeClosed(0, last)
                .filter(i -> !startsOpen(i) && !endsOpen(i))
                .mapToObj(i -> IndexTokenizer.term(words.get(i)))
                .toList();
        FixedBitSet matches = segment.withPhrase(exactTerms, within);
        if (openEnd && !startsOpen(last)) {
            matches = withPartialWord(segment, last, matches);
        }
        FixedBitSet unverified = segment.emptyBitSet();
        if (openStart) {
            // Long words are truncated in the index, so their suffixes must be checked in the record.
            unverified = segment.withKey(LuceneDocumentBuilder.LONG_WORD, "", matches);
            matches = withPartialWord(segment, 0, matches);
            matches.or(unverified);
        }
        boolean isExact = (last == 0 || exactTerms.size() == words.size())
                && words.stream().allMatch(word -> word.length() < IndexTokenizer.CHARS_MAX);
        return new Match(matches, isExact ? unverified : matches.clone());
    }

    private boolean startsOpen(int index) {
        return openStart && index == 0;
    }

    private boolean endsOpen(int index) {
        return openEnd && index == words.size() - 1;
    }

    private FixedBitSet withPartialWord(LuceneSegmentSearcher segment, int index, FixedBitSet within)
            throws IOException {
        FixedBitSet matches = segment.emptyBitSet();
        if (within.scanIsEmpty()) {
            return matches;
        }
        BytesRef part = IndexTokenizer.term(words.get(index));
        segment.forEachTerm(LuceneDocumentBuilder.WORDS, startsOpen(index) ? new BytesRef() : part, (word, term) -> {
            if (!startsOpen(index) || (endsOpen(index) ? contains(word, part) : StringHelper.endsWith(word, part))) {
                segment.forEachDocument(term, within, matches::set);
            }
        });
        return matches;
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
            int matchedWords = 0;
            while (matchedWords < words.size() && matchesWord(matchedWords, all.get(start + matchedWords))) {
                matchedWords++;
            }
            if (matchedWords == words.size()) {
                return true;
            }
        }
        return false;
    }

    private boolean matchesWord(int index, String word) {
        String phraseWord = words.get(index);
        if (startsOpen(index)) {
            return endsOpen(index) ? word.contains(phraseWord) : word.endsWith(phraseWord);
        }
        return endsOpen(index) ? word.startsWith(phraseWord) : word.equals(phraseWord);
    }
}
