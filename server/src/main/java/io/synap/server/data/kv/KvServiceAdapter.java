package io.synap.server.data.kv;

import static io.synap.server.core.dispatch.OperationOutcomes.checked;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyScanVisitor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the key-value service for the handlers: it reads arguments into {@link #key}, {@link #destination} and
 * {@link #value}, and turns rejections into exceptions. Confined to one event loop.
 */
public final class KvServiceAdapter {
    private static final int LOG_OVERHEAD_BYTES = EncodedOperation.PREFIX_BYTES_MAX + 64;

    public final NativeByteString key = new NativeByteString();
    final NativeByteString destination = new NativeByteString();
    public final NativeByteString value = new NativeByteString();

    private final KvService kvService;
    private final ShardAccessor accessor;
    private final NativeByteString oldValue = new NativeByteString();

    /** Whether the key existed. Writes that can return the old value clear it, and their result sink sets it. */
    private boolean keyExisted;

    private final OperationResultSink oldValueCopier = this::copyOldValue;

    /** Set by {@link #typeRecorder}: whether the inspected key holds a string. */
    private boolean isString;

    private final KeyScanVisitor typeRecorder = entry -> isString = KeyValueEntry.isString(entry);
    private final OperationResultSink presenceRecorder = entry -> keyExisted = true;

    KvServiceAdapter(KvService kvService) {
        this.kvService = kvService;
        this.accessor = kvService.accessor();
    }

    ShardAccessor access() {
        return accessor;
    }

    /** The wall clock's time, which clients use for deadlines. */
    public long wallClockMillis() {
        return accessor.toWall(accessor.now());
    }

    /** The deadline of an entry by the wall clock; 0 for none. */
    long wallClockDeadline(long entry) {
        return accessor.toWall(KeyValueEntry.deadline(entry));
    }

    /** Converts a deadline from the wall clock to the node's time; 0 stands for none. */
    long toNodeTime(long deadline) {
        return deadline == 0 ? 0 : accessor.ofWall(deadline);
    }

    void readKey(CommandCall call) {
        call.key(key, KvFields.KEY.name());
        checkKeyLength(key);
    }

    /** Checks a key that the caller has written into {@link #key}. */
    public void checkKey(ResourceAccessFilter allowed) {
        checkKeyLength(key);
        allowed.require(key);
    }

    /** Reads the first of two keys, which the hivellm/synap-compatible API names {@code source}. */
    void readSource(CommandCall call) {
        call.key(key, KvFields.SOURCE.name(), KvFields.KEY.name());
        checkKeyLength(key);
    }

    void readKey(String name) {
        checkKeyLength(key.set(name));
    }

    void readKey(JsonNode name) {
        JsonObjectReader.copyValue(name, "keys", key);
        checkKeyLength(key);
    }

    void readKey(JsonObjectReader fields) {
        fields.text(KvFields.KEY, key);
        checkKeyLength(key);
    }

    void readDestination(CommandCall call) {
        call.payload().text(KvFields.DESTINATION, destination);
        checkKeyLength(destination);
        call.accessFilter().require(destination);
    }

    private static void checkKeyLength(NativeByteString name) {
        if (name.length() > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.KEY_TOO_LARGE, "the key exceeds " + EncodedOperation.KEY_BYTES_MAX + " bytes");
        }
    }

    /** The value that the last write replaced or deleted, if it was requested; null if there was none. */
    @Nullable
    public NativeByteString oldValue() {
        return keyExisted ? oldValue : null;
    }

    /** Whether the key existed before the last {@link #setAndRecordPresence}. */
    public boolean wasPresent() {
        return keyExisted;
    }

    /** Sets the key. {@link OperationOutcome#done} is false if a condition such as NX does not hold. */
    OperationOutcome set(KvSetOptions options) {
        if (options.returnsOld()) {
            accessor.markReadsOldValue();
        }
        return set(options, options.flags(), options.returnsOld() ? oldValueCopier : ShardAccessor.noSink());
    }

    /** Like {@link #set}, but also records whether the key existed, for {@link #wasPresent}. */
    public OperationOutcome setAndRecordPresence(KvSetOptions options) {
        if (options.returnsOld()) {
            return set(options);
        }
        // Presence is detected with RETURN_OLD, but like SET GET that fails on a collection. So a collection is
        // detected beforehand, and overwritten without the flag.
        boolean isCollection = peekWithoutMissEvent(typeRecorder) && !isString;
        OperationOutcome outcome =
                set(options, options.flags() | (isCollection ? 0 : OperationFlags.RETURN_OLD), presenceRecorder);
        keyExisted |= isCollection;
        return outcome;
    }

    private OperationOutcome set(KvSetOptions options, int flags, OperationResultSink sink) {
        ensureLogCapacity(value.length());
        keyExisted = false;
        return checked(kvService.set(key, value, flags, toNodeTime(options.deadline()), options.version(), sink));
    }

    /**
     * Deletes the key, and returns whether it was deleted.
     *
     * @param version the required version; -1 for any
     * @param returnOld whether to copy the value to {@link #oldValue}
     */
    public boolean delete(long version, boolean returnOld) {
        ensureLogCapacity(0);
        keyExisted = false;
        int flags = (version >= 0 ? OperationFlags.IF_VERSION : 0) | (returnOld ? OperationFlags.RETURN_OLD : 0);
        if (returnOld) {
            accessor.markReadsOldValue();
        }
        return checked(kvService.delete(
                        key, flags, Math.max(0, version), returnOld ? oldValueCopier : ShardAccessor.noSink()))
                .done();
    }

    OperationOutcome increment(long delta) {
        ensureLogCapacity(0);
        return checked(kvService.increment(key, delta));
    }

    /** Adds the decimal number in {@link #value}; the sum is in {@link #oldValue}. */
    OperationOutcome incrementFloat() {
        ensureLogCapacity(value.length());
        keyExisted = false;
        return checked(kvService.incrementFloat(key, value, oldValueCopier));
    }

    OperationOutcome append() {
        ensureLogCapacity(value.length());
        return checked(kvService.append(key, value));
    }

    OperationOutcome setRange(long offset) {
        ensureLogCapacity(value.length());
        return checked(kvService.setRange(key, offset, value));
    }

    /** Takes tokens from the rate limiter under the key. */
    RateLimit.AcquireResult tryAcquire(RateLimit limit, long quantity) {
        ensureLogCapacity(Long.BYTES);
        return kvService.tryAcquire(key, limit, quantity);
    }

    /** Sets a deadline if a condition of {@link OperationFlags} holds. */
    OperationOutcome expire(long deadline, int condition) {
        ensureLogCapacity(0);
        return checked(kvService.expire(key, toNodeTime(deadline), condition));
    }

    /**
     * Reads the value into {@link #oldValue} and changes the deadline in one step; 0 removes it. Returns false if the key is
     * absent.
     */
    boolean readAndExpire(long deadline) {
        ensureLogCapacity(0);
        keyExisted = false;
        return kvService.readAndExpire(key, toNodeTime(deadline), oldValueCopier);
    }

    OperationOutcome persist() {
        ensureLogCapacity(0);
        return checked(kvService.persist(key));
    }

    KvService kvService() {
        return kvService;
    }

    /** Whether this shard group has all keys. */
    boolean servesAllShards() {
        return access().groups().servesAll();
    }

    long flushAllKeys() {
        // The log record has a part for each shard.
        ensureLogCapacity(64L * LOG_OVERHEAD_BYTES);
        return kvService.flushAll();
    }

    /** Reads the entry of {@link #key} under its shard's lock; false if the key is absent. */
    public boolean readEntry(KeyScanVisitor reader) {
        return visitAndUnlock(accessor.openEntry(key.address(), key.length()), reader, /* notifiesMiss= */ true);
    }

    /** Like {@link #readEntry}, but throws WRONG_TYPE if the key is a collection. */
    public boolean readString(KeyScanVisitor reader) {
        return readEntry(entry -> reader.entry(KvService.requireString(entry)));
    }

    /** Like {@link #readEntry}, but does not count as an access for LRU or LFU. */
    boolean peek(KeyScanVisitor reader) {
        return visitAndUnlock(
                accessor.openEntryWithoutTouch(key.address(), key.length()), reader, /* notifiesMiss= */ true);
    }

    /** Like {@link #peek}, but does not notify subscribers of a miss. */
    boolean peekWithoutMissEvent(KeyScanVisitor reader) {
        return visitAndUnlock(
                accessor.openEntryWithoutTouch(key.address(), key.length()), reader, /* notifiesMiss= */ false);
    }

    /** Passes an open entry to the reader and closes it. */
    private boolean visitAndUnlock(long entry, KeyScanVisitor reader, boolean notifiesMiss) {
        try {
            if (entry != 0) {
                reader.entry(entry);
            } else if (notifiesMiss) {
                accessor.notifyKeyMiss(key.address(), key.length());
            }
            return entry != 0;
        } finally {
            accessor.close();
        }
    }

    /**
     * Throws {@link WalFullException}, so that the command is retried later, unless the log has capacity for the key
     * and this many more bytes.
     */
    void ensureLogCapacity(long bytes) {
        if (!accessor.hasLogSpace(bytes + key.length() + LOG_OVERHEAD_BYTES)) {
            throw new WalFullException();
        }
    }

    /** The length of the value; 0 if the key is absent. */
    int valueLength() {
        int[] length = new int[1];
        peek(entry -> length[0] = KeyValueEntry.valueLength(KvService.requireString(entry)));
        return length[0];
    }

    private void copyOldValue(long entry) {
        keyExisted = true;
        int length = KeyValueEntry.valueLength(entry);
        KeyValueEntry.copyValue(entry, 0, length, oldValue.reserve(length));
    }
}
