package io.synap.engine.record;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.NameTable;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The system records of a shard: small internal data such as users and API keys. Confined to its shard's lock, except
 * {@link #usedBytes}.
 *
 * <p>Records are on the heap, so the writer must limit their total size. They do not expire, are not evicted, and FLUSH
 * does not remove them.
 */
public final class ShardSystemRecordStore implements DataTypeStore {
    /** The registry through which open snapshots copy a record before it changes. */
    private final CopyOnWriteUnitRegistry units;

    private final ReadinessListener changeListener;
    private final NameTable<StoredSystemRecord> records;
    private final SingleWriterCounter usedBytes = new SingleWriterCounter();

    public ShardSystemRecordStore(ShardResources resources) {
        units = resources.units();
        changeListener = resources.readiness();
        records = new NameTable<>(resources.hashSeed());
    }

    /** The record with this name, null if there is none. */
    public @Nullable SystemRecordState find(byte[] name) {
        StoredSystemRecord found = records.find(name);
        return found == null ? null : found.state();
    }

    /** All records, in the unsigned order of their names. */
    public List<SystemRecordState> all() {
        List<SystemRecordState> all = new ArrayList<>(records.size());
        records.all().forEach(record -> all.add(record.state()));
        return all;
    }

    /** Registers the records as copy-on-write units again, after the shard's registry was cleared. */
    public void registerUnits() {
        records.all().forEach(units::add);
    }

    /** Executes an operation. The sink receives nothing. */
    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        StoredSystemRecord existing =
                records.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        long version = existing == null ? 0 : existing.version();
        long expectedVersion = EncodedOperation.argument(operation);
        if (expectedVersion != SystemRecordOperation.ANY_VERSION && expectedVersion != version) {
            outcome.markRejected(ErrorCode.VERSION_MISMATCH, version);
            return;
        }
        switch (EncodedOperation.type(operation)) {
            case OperationType.RECORD_PUT -> put(operation, existing, sequence, outcome);
            case OperationType.RECORD_REMOVE -> remove(existing, outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + EncodedOperation.type(operation));
        }
    }

    private void put(long operation, @Nullable StoredSystemRecord existing, long sequence, OperationOutcome outcome) {
        if (EncodedOperation.valueLength(operation) > SystemRecordOperation.VALUE_BYTES_MAX) {
            outcome.markRejected(ErrorCode.VALUE_TOO_LARGE, existing == null ? 0 : existing.version());
            return;
        }
        byte[] value =
                RawMemory.toArray(EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
        if (existing == null) {
            byte[] name =
                    RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
            add(new StoredSystemRecord(name, value, sequence));
            changeListener.ready(Kind.RECORD, name);
        } else {
            units.beforeChange(existing);
            usedBytes.add(-existing.usedBytes());
            existing.set(value, sequence);
            usedBytes.add(existing.usedBytes());
            changeListener.ready(Kind.RECORD, existing.name());
        }
        outcome.markApplied(sequence);
    }

    private void add(StoredSystemRecord record) {
        records.add(record);
        units.add(record);
        usedBytes.add(record.usedBytes());
    }

    private void remove(@Nullable StoredSystemRecord existing, OperationOutcome outcome) {
        if (existing == null) {
            return;
        }
        units.beforeChange(existing);
        units.remove(existing);
        records.remove(existing);
        usedBytes.add(-existing.usedBytes());
        changeListener.ready(Kind.RECORD, existing.name());
        outcome.markApplied(0);
    }

    @Override
    public long growth(long operation, long now) {
        if (EncodedOperation.type(operation) != OperationType.RECORD_PUT) {
            return 0;
        }
        int nameLength = EncodedOperation.keyLength(operation);
        StoredSystemRecord existing = records.find(EncodedOperation.keyAddress(operation), nameLength);
        long used = StoredSystemRecord.usedBytes(nameLength, EncodedOperation.valueLength(operation));
        return existing == null ? used : Math.max(0, used - existing.usedBytes());
    }

    @Override
    public long nextDeadline() {
        return Long.MAX_VALUE;
    }

    @Override
    public long fireDueTimers(long limit, long sequence, long now) {
        return 0;
    }

    @Override
    public void restore(long item, int length) {
        byte[] name = RawMemory.toArray(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item));
        OperationBodyReader body = new OperationBodyReader().wrap(item);
        StoredSystemRecord restored = StoredSystemRecord.read(name, body);
        if (records.find(name) != null || body.hasMore()) {
            throw new IllegalStateException("a system record in a shard image is too long or occurs twice");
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
    public long digest(ShardDigestRange range) {
        long digest = records.size();
        for (StoredSystemRecord record : records.all()) {
            digest = record.digest(digest);
        }
        return digest;
    }

    @Override
    public void reset() {
        records.clear();
        usedBytes.reset();
    }
}
