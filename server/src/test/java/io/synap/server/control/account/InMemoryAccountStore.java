package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Holds the records of accounts in a map. Thread-safe. */
final class InMemoryAccountStore implements AccountStore {
    private final Map<String, Stored> records = new ConcurrentHashMap<>();
    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();
    private long version;

    @Override
    public Map<String, Stored> all() {
        return Map.copyOf(records);
    }

    @Override
    public @Nullable Stored find(String name) {
        return records.get(name);
    }

    @Override
    public synchronized CompletionStage<Void> write(String name, long expected, @Nullable String json) {
        Stored present = records.get(name);
        if ((present == null ? MISSING : present.version()) != expected) {
            return CompletableFuture.failedFuture(new SynapException(ErrorCode.VERSION_MISMATCH));
        }
        if (json == null) {
            records.remove(name);
        } else {
            records.put(name, new Stored(++version, json));
        }
        listeners.forEach(listener -> listener.accept(name));
        return CompletableFuture.completedStage(null);
    }

    @Override
    public void onChange(Consumer<String> listener) {
        listeners.add(listener);
    }
}
