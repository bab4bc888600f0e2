package io.synap.server.data.collection.sorted;

import static io.synap.protocol.operation.ValueType.SORTED_SET;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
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

/** SORT and SORT_RO. Confined to one event loop; an instance is one command. */
final class RespSortCommand extends SortedResultCommand {
    /** A command with no more elements and lookups runs in one step, so that it reads all keys at the same moment. */
    private static final int ATOMIC_VALUES_MAX = 4096;

    private static final int PATTERNS_MAX = 1024;

    /** So many bytes fit into a double exactly. */
    private static final int PREFIX_BYTES = 6;

    private final Options options;
    private final NativeByteString name;
    private final SortPattern.Found weigh = this::weigh;
    private final SortPattern.Found keep = this::keep;

    /** The result. Each value follows one byte; a missing one is empty. */
    private OffHeapMemberBuffer values = new OffHeapMemberBuffer();

    private SortPattern by = SortPattern.ELEMENT;
    private boolean sorts;
    private boolean alpha;
    private boolean backwards;

    // The places of the wanted rows, and how many elements are still to be read.
    private long first;
    private long count;
    private long unread;

    private static final class Options {
        final List<SortPattern> gets = new ArrayList<>();
        SortPattern by = SortPattern.ELEMENT;
        boolean sorts = true;
        boolean alpha;
        boolean descending;
        long offset;
        long limit = -1;
        int destination;

        /** Returns the number of arguments that it has read. */
        int read(RespCommandContext request, int at, boolean mayStore) {
            int rest = request.count() - at - 1;
            if (request.is(at, "ASC") || request.is(at, "DESC")) {
                descending = request.is(at, "DESC");
                return 1;
            }
            if (request.is(at, "ALPHA")) {
                alpha = true;
                return 1;
            }
            if (request.is(at, "LIMIT") && rest >= 2) {
                offset = request.integer(at + 1);
                limit = request.integer(at + 2);
                return 3;
            }
            if (request.is(at, "STORE") && rest >= 1 && mayStore) {
                destination = at + 1;
            } else if (request.is(at, "BY") && rest >= 1) {
                by = SortPattern.parse(request, at + 1, "BY");
                sorts &= by.star() >= 0;
            } else if (request.is(at, "GET") && rest >= 1) {
                if (gets.size() == PATTERNS_MAX) {
                    throw new SynapException(
                            ErrorCode.LIMIT_REACHED, "SORT takes GET at most " + PATTERNS_MAX + " times");
                }
                gets.add(SortPattern.parse(request, at + 1, "GET"));
            } else {
                throw CollectionArgumentParser.syntax();
            }
            return 2;
        }
    }

    private RespSortCommand(CollectionAccessor keys, Options options, NativeByteString name) {
        super(keys, 1, 1, options.destination);
        this.options = options;
        this.name = name;
    }

    static void register(RespCommandTable table, CollectionAccessor keys) {
        NativeByteString name = new NativeByteString();
        table.add(
                SortedSetDescriptors.SORT,
                request -> request.run(new RespSortCommand(keys, parse(request, true), name)));
        table.add(
                SortedSetDescriptors.SORT_RO,
                request -> request.run(new RespSortCommand(keys, parse(request, false), name)));
    }

    private static Options parse(RespCommandContext request, boolean mayStore) {
        Options options = new Options();
        for (int i = 2; i < request.count(); ) {
            i += options.read(request, i, mayStore);
        }
        if (options.gets.isEmpty()) {
            options.gets.add(SortPattern.ELEMENT);
        }
        return options;
    }

    @Override
    protected CollectionCursor open(RespCommandContext request, int key) {
        ValueType type = typeOf(request, key);
        return keys.read(request, key, type == ValueType.LIST || type == ValueType.SET ? type : SORTED_SET);
    }

    @Override
    protected boolean advance(RespCommandContext request) {
        boolean atOnce = sources.getFirst().size() * (options.gets.size() + 1) <= ATOMIC_VALUES_MAX;
        boolean done;
        do {
            done = super.advance(request);
        } while (atOnce && !done);
        return done;
    }

    @Override
    void begin(RespCommandContext request) {
        CollectionCursor items = sources.getFirst();
        long size = items.size();
        boolean isSet = size > 0 && items.type() == ValueType.SET;
        // A set has no order of its own that a stored list or a script could rely on.
        boolean needsOrder = !options.sorts && isSet && (options.destination > 0 || request.isAtomic());
        sorts = options.sorts || needsOrder;
        alpha = options.alpha || needsOrder;
        by = needsOrder ? SortPattern.ELEMENT : options.by;
        backwards = !sorts && options.descending && !isSet;
        long skipped = Math.clamp(options.offset, 0, size);
        count = options.limit < 0 ? size - skipped : Math.min(options.limit, size - skipped);
        if (options.destination > 0) {
            checkStored(request, count * options.gets.size());
        }
        values.close();
        first = sorts ? skipped : 0;
        unread = sorts ? size : count;
        if (unread > 0) {
            var _ = items.seek(sorts ? 0 : backwards ? size - 1 - skipped : skipped);
        }
    }

    @Override
    boolean collect(RespCommandContext request) {
        CollectionCursor items = sources.getFirst();
        for (int i = 0; i < ITEMS && unread > 0; i++, unread--) {
            if (sorts) {
                by.lookUp(keys, request, items.member(), items.memberLength(), name, weigh);
            } else {
                rows.add(items, 0);
            }
            var _ = backwards ? items.previous() : items.next();
        }
        return unread == 0;
    }

    /** Adds the present element with its weight. A missing one is 0, or comes before all texts. */
    private void weigh(long weight, int length) {
        CollectionCursor items = sources.getFirst();
        double score = alpha ? prefix(weight, length) : number(weight, length);
        if (rows.mayBeAmong(first + count, score, options.descending)) {
            rows.add(items, score, weight, alpha && !by.isElement() ? Math.max(0, length) : 0);
        }
    }

    /** The first bytes of a text as a number, which decides most comparisons. */
    private static double prefix(long text, int length) {
        long prefix = 0;
        for (int i = 0; i < PREFIX_BYTES; i++) {
            prefix = prefix << Byte.SIZE | (i < length ? RawMemory.getUnsignedByte(text + i) : 0);
        }
        return length < 0 ? -1 : (double) prefix;
    }

    private static double number(long weight, int length) {
        double score = length < 0 ? 0 : DoubleTextCodec.parseLeniently(weight, length);
        // Only the word is an infinity here, not a number that is too large.
        if (Double.isNaN(Double.isInfinite(score) ? DoubleTextCodec.parse(weight, length) : score)) {
            throw CollectionArgumentParser.error("One or more scores can't be converted into double");
        }
        return score;
    }

    @Override
    boolean sort(RespCommandContext request) {
        SortBuffer.TieBreak ties =
                alpha && !by.isElement() ? SortBuffer.TieBreak.BY_DETAIL : SortBuffer.TieBreak.BY_MEMBER;
        if (!(sorts ? rows.sortSome(ties, options.descending) : rows.listSome())) {
            return false;
        }
        int width = options.gets.size();
        for (int i = 0; i < ITEMS && values.size() < count * width; i++) {
            long row = rows.row((int) first + values.size() / width);
            options.gets
                    .get(values.size() % width)
                    .lookUp(keys, request, row, OffHeapMemberBuffer.length(row), name, keep);
        }
        return values.size() == count * width;
    }

    private void keep(long value, int length) {
        RawMemory.copy(value, values.append(length + 1) + 1, Math.max(0, length));
    }

    @Override
    void store(RespCommandContext request) {
        LongSupplier stored = values.iterator();
        store(request, ValueType.LIST, KeyspaceEventType.SORTSTORE, values.size(), out -> {
            long value = stored.getAsLong();
            out.member(value + 1, Math.max(0, OffHeapMemberBuffer.length(value) - 1));
        });
    }

    @Override
    protected void finish(RespCommandContext request) {
        request.reply().array(values.size());
        OffHeapMemberBuffer replied = values;
        values = new OffHeapMemberBuffer();
        replied.stream(request, (reply, value, length) -> {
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
