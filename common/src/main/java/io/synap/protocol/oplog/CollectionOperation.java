package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.List;

/**
 * A change of a hash, list, set or sorted set, see {@link CollectionOperationWriter}.
 *
 * @param deadline the key's expiry time with the option REPLACE; otherwise 0
 * @param rank the list index for INSERT and SET; otherwise 0
 */
public record CollectionOperation(
        CollectionVerb verb, ValueType type, Bytes key, int options, long deadline, long rank, List<Item> items)
        implements Operation {
    /** An operand; its variant depends on the verb and type. */
    public sealed interface Item {}

    /** A member, a field without its value, an item of a list, or the source of COPY. */
    public record Member(Bytes member) implements Item {}

    /** @param deadline 0 without the option WITH_DEADLINES */
    public record Field(Bytes field, Bytes value, long deadline) implements Item {}

    public record Scored(Bytes member, double score) implements Item {}

    public record Deadline(Bytes field, long deadline) implements Item {}

    public record Range(long rank, long count) implements Item {}

    OperationWriter encodeToNewWriter() {
        OperationWriter out = new OperationWriter()
                .begin(OperationType.COLLECTION, CollectionOperationWriter.flags(deadline, rank), key, deadline, rank)
                .putByte(verb.code())
                .putByte(type.code())
                .putByte(options);
        for (Item item : items) {
            switch (item) {
                case Member member -> out.putBytes(member.member);
                case Scored scored -> out.putBytes(scored.member).putLong(Double.doubleToRawLongBits(scored.score));
                case Deadline expiry -> out.putBytes(expiry.field).putLong(expiry.deadline);
                case Range range -> out.putLong(range.rank).putLong(range.count);
                case Field field -> {
                    out.putBytes(field.field).putBytes(field.value);
                    if ((options & CollectionOperationWriter.WITH_DEADLINES) != 0) {
                        out.putLong(field.deadline);
                    }
                }
            }
        }
        var _ = out.end();
        return out;
    }

    /** Decodes the operation at this native memory address. */
    static CollectionOperation decode(long operation) {
        CollectionVerb verb = CollectionVerb.of(operation);
        ValueType type = CollectionOperationWriter.type(operation);
        int options = CollectionOperationWriter.options(operation);
        OperationBodyReader body = new OperationBodyReader().wrap(operation);
        body.skip(CollectionOperationWriter.HEAD_BYTES);
        List<Item> items = new ArrayList<>();
        while (body.hasMore()) {
            items.add(
                    verb == CollectionVerb.REMOVE_RANGES
                            ? new Range(body.getLong(), body.getLong())
                            : readItem(verb, type, options, body));
        }
        Bytes key = Bytes.of(
                RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
        return new CollectionOperation(
                verb,
                type,
                key,
                options,
                EncodedOperation.deadline(operation),
                EncodedOperation.argument(operation),
                List.copyOf(items));
    }

    private static Item readItem(CollectionVerb verb, ValueType type, int options, OperationBodyReader body) {
        Bytes member = Bytes.of(body.getByteArray());
        if (verb == CollectionVerb.PUT && type == ValueType.HASH) {
            return new Field(
                    member,
                    Bytes.of(body.getByteArray()),
                    (options & CollectionOperationWriter.WITH_DEADLINES) == 0 ? 0 : body.getLong());
        }
        if (verb == CollectionVerb.PUT && type == ValueType.SORTED_SET) {
            return new Scored(member, Double.longBitsToDouble(body.getLong()));
        }
        return verb == CollectionVerb.EXPIRE ? new Deadline(member, body.getLong()) : new Member(member);
    }
}
