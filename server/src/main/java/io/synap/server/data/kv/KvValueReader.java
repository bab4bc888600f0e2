package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.server.core.value.NativeByteString;

/** Gives access to the bytes of values. Confined to one event loop. */
final class KvValueReader {
    private final NativeByteString scratch = new NativeByteString();

    /** The address of a value: in its entry, or of a copy that is valid until the next call. */
    long address(long entry) {
        if (!KeyValueEntry.isLarge(entry)) {
            return KeyValueEntry.value(entry);
        }
        int length = KeyValueEntry.valueLength(entry);
        long target = scratch.reserve(length);
        KeyValueEntry.copyValue(entry, 0, length, target);
        return target;
    }
}
