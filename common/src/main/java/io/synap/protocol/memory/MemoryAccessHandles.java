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
 * Provides the method handles behind {@link RawMemory}. They use {@code sun.misc.Unsafe} if the JVM was started with
 * permission for it, and otherwise {@code java.lang.foreign}. The results are the same, but the JIT compiler produces
 * faster code with Unsafe. Immutable.
 */
final class MemoryAccessHandles {
    static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

    /** The architectures that are little-endian and allow unaligned access. */
    private static final Set<String> SUPPORTED_ARCHITECTURES = Set.of("amd64", "x86_64", "aarch64");

    private final @Nullable Object unsafe;

    MemoryAccessHandles(boolean usesUnsafe) {
        try {
            unsafe = usesUnsafe ? loadUnsafe() : null;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("sun.misc.Unsafe is missing", e);
        }
    }

    static boolean isUnsafeAllowed() {
        return "allow".equals(System.getProperty("sun.misc.unsafe.memory.access"))
                && SUPPORTED_ARCHITECTURES.contains(System.getProperty("os.arch"))
                && ModuleLayer.boot().findModule("jdk.unsupported").isPresent();
    }

    private static Object loadUnsafe() throws ReflectiveOperationException {
        Field instance = Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        return instance.get(null);
    }

    /** Returns a handle that takes an address and returns the value there. */
    MethodHandle getter(String name, ValueLayout layout) {
        return unsafe == null
                ? layout.varHandle().toMethodHandle(VarHandle.AccessMode.GET).bindTo(ALL)
                : bindMethod(unsafe, name, MethodType.methodType(layout.carrier(), long.class));
    }

    /** Returns a handle that takes an address and the value to write. */
    MethodHandle setter(String name, ValueLayout layout) {
        return unsafe == null
                ? layout.varHandle().toMethodHandle(VarHandle.AccessMode.SET).bindTo(ALL)
                : bindMethod(unsafe, name, MethodType.methodType(void.class, long.class, layout.carrier()));
    }

    /** Returns a handle that takes the source address, the target address and the length. */
    MethodHandle copier() {
        MethodType type = MethodType.methodType(void.class, long.class, long.class, long.class);
        return unsafe == null ? bindMethod(this, "copy", type) : bindMethod(unsafe, "copyMemory", type);
    }

    void copy(long source, long target, long length) {
        MemorySegment.copy(ALL, source, ALL, target, length);
    }

    private static MethodHandle bindMethod(Object receiver, String name, MethodType type) {
        try {
            return MethodHandles.lookup().bind(receiver, name, type);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the method " + name + " is missing", e);
        }
    }

    /** Rethrows an Error, or casts to RuntimeException. None of the handles throws a checked exception. */
    static RuntimeException unchecked(Throwable thrown) {
        if (thrown instanceof Error error) {
            throw error;
        }
        return (RuntimeException) thrown;
    }
}
