package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.ValueType.SORTED_SET;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.data.collection.OffHeapMemberBuffer;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Executes SORT or SORT_RO in time slices: collects the elements with their weights (the BY values), sorts them, and
 * looks up the GET patterns. Weights and values are passed as a native address and a length, where -1 means missing.
 * Confined to one event loop; an instance is one command.
 */
final class RespSortCommand extends SortedResultCommand {
    /** Up to this many elements and lookups are handled in one step, so that all keys are read at the same moment. */
    private static final int ATOMIC_VALUES_MAX = 4096;

    private static final int PATTERNS_MAX = 1024;

    /** The number of bytes that a double holds exactly. */
    private static final int PREFIX_BYTES = 6;

    private final Options options;
    private final NativeByteString keyBuffer;
    private final SortPattern.ValueConsumer weightConsumer = this::addWeighted;
    private final SortPattern.ValueConsumer valueConsumer = this::appendValue;

    /** The result. Each value has a one-byte prefix, so that an empty entry can stand for a missing value. */
    private OffHeapMemberBuffer values = new OffHeapMemberBuffer();

    private SortPattern byPattern = SortPattern.ELEMENT;
    private boolean shouldSort;
    private boolean alpha;
    private boolean backwards;

    // The index of the first row to return.
    private long firstRow;
    private long rowCount;

    /** The number of source elements that are still to be read. */
    private long remainingElements;

    private static final class Options {
        final List<SortPattern> getPatterns = new ArrayList<>();
        SortPattern byPattern = SortPattern.ELEMENT;
        boolean shouldSort = true;
        boolean alpha;
        boolean descending;
        long offset;
        long limit = -1;

        /** The argument index of the STORE key; 0 if the result is not stored. */
        int destinationIndex;

        /** Parses one option, and returns the number of arguments consumed. */
        int parseOption(RespCommandContext request, int index, boolean mayStore) {
            int remaining = request.count() - index - 1;
            if (request.is(index, "ASC") || request.is(index, "DESC")) {
                descending = request.is(index, "DESC");
                return 1;
            }
            if (request.is(index, "ALPHA")) {
                alpha = true;
                return 1;
            }
            if (request.is(index, "LIMIT") && remaining >= 2) {
                offset = request.integer(index + 1);
                limit = request.integer(index + 2);
                return 3;
            }
            if (request.is(index, "STORE") && remaining >= 1 && mayStore) {
                destinationIndex = index + 1;
            } else if (request.is(index, "BY") && remaining >= 1) {
                byPattern = SortPattern.parse(request, index + 1, "BY");
                // A BY pattern without an asterisk turns sorting off.
                shouldSort &= byPattern.star() >= 0;
            } else if (request.is(index, "GET") && remaining >= 1) {
                if (getPatterns.size() == PATTERNS_MAX) {
                    throw new SynapException(
                            ErrorCode.LIMIT_REACHED, "SORT takes GET at most " + PATTERNS_MAX + " times");
                }
                getPatterns.add(SortPattern.parse(request, index + 1, "GET"));
            } else {
                throw CollectionArgumentParser.syntaxError();
            }
            return 2;
        }
    }

    private RespSortCommand(CollectionAccessor collections, Options options, NativeByteString keyBuffer) {
        super(collections, 1, 1, options.destinationIndex);
        this.options = options;
        this.keyBuffer = keyBuffer;
    }

    static void register(RespCommandTable table, CollectionAccessor collections) {
        NativeByteString keyBuffer = new NativeByteString();
        table.add(
                SortedSetDescriptors.SORT,
                request -> request.runResumable(
                        new RespSortCommand(collections, parse(request, /* mayStore= */ true), keyBuffer)));
        table.add(
                SortedSetDescriptors.SORT_RO,
                request -> request.runResumable(
                        new RespSortCommand(collections, parse(request, /* mayStore= */ false), keyBuffer)));
    }

    private static Options parse(RespCommandContext request, boolean mayStore) {
        Options options = new Options();
        for (int i = 2; i < request.count(); ) {
            i += options.parseOption(request, i, mayStore);
        }
        if (options.getPatterns.isEmpty()) {
            options.getPatterns.add(SortPattern.ELEMENT);
        }
        return options;
    }

    @Override
    protected CollectionCursor open(RespCommandContext request, int keyIndex) {
        ValueType type = typeOf(request, keyIndex);
        return collections.read(request, keyIndex, type == ValueType.LIST || type == ValueType.SET ? type : SORTED_SET);
    }

    @Override
    protected boolean advance(RespCommandContext request) {
        boolean isSingleStep = sources.getFirst().size() * (options.getPatterns.size() + 1) <= ATOMIC_VALUES_MAX;
        boolean done;
        do {
            done = super.advance(request);
        } while (isSingleStep && !done);
        return done;
    }

    @Override
    void begin(RespCommandContext request) {
        CollectionCursor items = sources.getFirst();
        long size = items.size();
        boolean isSet = size > 0 && items.type() == ValueType.SET;
        // A set's iteration order is not deterministic. As in Redis, it is sorted alphabetically despite "BY nosort" if
        // the result is stored or used in a script or transaction.
        boolean needsDeterministicOrder =
                !options.shouldSort && isSet && (options.destinationIndex > 0 || request.isAtomic());
        shouldSort = options.shouldSort || needsDeterministicOrder;
        alpha = options.alpha || needsDeterministicOrder;
        byPattern = needsDeterministicOrder ? SortPattern.ELEMENT : options.byPattern;
        backwards = !shouldSort && options.descending && !isSet;
        long skipped = Math.clamp(options.offset, 0, size);
        rowCount = options.limit < 0 ? size - skipped : Math.min(options.limit, size - skipped);
        if (options.destinationIndex > 0) {
            checkStoreSize(request, rowCount * options.getPatterns.size());
        }
        values.close();
        // Sorting needs all elements and applies LIMIT afterwards. Without sorting, only the LIMIT range is read.
        firstRow = shouldSort ? skipped : 0;
        remainingElements = shouldSort ? size : rowCount;
        if (remainingElements > 0) {
            var _ = items.seek(shouldSort ? 0 : backwards ? size - 1 - skipped : skipped);
        }
    }

    /** Reads one time slice of source elements. Returns true when all are read. */
    @Override
    boolean collect(RespCommandContext request) {
        CollectionCursor items = sources.getFirst();
        for (int i = 0; i < ITEMS_PER_STEP && remainingElements > 0; i++, remainingElements--) {
            if (shouldSort) {
                byPattern.lookUp(collections, request, items.member(), items.memberLength(), keyBuffer, weightConsumer);
            } else {
                rows.add(items, 0);
            }
            var _ = backwards ? items.previous() : items.next();
        }
        return remainingElements == 0;
    }

    /** Adds the current element with its weight. A missing weight counts as 0, or with ALPHA sorts before all texts. */
    private void addWeighted(long weightAddress, int length) {
        CollectionCursor items = sources.getFirst();
        double score = alpha ? alphaSortKey(weightAddress, length) : parseWeight(weightAddress, length);
        if (rows.mayBeInTopK(firstRow + rowCount, score, options.descending)) {
            rows.add(items, score, weightAddress, alpha && !byPattern.isElement() ? Math.max(0, length) : 0);
        }
    }

    /**
     * Packs the first bytes of a text into a number with the same order, so that most ALPHA comparisons need not read
     * the text; -1 for a missing value.
     */
    private static double alphaSortKey(long textAddress, int length) {
        long prefix = 0;
        for (int i = 0; i < PREFIX_BYTES; i++) {
            prefix = prefix << Byte.SIZE | (i < length ? RawMemory.getUnsignedByte(textAddress + i) : 0);
        }
        return length < 0 ? -1 : (double) prefix;
    }

    private static double parseWeight(long weightAddress, int length) {
        double score = length < 0 ? 0 : DoubleTextCodec.parseLeniently(weightAddress, length);
        // Only a literal infinity is accepted, not a number that overflows.
        if (Double.isNaN(Double.isInfinite(score) ? DoubleTextCodec.parse(weightAddress, length) : score)) {
            throw CollectionArgumentParser.error("One or more scores can't be converted into double");
        }
        return score;
    }

    /** Runs one time slice of sorting, and then of the GET lookups. Returns true when both are complete. */
    @Override
    boolean sort(RespCommandContext request) {
        // With ALPHA and BY, a row's score is only a prefix of its weight, so ties compare the full weight, which is
        // stored as the row's detail.
        SortBuffer.TieBreak ties =
                alpha && !byPattern.isElement() ? SortBuffer.TieBreak.BY_DETAIL : SortBuffer.TieBreak.BY_MEMBER;
        if (!(shouldSort ? rows.sortStep(ties, options.descending) : rows.indexStep())) {
            return false;
        }
        // The rows are in order. Resolve the GET patterns; the number of values so far identifies the next row and
        // pattern.
        int valuesPerRow = options.getPatterns.size();
        for (int i = 0; i < ITEMS_PER_STEP && values.size() < rowCount * valuesPerRow; i++) {
            long row = rows.row((int) firstRow + values.size() / valuesPerRow);
            options.getPatterns
                    .get(values.size() % valuesPerRow)
                    .lookUp(collections, request, row, OffHeapMemberBuffer.length(row), keyBuffer, valueConsumer);
        }
        return values.size() == rowCount * valuesPerRow;
    }

    private void appendValue(long valueAddress, int length) {
        RawMemory.copy(valueAddress, values.append(length + 1) + 1, Math.max(0, length));
    }

    @Override
    void store(RespCommandContext request) {
        LongSupplier valueIterator = values.iterator();
        store(request, ValueType.LIST, KeyspaceEventType.SORTSTORE, values.size(), out -> {
            long value = valueIterator.getAsLong();
            out.member(value + 1, Math.max(0, OffHeapMemberBuffer.length(value) - 1));
        });
    }

    @Override
    protected void finish(RespCommandContext request) {
        request.reply().array(values.size());
        // The reply takes ownership of the buffer, so close() must not free it.
        OffHeapMemberBuffer replyValues = values;
        values = new OffHeapMemberBuffer();
        replyValues.replyAndClose(request, (reply, value, length) -> {
            if (length == 0) {
                reply.nullBulk();
            } else {
                reply.bulk(value + 1, length - 1);
            }
        });
    }

    @Override
    public void close() {
        values.close();
        super.close();
    }
}
