package io.synap.server.data.collection.json;

import static io.synap.protocol.command.CommonCommandFields.MISSING_GROUPS;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.dispatch.PartialGather;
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

/**
 * Computes the result of {@code hash.stats} and the other statistics commands by scanning all keys in time slices.
 * Confined to one event loop.
 */
final class CollectionStatsScan implements SlicedReplyWriter {
    private static final byte[] HYPERLOGLOG_MAGIC = JsonToRespTranslator.ascii("HYLL");
    private static final int STEP_KEYS = 32;

    private final CommandSpec spec;
    private final ValueType type;
    private final ShardAccessor accessor;
    private final CollectionCommandCounters counts;
    private final List<Integer> missingGroups;
    private final ToLongFunction<byte[]> cardinality;
    private final NativeByteString valuePrefix = new NativeByteString();
    /** The HyperLogLog keys that the current step has found. They are counted when no shard is locked. */
    private final List<byte[]> sketchKeys = new ArrayList<>();

    private long cursor;
    private long keyCount;
    private long itemCount;
    private long bytes;

    CollectionStatsScan(
            CommandSpec spec,
            ShardAccessor accessor,
            CollectionCommandCounters counts,
            List<Integer> missingGroups,
            ToLongFunction<byte[]> cardinality) {
        this.spec = spec;
        this.accessor = accessor;
        this.counts = counts;
        this.missingGroups = missingGroups;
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
        long startNanos = System.nanoTime();
        do {
            cursor = accessor.keys().scan(cursor, STEP_KEYS, this::visit);
            itemCount += sketchKeys.stream().mapToLong(cardinality).sum();
            sketchKeys.clear();
        } while (cursor != 0 && System.nanoTime() - startNanos < EventLoopTimeSlices.SLICE_NANOS);
        if (cursor == 0) {
            writeResult(out);
        }
        return cursor == 0;
    }

    private void visit(long entry) {
        if (KeyValueEntry.type(entry) != type || (spec.family() == CommandFamily.HYPERLOGLOG && !isSketch(entry))) {
            return;
        }
        keyCount++;
        bytes += KeyValueEntry.bytes(entry);
        if (spec.family() == CommandFamily.HYPERLOGLOG) {
            sketchKeys.add(RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry)));
        } else if (type == ValueType.STRING) {
            itemCount += (long) Byte.SIZE * KeyValueEntry.valueLength(entry);
        } else {
            itemCount += CollectionCursor.size(entry, accessor.now());
        }
    }

    private boolean isSketch(long entry) {
        int length = Math.min(HYPERLOGLOG_MAGIC.length, KeyValueEntry.valueLength(entry));
        KeyValueEntry.copyValue(entry, 0, length, valuePrefix.reserve(length));
        return Arrays.equals(valuePrefix.toArray(), HYPERLOGLOG_MAGIC);
    }

    /** Writes the result. The first two fields of the response schema are the key count and the item count. */
    private void writeResult(ResultEncoder out) {
        Map<String, Long> operations = counts.withPrefix(spec.name().replace("stats", ""));
        List<Field> fields = spec.resultSchema().except(MISSING_GROUPS).fields();
        out.beginObject().name(fields.get(0).name()).number(keyCount);
        out.name(fields.get(1).name()).number(itemCount);
        for (Field field : fields.subList(2, fields.size())) {
            out.name(field.name());
            switch (field.name()) {
                case "avg_members_per_key" -> out.fraction(keyCount == 0 ? 0 : (double) itemCount / keyCount);
                case "memory_bytes" -> out.number(bytes);
                case "operations" -> out.any(operations);
                default -> out.any(operations.get(field.name()));
            }
        }
        PartialGather.writeMissing(out, missingGroups).endObject();
    }
}
