package io.synap.server.core.rpc;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Implements {@link RpcCodec#fields}. The writer and the reader share one field list, so they cannot disagree. Immutable. */
final class RecordCodec<T extends Record> {
    private final Constructor<T> constructor;
    private final List<Method> accessors;
    private final List<RpcCodec<?>> codecs;

    RecordCodec(Class<T> type, List<RpcCodec<?>> codecs) {
        this.codecs = codecs;
        this.accessors = Stream.of(type.getRecordComponents())
                .map(RecordComponent::getAccessor)
                .toList();
        if (accessors.size() != codecs.size()) {
            throw new IllegalArgumentException(
                    type.getName() + " has " + accessors.size() + " components, but " + codecs.size() + " codecs");
        }
        try {
            this.constructor = type.getDeclaredConstructor(
                    accessors.stream().map(Method::getReturnType).toArray(Class<?>[]::new));
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(e);
        }
        constructor.setAccessible(true);
        accessors.forEach(accessor -> accessor.setAccessible(true));
    }

    @SuppressWarnings("unchecked") // Each codec is declared for the type of its component.
    void write(DataOutputStream out, T value) throws IOException {
        try {
            for (int i = 0; i < codecs.size(); i++) {
                ((RpcCodec<Object>) codecs.get(i))
                        .write(out, Objects.requireNonNull(accessors.get(i).invoke(value)));
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot encode a " + constructor.getName(), e);
        }
    }

    T read(DataInputStream in) throws IOException {
        Object[] components = new Object[codecs.size()];
        for (int i = 0; i < components.length; i++) {
            components[i] = codecs.get(i).read(in);
        }
        try {
            return constructor.newInstance(components);
        } catch (ReflectiveOperationException e) {
            throw new IOException("cannot decode a " + constructor.getName(), e);
        }
    }
}
