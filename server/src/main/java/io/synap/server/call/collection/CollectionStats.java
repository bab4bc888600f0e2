package io.synap.server.call.collection;

import io.synap.engine.kv.Entry;
import io.synap.engine.kv.Items;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.ValueType;
import io.synap.server.call.Slice;
import io.synap.server.command.CommandSpec;
import io.synap.server.command.Family;
import io.synap.server.command.Shape;
import io.synap.server.node.Access;
import io.synap.server.socket.TimeSlices;
import io.synap.server.value.NativeText;
import io.synap.server.value.ValueOutput;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** The result of {@code hash.stats} and its like. It visits all keys, in slices. Confined to one event loop. */
final class CollectionStats implements Slice {
    private static final byte[] SKETCH = RowArguments.ascii("HYLL");
    private static final int STEP_KEYS = 32;

    private final CommandSpec spec;
    private final ValueType type;
    private final Access access;
    private final CollectionCounts counts;
    private final ToLongFunction<byte[]> cardinality;
    private final NativeText head = new NativeText();
    /** The HyperLogLogs of a step. They are counted when no shard is locked. */
    private final List<byte[]> sketches = new ArrayList<>();

    private long cursor;
    private long keys;
    private long items;
    private long bytes;

    CollectionStats(CommandSpec spec, Access access, CollectionCounts counts, ToLongFunction<byte[]> cardinality) {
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
    public boolean write(ValueOutput out) {
        long began = System.nanoTime();
        do {
            cursor = access.scan(cursor, STEP_KEYS, this::visit);
            items += sketches.stream().mapToLong(cardinality).sum();
            sketches.clear();
        } while (cursor != 0 && System.nanoTime() - began < TimeSlices.SLICE_NANOS);
        if (cursor == 0) {
            end(out);
        }
        return cursor == 0;
    }

    private void visit(long entry) {
        if (Entry.type(entry) != type || (spec.family() == Family.HYPERLOGLOG && !isSketch(entry))) {
            return;
        }
        keys++;
        bytes += Entry.bytes(entry);
        if (spec.family() == Family.HYPERLOGLOG) {
            sketches.add(Memory.toArray(Entry.key(entry), Entry.keyLength(entry)));
        } else if (type == ValueType.STRING) {
            items += (long) Byte.SIZE * Entry.valueLength(entry);
        } else {
            items += Items.size(entry, access.now());
        }
    }

    private boolean isSketch(long entry) {
        int length = Math.min(SKETCH.length, Entry.valueLength(entry));
        Entry.copyValue(entry, 0, length, head.reserve(length));
        return Arrays.equals(head.toArray(), SKETCH);
    }

    /** The first two fields of the catalogue are the numbers of keys and of items. */
    private void end(ValueOutput out) {
        Map<String, Long> operations = counts.of(spec.name().replace("stats", ""));
        List<Shape.Field> fields = spec.answers().fields();
        out.beginObject().name(fields.get(0).name()).number(keys);
        out.name(fields.get(1).name()).number(items);
        for (Shape.Field field : fields.subList(2, fields.size())) {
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
