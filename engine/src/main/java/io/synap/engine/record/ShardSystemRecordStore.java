package io.synap.engine.record;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.NameTable;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.SystemRecordOperation;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records of a shard: small data of the server itself. Confined to its shard's lock, except {@link #usedBytes}.
 *
 * <p>Records lie on the heap, so the writer limits their total size. They do not expire, are not evicted, and FLUSH does
 * not remove them.
 */
public final class ShardSystemRecordStore implements DataTypeStore {
    private final CopyOnWriteUnitRegistry units;
    private final Readiness readiness;
    private final NameTable<StoredSystemRecord> records;
    private final SingleWriterCounter usedBytes = new SingleWriterCounter();

    public ShardSystemRecordStore(Parts parts) {
        units = parts.units();
        readiness = parts.readiness();
        records = new NameTable<>(parts.hashSeed());
    }

    /** The record with this name, null if there is none. */
    public @Nullable SystemRecordState find(byte[] name) {
        StoredSystemRecord found = records.find(name);
        return found == null ? null : found.state();
    }

    /** All records, in the unsigned order of their names. */
    public List<SystemRecordState> all() {
        List<SystemRecordState> all = new ArrayList<>(records.size());
        records.all().forEach(each -> all.add(each.state()));
        return all;
    }

    /** Registers the records again after the units of the shard were cleared. */
    public void registerUnits() {
        records.all().forEach(units::add);
    }

    /** Executes an operation. The sink receives nothing. */
    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        StoredSystemRecord present =
                records.find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        long version = present == null ? 0 : present.version();
        long expected = EncodedOperation.argument(operation);
        if (expected != SystemRecordOperation.ANY_VERSION && expected != version) {
            outcome.rejected(ErrorCode.VERSION_MISMATCH, version);
            return;
        }
        switch (EncodedOperation.type(operation)) {
            case OperationType.RECORD_PUT -> put(operation, present, sequence, outcome);
            case OperationType.RECORD_REMOVE -> remove(present, outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + EncodedOperation.type(operation));
        }
    }

    private void put(long operation, @Nullable StoredSystemRecord present, long sequence, OperationOutcome outcome) {
        if (EncodedOperation.valueLength(operation) > SystemRecordOperation.VALUE_BYTES_MAX) {
            outcome.rejected(ErrorCode.VALUE_TOO_LARGE, present == null ? 0 : present.version());
            return;
        }
        byte[] value = RawMemory.toArray(EncodedOperation.value(operation), EncodedOperation.valueLength(operation));
        if (present == null) {
            byte[] name = RawMemory.toArray(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
            add(new StoredSystemRecord(name, value, sequence));
            readiness.ready(Kind.RECORD, name);
        } else {
            units.beforeChange(present);
            usedBytes.add(-present.usedBytes());
            present.set(value, sequence);
            usedBytes.add(present.usedBytes());
            readiness.ready(Kind.RECORD, present.name());
        }
        outcome.applied(sequence);
    }

    private void add(StoredSystemRecord added) {
        records.add(added);
        units.add(added);
        usedBytes.add(added.usedBytes());
    }

    private void remove(@Nullable StoredSystemRecord present, OperationOutcome outcome) {
        if (present == null) {
            return;
        }
        units.beforeChange(present);
        units.remove(present);
        records.remove(present);
        usedBytes.add(-present.usedBytes());
        readiness.ready(Kind.RECORD, present.name());
        outcome.applied(0);
    }

    @Override
    public long growth(long operation, long now) {
        if (EncodedOperation.type(operation) != OperationType.RECORD_PUT) {
            return 0;
        }
        int nameLength = EncodedOperation.keyLength(operation);
        StoredSystemRecord present = records.find(EncodedOperation.key(operation), nameLength);
        long used = StoredSystemRecord.usedBytes(nameLength, EncodedOperation.valueLength(operation));
        return present == null ? used : Math.max(0, used - present.usedBytes());
    }

    @Override
    public long nextDeadline() {
        return Long.MAX_VALUE;
    }

    @Override
    public long advance(long most, long sequence, long now) {
        return 0;
    }

    @Override
    public void restore(long item, int length) {
        byte[] name = RawMemory.toArray(EncodedOperation.key(item), EncodedOperation.keyLength(item));
        OperationBodyReader body = new OperationBodyReader().of(item);
        StoredSystemRecord restored = StoredSystemRecord.read(name, body);
        if (records.find(name) != null || body.hasMore()) {
            throw new IllegalStateException("an item of records is wrong: it is too long, or occurs twice");
        }
        add(restored);
    }

    @Override
    public void restoreEnd() {
        // Items do not depend on each other.
    }

    @Override
    public long usedBytes() {
        return usedBytes.get();
    }

    @Override
    public boolean reclaimMemory() {
        return false;
    }

    @Override
    public long digest(ShardDigestRange sample) {
        long digest = records.size();
        for (StoredSystemRecord each : records.all()) {
            digest = each.digest(digest);
        }
        return digest;
    }

    @Override
    public void reset() {
        records.clear();
        usedBytes.reset();
    }
}
