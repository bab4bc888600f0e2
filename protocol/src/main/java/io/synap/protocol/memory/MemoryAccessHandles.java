package io.synap.protocol.memory;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the methods behind {@link RawMemory}: those of {@code sun.misc.Unsafe} if the JVM was started with the permission for them, and
 * otherwise those of {@code java.lang.foreign}. The results are the same, but the JIT compiler produces faster code around the former.
 * Immutable.
 */
final class MemoryAccessHandles {
    static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

    /** Little-endian, and with unaligned accesses. */
    private static final Set<String> PROCESSORS = Set.of("amd64", "x86_64", "aarch64");

    private final @Nullable Object unsafe;

    MemoryAccessHandles(boolean usesUnsafe) {
        try {
            unsafe = usesUnsafe ? unsafe() : null;
        } catch (ReflectiveOperationException missing) {
            throw new LinkageError("sun.misc.Unsafe is missing", missing);
        }
    }

    static boolean isUnsafeAllowed() {
        return "allow".equals(System.getProperty("sun.misc.unsafe.memory.access"))
                && PROCESSORS.contains(System.getProperty("os.arch"))
                && ModuleLayer.boot().findModule("jdk.unsupported").isPresent();
    }

    private static Object unsafe() throws ReflectiveOperationException {
        Field instance = Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        return instance.get(null);
    }

    /** Takes an address and returns a value. */
    MethodHandle getter(String name, ValueLayout layout) {
        return unsafe == null
                ? layout.varHandle().toMethodHandle(VarHandle.AccessMode.GET).bindTo(ALL)
                : bound(unsafe, name, MethodType.methodType(layout.carrier(), long.class));
    }

    /** Takes an address and a value. */
    MethodHandle setter(String name, ValueLayout layout) {
        return unsafe == null
                ? layout.varHandle().toMethodHandle(VarHandle.AccessMode.SET).bindTo(ALL)
                : bound(unsafe, name, MethodType.methodType(void.class, long.class, layout.carrier()));
    }

    /** Takes the source, the target and the length. */
    MethodHandle copier() {
        MethodType type = MethodType.methodType(void.class, long.class, long.class, long.class);
        return unsafe == null ? bound(this, "copy", type) : bound(unsafe, "copyMemory", type);
    }

    void copy(long source, long target, long length) {
        MemorySegment.copy(ALL, source, ALL, target, length);
    }

    private static MethodHandle bound(Object receiver, String name, MethodType type) {
        try {
            return MethodHandles.lookup().bind(receiver, name, type);
        } catch (ReflectiveOperationException missing) {
            throw new LinkageError("the method " + name + " is missing", missing);
        }
    }

    /** For what a method handle throws; none of these has a checked exception. */
    static RuntimeException unchecked(Throwable thrown) {
        if (thrown instanceof Error error) {
            throw error;
        }
        return (RuntimeException) thrown;
    }
}
