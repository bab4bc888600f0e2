package io.synap.protocol.memory;

/**
 * A range of native memory that holds a name or a value. The owner may reuse the object and the memory, so callers use
 * a range during the call that received it and copy what they keep.
 */
public interface NativeRange {
    long address();

    int length();

    /** Copies the bytes to the heap. */
    default byte[] toArray() {
        return RawMemory.toArray(address(), length());
    }
}
