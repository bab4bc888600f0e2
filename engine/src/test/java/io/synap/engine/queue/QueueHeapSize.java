package io.synap.engine.queue;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.SlabAllocator;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the heap that queues retain, with the launcher's compact object headers. An object that several queues share
 * counts once, and the shard's allocators and tables do not count. Confined to one thread.
 */
final class QueueHeapSize {
    private static final int OBJECT_HEADER_BYTES = 8;
    private static final int ARRAY_HEADER_BYTES = 12;
    private static final int REFERENCE_BYTES = 4;

    private static final Map<Class<?>, Integer> PRIMITIVE_BYTES =
            Map.of(long.class, 8, int.class, 4, short.class, 2, byte.class, 1, boolean.class, 1);

    private static final Set<Class<?>> SHARD_CLASSES =
            Set.of(QueueMemory.class, SlabAllocator.class, CopyOnWriteUnitRegistry.class);

    private final Set<Object> counted = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The bytes of an object and of all that it reaches, without those of earlier calls. */
    long add(@Nullable Object object) throws IllegalAccessException {
        if (object == null || SHARD_CLASSES.contains(object.getClass()) || !counted.add(object)) {
            return 0;
        }
        return object.getClass().isArray() ? addArray(object) : addInstance(object);
    }

    private long addArray(Object array) throws IllegalAccessException {
        long elementBytes = bytesOf(array.getClass().getComponentType());
        long bytes = aligned(ARRAY_HEADER_BYTES + Array.getLength(array) * elementBytes);
        if (array instanceof Object[] elements) {
            for (Object element : elements) {
                bytes += add(element);
            }
        }
        return bytes;
    }

    private long addInstance(Object object) throws IllegalAccessException {
        long own = OBJECT_HEADER_BYTES;
        long reached = 0;
        for (Class<?> type = object.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())) {
                    own += bytesOf(field.getType());
                    // The fields of the JDK's collections are closed, so only the collection itself counts.
                    reached += !field.getType().isPrimitive() && field.trySetAccessible() ? add(field.get(object)) : 0;
                }
            }
        }
        return aligned(own) + reached;
    }

    private static int bytesOf(Class<?> type) {
        return PRIMITIVE_BYTES.getOrDefault(type, REFERENCE_BYTES);
    }

    private static long aligned(long bytes) {
        return (bytes + 7) & -8;
    }
}
