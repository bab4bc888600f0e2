package io.synap.logs.query.index;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One search, over the index as it was at its start. If its time is over or the index is damaged, a method returns early and the
 * search {@link #isPartial}. Confined to one thread, which may wait. It must be closed.
 */
public final class LogIndexSearch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogIndexSearch.class);

    /** Is given records that are counted, in no order. */
    public interface Counter {
        /** @param bytes of the body */
        void add(long timeNanos, long bytes);

        /** Counts records whose times are from one to another. False if it needs them one by one. */
        default boolean addAll(long firstNanos, long lastNanos, int count) {
            return false;
        }
    }

    /** Is given the records in the order of their times. */
    public interface Reader {
        /** Returns whether it wants more. */
        boolean read(Found record, SearchHit hit);
    }

    private interface PartWork {
        void run(SliceSearcher.SegmentCandidates part) throws IOException;
    }

    private interface Work {
        void run() throws IOException;
    }

    private final LogSearchCriteria criteria;
    private final long deadlineNanos;
    private final IndexRefreshCoordinator refreshCoordinator;
    private final LogIndexLag lag;
    private final boolean isIncomplete;
    private final SearchHitFetcher fetcher;
    /** Those that can have records of the search. The newest first, so that a partial count has those. */
    private final List<SliceSearcher> slices;

    private boolean isTimedOut;
    private boolean isDamaged;
    private @Nullable SearchHit reached;

    /**
     * A search's scope in its project.
     *
     * @param isIncomplete whether the slices can lack records of the search for another reason than the usual delay
     */
    record Scope(LogProjectRooms rooms, ProjectCoverage coverage, LogIndexLag lag, boolean isIncomplete) {}

    LogIndexSearch(SliceSearcher.Filter filter, Scope scope, IndexRefreshCoordinator refreshCoordinator) {
        this.criteria = filter.criteria();
        this.deadlineNanos = filter.deadlineNanos();
        this.refreshCoordinator = refreshCoordinator;
        this.lag = scope.lag();
        this.isIncomplete = scope.isIncomplete();
        this.fetcher = new SearchHitFetcher(scope.rooms());
        this.slices = scope.coverage().slices().reversed().stream()
                .filter(each -> criteria.fromNanos < criteria.toNanos
                        && each.range().next() > filter.firstOffset()
                        && each.range().overlapsTimes(criteria.fromNanos, criteria.toNanos))
                .map(each -> new SliceSearcher(each, filter, refreshCoordinator.readers))
                .toList();
    }

    private void forEachPart(PartWork work) {
        guarded(() -> {
            for (SliceSearcher slice : slices) {
                for (SliceSearcher.SegmentCandidates part : slice.open()) {
                    work.run(part);
                }
                slice.close();
            }
        });
    }

    private void guarded(Work work) {
        try {
            if (!isTimedOut && !isDamaged) {
                work.run();
            }
        } catch (LuceneSegmentSearcher.SearchTimeout e) {
            isTimedOut = true;
        } catch (IOException | InternalError e) {
            damaged(e);
        } catch (RuntimeException | AssertionError e) {
            // Damaged files can make Lucene fail in any way. It never calls the code of the caller.
            if (Stream.of(e.getStackTrace())
                            .noneMatch(frame -> frame.getClassName().startsWith("org.apache.lucene."))
                    && !(e instanceof IndexOutOfBoundsException)) {
                throw e;
            }
            damaged(e);
        } finally {
            close();
        }
    }

    private void damaged(Throwable failure) {
        LOG.warn("a search has failed, so the index is checked", failure);
        isDamaged = true;
        slices.stream()
                .filter(SliceSearcher::isInUse)
                .forEach(each -> each.slice.partition().markSuspect());
        refreshCoordinator.requestIntegrityCheck();
    }

    public LogIndexLag lag() {
        return isDamaged
                ? new LogIndexLag(
                        lag.status().with(LogIndexStatus.State.STARTING, "the index cannot be read, and is checked"),
                        lag.batches(),
                        lag.millis())
                : lag;
    }

    /** Whether its time was over before it had examined all records. */
    public boolean isTimedOut() {
        return isTimedOut;
    }

    /** Whether records can be missing for another reason than the usual delay of the index. */
    public boolean isPartial() {
        return isTimedOut || isDamaged || isIncomplete;
    }

    /** The last record that {@link #read} has examined; null if there is none. */
    public @Nullable SearchHit reached() {
        return reached;
    }

    /** @param after null to start with the first record */
    public void read(boolean newestFirst, @Nullable SearchHit after, Reader reader) {
        guarded(() -> {
            TimeOrderedHitIterator order = new TimeOrderedHitIterator(slices, newestFirst, after);
            for (List<TimeOrderedHitIterator.Next> all = order.next(fetcher.prefetchCount());
                    !all.isEmpty();
                    all = order.next(fetcher.prefetchCount())) {
                fetcher.expect(all.stream().map(each -> each.hit().position()).toList());
                for (TimeOrderedHitIterator.Next each : all) {
                    // A query can take seconds for one record. The first is always read, so that a cursor advances.
                    if (reached != null) {
                        LuceneSegmentSearcher.checkTime(deadlineNanos);
                    }
                    Found record = fetcher.get(each.hit().position());
                    reached = each.hit();
                    if (record != null
                            && (!each.isUnverified() || criteria.searchPredicate.test(record))
                            && !reader.read(record, each.hit())) {
                        return;
                    }
                }
            }
        });
    }

    public long count() {
        long[] count = {0};
        forEachPart(part -> {
            count[0] += part.match().verified().cardinality();
            readEach(part, part.match().unverified(), record -> count[0]++);
        });
        return count[0];
    }

    /** Two times, both included. It is empty if the first is later. */
    public record Span(long firstNanos, long lastNanos) {}

    /** The range of the search. Where that is open, it ends with the records that can pass. */
    public Span span() {
        Span span = new Span(
                criteria.fromNanos == Long.MIN_VALUE ? outermost(false) : criteria.fromNanos,
                criteria.toNanos == Long.MAX_VALUE ? outermost(true) : criteria.toNanos - 1);
        return span.firstNanos() > span.lastNanos() || isTimedOut || isDamaged ? new Span(0, -1) : span;
    }

    private long outermost(boolean newest) {
        long[] time = {newest ? Long.MIN_VALUE : Long.MAX_VALUE};
        guarded(() -> new TimeOrderedHitIterator(slices, newest, null)
                .next(1)
                .forEach(first -> time[0] = first.hit().timeNanos()));
        return time[0];
    }

    /**
     * Counts the records by the value of a field.
     *
     * @param counters gets an empty text for no value, and can be asked several times for a value
     * @throws SynapException INVALID_ARGUMENT if records have no such field
     */
    public void countBy(String field, Function<String, Counter> counters) {
        if (!LuceneDocumentBuilder.isIndexed(field)) {
            throw ExtensionRequest.invalid("'" + field + "' is no field to group by; use "
                    + String.join(", ", LuceneDocumentBuilder.FIELDS) + " or " + ListQuerySchema.ATTRIBUTES + "NAME");
        }
        countBy(field, record -> LogRecordQuery.FIELDS.textOf(field, record), counters);
    }

    /** Counts the records by the labels of their streams. */
    public void countByStream(Function<SortedMap<String, String>, Counter> counters) {
        countBy(
                LuceneDocumentBuilder.STREAM,
                record -> LuceneDocumentBuilder.streamOf(record.labels()),
                stream -> counters.apply(LuceneDocumentBuilder.labelsOf(stream)));
    }

    private void countBy(String key, Function<Found, String> valueOf, Function<String, Counter> counters) {
        forEachPart(part -> {
            LuceneSegmentSearcher segment = part.segment;
            FixedBitSet unsure =
                    SearchPredicate.Value.unindexed(segment, key, part.match().candidates());
            unsure.or(part.match().unverified());
            FixedBitSet left = part.match().candidates().clone();
            left.andNot(unsure);
            if (!left.scanIsEmpty()) {
                new LuceneFacetCounter(segment).countBy(key, left, counters);
            }
            readEach(
                    part,
                    unsure,
                    record -> counters.apply(valueOf.apply(record))
                            .add(record.timeNanos(), LuceneDocumentBuilder.bytesOf(record)));
        });
    }

    /** Reads the records of some documents, and gives those that pass. */
    private void readEach(SliceSearcher.SegmentCandidates part, FixedBitSet documents, Consumer<Found> passing) throws IOException {
        NumericDocValues places = part.segment.numbers(LuceneDocumentBuilder.PLACE);
        for (int at = LuceneSegmentSearcher.next(documents, 0); at < documents.length(); ) {
            List<Long> next = new ArrayList<>();
            for (int count = fetcher.prefetchCount();
                    next.size() < count && at < documents.length();
                    at = LuceneSegmentSearcher.next(documents, at + 1)) {
                next.add(LuceneSegmentSearcher.number(places, at));
            }
            fetcher.expect(next);
            for (long place : next) {
                part.segment.checkTime();
                Found record = fetcher.get(place);
                if (record != null && criteria.searchPredicate.test(record)) {
                    passing.accept(record);
                }
            }
        }
    }

    @Override
    public void close() {
        slices.forEach(SliceSearcher::close);
    }
}
