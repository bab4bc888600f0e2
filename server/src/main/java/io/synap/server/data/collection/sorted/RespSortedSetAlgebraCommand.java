package io.synap.server.data.collection.sorted;

import static io.synap.protocol.operation.ValueType.SORTED_SET;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.operation.ValueType;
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

    private enum Result {
        REPLIED,
        STORED,
        COUNTED
    }

    private enum Aggregate implements DoubleBinaryOperator {
        SUM,
        MIN,
        MAX;

        @Override
        public double applyAsDouble(double before, double score) {
            return switch (this) {
                case SUM -> orZero(before + score);
                case MIN -> score < before ? score : before;
                case MAX -> score > before ? score : before;
            };
        }
    }

    /** A key with the factor of its scores. Members of a set have the score 1. */
    private record Input(CollectionCursor items, double weight) {
        double score() {
            return weight * (items.type() == ValueType.SET ? 1 : items.score());
        }
    }

    private final Kind kind;
    private final Result result;
    private final int firstOption;
    private final List<Input> inputs = new ArrayList<>();
    private Aggregate aggregate = Aggregate.SUM;
    private boolean withScores;
    private long countMax;
    private long counted;

    /** The input whose members are visited. */
    private int visited;

    private boolean hasMember;

    /** The input in which the present member is looked up next, and its score so far. */
    private int probeIndex;

    private double score;

    private RespSortedSetAlgebraCommand(CollectionAccessor keys, Kind kind, Result result, int firstKey, int lastKey) {
        super(keys, firstKey, lastKey, result == Result.STORED ? 1 : 0);
        this.kind = kind;
        this.result = result;
        this.firstOption = lastKey + 1;
    }

    static void register(RespCommandTable table, CollectionAccessor keys) {
        table.add(SortedSetDescriptors.ZUNION, request -> execute(keys, request, Kind.ZUNION, Result.REPLIED));
        table.add(SortedSetDescriptors.ZUNIONSTORE, request -> execute(keys, request, Kind.ZUNION, Result.STORED));
        table.add(SortedSetDescriptors.ZINTER, request -> execute(keys, request, Kind.ZINTER, Result.REPLIED));
        table.add(SortedSetDescriptors.ZINTERSTORE, request -> execute(keys, request, Kind.ZINTER, Result.STORED));
        table.add(SortedSetDescriptors.ZDIFF, request -> execute(keys, request, Kind.ZDIFF, Result.REPLIED));
        table.add(SortedSetDescriptors.ZDIFFSTORE, request -> execute(keys, request, Kind.ZDIFF, Result.STORED));
        table.add(SortedSetDescriptors.ZINTERCARD, request -> execute(keys, request, Kind.ZINTER, Result.COUNTED));
    }

    private static void execute(CollectionAccessor keys, RespCommandContext request, Kind kind, Result result) {
        int at = result == Result.STORED ? 2 : 1;
        long count = request.integer(at);
        if (count < 1) {
            throw CollectionArgumentParser.error("at least 1 input key is needed for '" + request.name() + "' command");
        }
        if (count >= request.count() - at) {
            throw CollectionArgumentParser.syntax();
        }
        request.run(new RespSortedSetAlgebraCommand(keys, kind, result, at + 1, at + (int) count));
    }

    @Override
    protected CollectionCursor open(RespCommandContext request, int key) {
        return keys.read(request, key, typeOf(request, key) == ValueType.SET ? ValueType.SET : SORTED_SET);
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
            rows.expectMerged(inputs.getLast().items().size());
        }
        visited = 0;
        probeIndex = 0;
        hasMember = inputs.getFirst().items().seek(0);
    }

    /** Returns the number of arguments that it has read. */
    private int readOption(RespCommandContext request, int at) {
        int rest = request.count() - at - 1;
        boolean weighs = kind != Kind.ZDIFF && result != Result.COUNTED;
        if (weighs && rest >= inputs.size() && request.is(at, "WEIGHTS")) {
            for (int i = 0; i < inputs.size(); i++) {
                double weight = DoubleTextCodec.parse(request.address(at + 1 + i), request.length(at + 1 + i));
                if (Double.isNaN(weight)) {
                    throw CollectionArgumentParser.error("weight value is not a float");
                }
                inputs.set(i, new Input(sources.get(i), weight));
            }
            return 1 + inputs.size();
        }
        if (weighs && rest >= 1 && request.is(at, "AGGREGATE")) {
            aggregate = Arrays.stream(Aggregate.values())
                    .filter(each -> request.is(at + 1, each.name()))
                    .findFirst()
                    .orElseThrow(CollectionArgumentParser::syntax);
            return 2;
        }
        if (result == Result.COUNTED && rest >= 1 && request.is(at, "LIMIT")) {
            countMax = CollectionArgumentParser.atLeast(request, at + 1, 0, "LIMIT can't be negative");
            return 2;
        }
        if (result == Result.REPLIED && request.is(at, "WITHSCORES")) {
            withScores = true;
            return 1;
        }
        throw CollectionArgumentParser.syntax();
    }

    /** Infinities can add up to NaN, or be multiplied by 0. */
    private static double orZero(double score) {
        return Double.isNaN(score) ? 0 : score;
    }

    @Override
    boolean collect(RespCommandContext request) {
        if (result == Result.STORED) {
            checkStored(request, rows.size());
        }
        for (int i = 0; i < ITEMS; i++) {
            Input input = inputs.get(visited);
            if (!hasMember) {
                if (kind != Kind.ZUNION || ++visited == inputs.size()) {
                    return true;
                }
                hasMember = inputs.get(visited).items().seek(0);
            } else if (kind == Kind.ZUNION) {
                rows.merge(input.items(), orZero(input.score()), aggregate);
                hasMember = input.items().next();
            } else if (!probeNext(input.items())) {
                probeIndex = 0;
                hasMember =
                        (countMax == 0 || counted < countMax) && input.items().next();
            }
        }
        return false;
    }

    /** Looks for the present member in one input, and takes it after the last. Returns whether further inputs have to be asked. */
    private boolean probeNext(CollectionCursor first) {
        Input input = inputs.get(probeIndex);
        if (probeIndex == 0) {
            score = orZero(input.score());
        } else if (input.items().find(first.member(), first.memberLength()) != (kind == Kind.ZINTER)) {
            return false;
        } else if (kind == Kind.ZINTER) {
            score = aggregate.applyAsDouble(score, input.score());
        }
        if (++probeIndex < inputs.size()) {
            return true;
        }
        if (result == Result.COUNTED) {
            counted++;
        } else {
            rows.add(first, score);
        }
        return false;
    }

    @Override
    boolean sort(RespCommandContext request) {
        return rows.sortSome(SortBuffer.TieBreak.BY_MEMBER, false);
    }

    @Override
    void store(RespCommandContext request) {
        storeRows(request, KeyspaceEventType.valueOf(kind + "STORE"), rows.size(), SortBuffer::score);
    }

    @Override
    protected void finish(RespCommandContext request) {
        if (result == Result.COUNTED) {
            request.reply().integer(counted);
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
            reply.real(SortBuffer.score(row));
        }
    }
}
