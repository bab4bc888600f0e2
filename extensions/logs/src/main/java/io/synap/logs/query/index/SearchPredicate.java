package io.synap.logs.query.index;

import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/** A predicate that a record must match. The index decides for most records, and {@link #test} for the others. */
interface SearchPredicate {
    /**
     * The result for one segment.
     *
     * @param candidates all documents that may match
     * @param unverified the candidates whose records must be read to decide
     */
    record Match(FixedBitSet candidates, FixedBitSet unverified) {
        FixedBitSet verified() {
            FixedBitSet verified = candidates.clone();
            verified.andNot(unverified);
            return verified;
        }
    }

    /** Evaluates the predicate on the index. Leaves {@code within} unchanged and returns fresh bit sets. */
    Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException;

    boolean test(Found record);

    /** A conjunction (AND). */
    record All(List<SearchPredicate> parts) implements SearchPredicate {
        @Override
        public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
            FixedBitSet candidates = within.clone();
            FixedBitSet unverified = segment.emptyBitSet();
            for (int i = 0; i < parts.size() && !candidates.scanIsEmpty(); i++) {
                segment.checkDeadline();
                Match part = parts.get(i).match(segment, candidates);
                candidates = part.candidates();
                unverified.or(part.unverified());
            }
            unverified.and(candidates);
            return new Match(candidates, unverified);
        }

        @Override
        public boolean test(Found record) {
            return parts.stream().allMatch(part -> part.test(record));
        }
    }

    /** A negation (NOT). */
    record Not(SearchPredicate part) implements SearchPredicate {
        @Override
        public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
            Match opposite = part.match(segment, within);
            FixedBitSet candidates = within.clone();
            candidates.andNot(opposite.verified());
            return new Match(candidates, opposite.unverified());
        }

        @Override
        public boolean test(Found record) {
            return !part.test(record);
        }
    }

    /** Returns a disjunction (OR), built by De Morgan's law. */
    static SearchPredicate any(List<SearchPredicate> parts) {
        return new Not(new All(parts.stream().<SearchPredicate>map(Not::new).toList()));
    }

    /** A condition that the index cannot evaluate, so every record is read. */
    record Unindexed(Predicate<Found> filter) implements SearchPredicate {
        @Override
        public Match match(LuceneSegmentSearcher segment, FixedBitSet within) {
            return new Match(within.clone(), within.clone());
        }

        @Override
        public boolean test(Found record) {
            return filter.test(record);
        }
    }

    /** A prefilter: excludes records that the index proves do not match, and accepts all others unverified. */
    record Hint(SearchPredicate part) implements SearchPredicate {
        @Override
        public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
            return new Match(part.match(segment, within).candidates(), segment.emptyBitSet());
        }

        @Override
        public boolean test(Found record) {
            return true;
        }
    }

    /** A condition on the labels of the stream. */
    record Labels(Predicate<SortedMap<String, String>> filter) implements SearchPredicate {
        @Override
        public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
            return new Match(
                    segment.withValue(
                            LuceneDocumentBuilder.STREAM,
                            stream -> filter.test(LuceneDocumentBuilder.labelsOf(stream)),
                            within),
                    segment.emptyBitSet());
        }

        @Override
        public boolean test(Found record) {
            return filter.test(record.labels());
        }
    }

    /**
     * A condition on the value of an indexed field.
     *
     * @param filter gets an empty text for no value
     * @param acceptedValues the values that pass, if they are known; otherwise the filter is tried on all values of the segment
     */
    record Value(
            String field,
            Predicate<String> filter,
            @Nullable Set<String> acceptedValues) implements SearchPredicate {
        static Value in(String field, Set<String> values) {
            return new Value(field, values::contains, values.contains("") ? null : values);
        }

        @Override
        public Match match(LuceneSegmentSearcher segment, FixedBitSet within) throws IOException {
            // A missing value has no index term. If the filter accepts it, find the documents that fail and take the
            // complement.
            boolean matchesMissingValue = filter.test("");
            FixedBitSet matches = acceptedValues == null
                    ? segment.withValue(field, matchesMissingValue ? filter.negate() : filter, within)
                    : segment.withAnyKey(field, acceptedValues, within);
            if (matchesMissingValue) {
                matches.xor(within);
            }
            FixedBitSet unverified = unindexed(segment, field, within);
            matches.or(unverified);
            return new Match(matches, unverified);
        }

        /** The documents that can have a value which is not indexed. */
        static FixedBitSet unindexed(LuceneSegmentSearcher segment, String field, FixedBitSet within)
                throws IOException {
            // An empty indexed value marks a value that was too long to index.
            FixedBitSet matches = segment.withKey(field, "", within);
            if (field.startsWith(ListQuerySchema.ATTRIBUTE_PREFIX)) {
                matches.or(segment.withKey(LuceneDocumentBuilder.MORE_ATTRIBUTES, "", within));
            }
            return matches;
        }

        @Override
        public boolean test(Found record) {
            return filter.test(LogRecordQuery.FIELDS.textOf(field, record));
        }
    }
}
