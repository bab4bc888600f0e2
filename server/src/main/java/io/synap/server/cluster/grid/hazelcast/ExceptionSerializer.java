package io.synap.server.cluster.grid.hazelcast;

import com.hazelcast.core.HazelcastException;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.nio.serialization.StreamSerializer;
import com.hazelcast.spi.exception.RetryableException;
import com.hazelcast.spi.exception.RetryableHazelcastException;
import java.io.IOException;

/**
 * Serializes the exceptions of Hazelcast's operations without Java serialization. It preserves the exception's class
 * where possible, because the class decides whether the caller retries. Stateless.
 */
final class ExceptionSerializer implements StreamSerializer<Throwable> {
    @Override
    public int getTypeId() {
        return 1;
    }

    @Override
    public void write(ObjectDataOutput out, Throwable failure) throws IOException {
        out.writeString(failure.getClass().getName());
        out.writeString(String.valueOf(failure.getMessage()));
        out.writeBoolean(failure instanceof RetryableException);
    }

    @Override
    public Throwable read(ObjectDataInput in) throws IOException {
        String name = String.valueOf(in.readString());
        String message = in.readString();
        String text = name + ": " + message;
        Throwable substitute = in.readBoolean() ? new RetryableHazelcastException(text) : new HazelcastException(text);
        if (!name.startsWith("com.hazelcast.")) {
            return substitute;
        }
        try {
            return Class.forName(name, false, HazelcastException.class.getClassLoader())
                    .asSubclass(Throwable.class)
                    .getConstructor(String.class)
                    .newInstance(message);
        } catch (ReflectiveOperationException | ClassCastException e) {
            return substitute;
        }
    }
}
