package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.ValueType.SORTED_SET;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.data.collection.OffHeapMemberBuffer;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.DoubleBinaryOperator;

/** The union, intersection or difference of sorted sets and sets. Confined to one event loop; an instance is one command. */
final class RespSortedSetAlgebraCommand extends SortedResultCommand {
    private enum Kind {
        ZUNION,
        ZINTER,
        ZDIFF
    }

    private enum OutputMode {
        REPLIED,
        STORED,
        COUNTED
    }

    private enum Aggregate implements DoubleBinaryOperator {
        SUM,
        MIN,
        MAX,
        /** The sum of the weights; scores are ignored. */
        COUNT;

        @Override
        public double applyAsDouble(double accumulated, double score) {
            return switch (this) {
                case SUM, COUNT -> nanToZero(accumulated + score);
                case MIN -> score < accumulated ? score : accumulated;
                case MAX -> score > accumulated ? score : accumulated;
            };
        }
    }

    /** A key with the factor of its scores. Members of a set have the score 1. */
    private record Input(CollectionCursor items, double weight) {
        double score(Aggregate aggregate) {
            return weight * (aggregate == Aggregate.COUNT || items.type() == ValueType.SET ? 1 : items.score());
        }
    }

    private final Kind kind;
    private final OutputMode outputMode;
    private final int firstOption;
    private final List<Input> inputs = new ArrayList<>();
    private Aggregate aggregate = Aggregate.SUM;
    private boolean withScores;

    /** The LIMIT of ZINTERCARD; 0 for none. */
    private long countMax;

    private long matchCount;

    /** The index of the input that is being iterated. */
    private int currentInputIndex;

    private boolean hasMember;

    /**
     * The index of the input in which the current member is looked up next. {@link #score} is that member's score so
     * far.
     */
    private int probeIndex;

    private double score;

    private RespSortedSetAlgebraCommand(
            CollectionAccessor collections, Kind kind, OutputMode outputMode, int firstKey, int lastKey) {
        super(collections, firstKey, lastKey, outputMode == OutputMode.STORED ? 1 : 0);
        this.kind = kind;
        this.outputMode = outputMode;
        this.firstOption = lastKey + 1;
    }

    static void register(RespCommandTable table, CollectionAccessor collections) {
        table.add(
                SortedSetDescriptors.ZUNION, request -> execute(collections, request, Kind.ZUNION, OutputMode.REPLIED));
        table.add(
                SortedSetDescriptors.ZUNIONSTORE,
                request -> execute(collections, request, Kind.ZUNION, OutputMode.STORED));
        table.add(
                SortedSetDescriptors.ZINTER, request -> execute(collections, request, Kind.ZINTER, OutputMode.REPLIED));
        table.add(
                SortedSetDescriptors.ZINTERSTORE,
                request -> execute(collections, request, Kind.ZINTER, OutputMode.STORED));
        table.add(SortedSetDescriptors.ZDIFF, request -> execute(collections, request, Kind.ZDIFF, OutputMode.REPLIED));
        table.add(
                SortedSetDescriptors.ZDIFFSTORE,
                request -> execute(collections, request, Kind.ZDIFF, OutputMode.STORED));
        table.add(
                SortedSetDescriptors.ZINTERCARD,
                request -> execute(collections, request, Kind.ZINTER, OutputMode.COUNTED));
    }

    private static void execute(
            CollectionAccessor collections, RespCommandContext request, Kind kind, OutputMode outputMode) {
        int index = outputMode == OutputMode.STORED ? 2 : 1;
        long count = request.integer(index);
        if (count < 1) {
            throw CollectionArgumentParser.error("at least 1 input key is needed for '" + request.name() + "' command");
        }
        if (count >= request.count() - index) {
            throw CollectionArgumentParser.syntaxError();
        }
        request.runResumable(
                new RespSortedSetAlgebraCommand(collections, kind, outputMode, index + 1, index + (int) count));
    }

    @Override
    protected CollectionCursor open(RespCommandContext request, int keyIndex) {
        return collections.read(
                request, keyIndex, typeOf(request, keyIndex) == ValueType.SET ? ValueType.SET : SORTED_SET);
    }

    @Override
    void begin(RespCommandContext request) {
        inputs.clear();
        sources.forEach(items -> inputs.add(new Input(items, 1)));
        for (int i = firstOption; i < request.count(); ) {
            i += readOption(request, i);
        }
        if (kind != Kind.ZDIFF) {
            // Redis adds the scores in this order, on which the rounding depends.
            inputs.sort(Comparator.comparingLong(input -> input.items().size()));
        }
        if (kind == Kind.ZUNION) {
            rows.presizeForMerge(inputs.getLast().items().size());
        }
        currentInputIndex = 0;
        probeIndex = 0;
        hasMember = inputs.getFirst().items().seek(0);
    }

    /** Parses one option, and returns the number of arguments consumed. */
    private int readOption(RespCommandContext request, int index) {
        int remaining = request.count() - index - 1;
        boolean acceptsWeights = kind != Kind.ZDIFF && outputMode != OutputMode.COUNTED;
        if (acceptsWeights && remaining >= inputs.size() && request.is(index, "WEIGHTS")) {
            for (int i = 0; i < inputs.size(); i++) {
                double weight = DoubleTextCodec.parse(request.address(index + 1 + i), request.length(index + 1 + i));
                if (Double.isNaN(weight)) {
                    throw CollectionArgumentParser.error("weight value is not a float");
                }
                inputs.set(i, new Input(sources.get(i), weight));
            }
            return 1 + inputs.size();
        }
        if (acceptsWeights && remaining >= 1 && request.is(index, "AGGREGATE")) {
            aggregate = Arrays.stream(Aggregate.values())
                    .filter(candidate -> request.is(index + 1, candidate.name()))
                    .findFirst()
                    .orElseThrow(CollectionArgumentParser::syntaxError);
            return 2;
        }
        if (outputMode == OutputMode.COUNTED && remaining >= 1 && request.is(index, "LIMIT")) {
            countMax = CollectionArgumentParser.atLeast(request, index + 1, 0, "LIMIT can't be negative");
            return 2;
        }
        if (outputMode == OutputMode.REPLIED && request.is(index, "WITHSCORES")) {
            withScores = true;
            return 1;
        }
        throw CollectionArgumentParser.syntaxError();
    }

    /** Replaces NaN, which results from adding opposite infinities or multiplying an infinity by 0. */
    private static double nanToZero(double score) {
        return Double.isNaN(score) ? 0 : score;
    }

    @Override
    boolean collect(RespCommandContext request) {
        if (outputMode == OutputMode.STORED) {
            checkStoreSize(request, rows.size());
        }
        for (int i = 0; i < ITEMS_PER_STEP; i++) {
            // A union iterates over every input and merges the scores. An intersection or difference iterates over the
            // first input only, and probes the others.
            Input input = inputs.get(currentInputIndex);
            if (!hasMember) {
                if (kind != Kind.ZUNION || ++currentInputIndex == inputs.size()) {
                    return true;
                }
                hasMember = inputs.get(currentInputIndex).items().seek(0);
            } else if (kind == Kind.ZUNION) {
                rows.merge(input.items(), nanToZero(input.score(aggregate)), aggregate);
                hasMember = input.items().next();
            } else if (!probeNext(input.items())) {
                probeIndex = 0;
                hasMember = (countMax == 0 || matchCount < countMax)
                        && input.items().next();
            }
        }
        return false;
    }

    /**
     * Looks the current member up in the next input. ZINTER drops the member if it is missing there, and ZDIFF if it is
     * present; after the last input it joins the result. Returns whether more inputs must be probed.
     */
    private boolean probeNext(CollectionCursor firstInputCursor) {
        Input input = inputs.get(probeIndex);
        if (probeIndex == 0) {
            score = nanToZero(input.score(aggregate));
        } else if (input.items().find(firstInputCursor.member(), firstInputCursor.memberLength())
                != (kind == Kind.ZINTER)) {
            return false;
        } else if (kind == Kind.ZINTER) {
            score = aggregate.applyAsDouble(score, input.score(aggregate));
        }
        if (++probeIndex < inputs.size()) {
            return true;
        }
        if (outputMode == OutputMode.COUNTED) {
            matchCount++;
        } else {
            rows.add(firstInputCursor, score);
        }
        return false;
    }

    @Override
    boolean sort(RespCommandContext request) {
        return rows.sortStep(SortBuffer.TieBreak.BY_MEMBER, /* descending= */ false);
    }

    @Override
    void store(RespCommandContext request) {
        storeRows(request, KeyspaceEventType.valueOf(kind + "STORE"), rows.size(), SortBuffer::score);
    }

    @Override
    protected void finish(RespCommandContext request) {
        if (outputMode == OutputMode.COUNTED) {
            request.reply().integer(matchCount);
        } else {
            var _ = RespSortedSetCommands.beginList(request.reply(), rows.size(), withScores);
            reply(request, rows.size(), this::write);
        }
    }

    private void write(RespReplyEncoder reply, long row) {
        if (withScores && reply.isResp3()) {
            reply.array(2);
        }
        reply.bulk(row, OffHeapMemberBuffer.length(row));
        if (withScores) {
            reply.doubleValue(SortBuffer.score(row));
        }
    }
}
