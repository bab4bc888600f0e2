package io.synap.server.data.collection.json;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** The result of {@code hash.stats} and its like. It visits all keys, in slices. Confined to one event loop. */
final class CollectionStatsScan implements SlicedReplyWriter {
    private static final byte[] SKETCH = JsonToRespTranslator.ascii("HYLL");
    private static final int STEP_KEYS = 32;

    private final CommandSpec spec;
    private final ValueType type;
    private final ShardAccessor access;
    private final CollectionCommandCounters counts;
    private final ToLongFunction<byte[]> cardinality;
    private final NativeByteString head = new NativeByteString();
    /** The HyperLogLogs of a step. They are counted when no shard is locked. */
    private final List<byte[]> sketches = new ArrayList<>();

    private long cursor;
    private long keys;
    private long items;
    private long bytes;

    CollectionStatsScan(
            CommandSpec spec,
            ShardAccessor access,
            CollectionCommandCounters counts,
            ToLongFunction<byte[]> cardinality) {
        this.spec = spec;
        this.access = access;
        this.counts = counts;
        this.cardinality = cardinality;
        this.type = switch (spec.family()) {
            case HASH -> ValueType.HASH;
            case LIST -> ValueType.LIST;
            case SET -> ValueType.SET;
            case SORTED_SET, GEO -> ValueType.SORTED_SET;
            default -> ValueType.STRING;
        };
    }

    @Override
    public boolean write(ResultEncoder out) {
        long began = System.nanoTime();
        do {
            cursor = access.keys().scan(cursor, STEP_KEYS, this::visit);
            items += sketches.stream().mapToLong(cardinality).sum();
            sketches.clear();
        } while (cursor != 0 && System.nanoTime() - began < EventLoopTimeSlices.SLICE_NANOS);
        if (cursor == 0) {
            end(out);
        }
        return cursor == 0;
    }

    private void visit(long entry) {
        if (KeyValueEntry.type(entry) != type || (spec.family() == CommandFamily.HYPERLOGLOG && !isSketch(entry))) {
            return;
        }
        keys++;
        bytes += KeyValueEntry.bytes(entry);
        if (spec.family() == CommandFamily.HYPERLOGLOG) {
            sketches.add(RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry)));
        } else if (type == ValueType.STRING) {
            items += (long) Byte.SIZE * KeyValueEntry.valueLength(entry);
        } else {
            items += CollectionCursor.size(entry, access.now());
        }
    }

    private boolean isSketch(long entry) {
        int length = Math.min(SKETCH.length, KeyValueEntry.valueLength(entry));
        KeyValueEntry.copyValue(entry, 0, length, head.reserve(length));
        return Arrays.equals(head.toArray(), SKETCH);
    }

    /** The first two fields of the catalogue are the numbers of keys and of items. */
    private void end(ResultEncoder out) {
        Map<String, Long> operations = counts.of(spec.name().replace("stats", ""));
        List<Field> fields = spec.answers().fields();
        out.beginObject().name(fields.get(0).name()).number(keys);
        out.name(fields.get(1).name()).number(items);
        for (Field field : fields.subList(2, fields.size())) {
            out.name(field.name());
            switch (field.name()) {
                case "avg_members_per_key" -> out.fraction(keys == 0 ? 0 : (double) items / keys);
                case "memory_bytes" -> out.number(bytes);
                case "operations" -> out.any(operations);
                default -> out.any(operations.get(field.name()));
            }
        }
        out.endObject();
    }
}
