package io.synap.replication;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;

/** Creates operations. */
public final class TestOperations {
    private TestOperations() {}

    public static KvOperation.Set set(String key, byte[] value) {
        return new KvOperation.Set(
                Bytes.utf8(key),
                Bytes.of(value),
                new KvOperation.Expiry.None(),
                new KvOperation.Condition.Always(),
                false);
    }
}
