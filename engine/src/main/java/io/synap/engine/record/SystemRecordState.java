package io.synap.engine.record;

import io.synap.protocol.operation.Bytes;

/**
 * A record at one moment.
 *
 * @param version the sequence of the operation that wrote it; never 0
 */
public record SystemRecordState(Bytes name, Bytes value, long version) {
    /** Without the value, which can be secret. */
    @Override
    public String toString() {
        return name + " version " + version;
    }
}
