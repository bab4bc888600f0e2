package io.synap.protocol.memory;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Allocates memory with the C library's malloc, because closing a shared arena requires a handshake with all threads.
 * Thread-safe.
 */
public final class MallocAllocator {
    private static final MethodHandle CALLOC =
            link("calloc", FunctionDescriptor.of(ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG));
    private static final MethodHandle REALLOC =
            link("realloc", FunctionDescriptor.of(ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG));
    private static final MethodHandle FREE = link("free", FunctionDescriptor.ofVoid(ValueLayout.JAVA_LONG));

    private MallocAllocator() {}

    /** Zeroed memory, aligned to 16 bytes. */
    public static long allocate(long bytes) {
        long address;
        try {
            address = (long) CALLOC.invokeExact(1L, bytes);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
        return requireAllocated(address, bytes);
    }

    /** Changes the size of a block, or makes one for the address 0. A large block is not copied. Added bytes are not zeroed. */
    public static long resize(long block, long bytes) {
        long address;
        try {
            address = (long) REALLOC.invokeExact(block, bytes);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
        return requireAllocated(address, bytes);
    }

    private static long requireAllocated(long address, long bytes) {
        if (address == 0) {
            throw new OutOfMemoryError("no native memory left for " + bytes + " bytes");
        }
        return address;
    }

    public static void free(long address) {
        try {
            FREE.invokeExact(address);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    private static MethodHandle link(String name, FunctionDescriptor descriptor) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().find(name).orElseThrow(), descriptor);
    }
}
