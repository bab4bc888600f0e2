package io.synap.examples.cache;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.kv.BlockingKv;
import io.synap.client.kv.KeyEvent;
import io.synap.client.kv.SetOptions;
import io.synap.client.kv.SetResult;
import io.synap.client.kv.Versioned;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A cache for values that take a long time to load. They are stored on the server for all processes, with a copy in
 * each process. Thread-safe.
 *
 * <p>{@link #get} returns the copy, or else the value on the server, or else it loads the value. If several threads of
 * a process request the same missing value, only one loads it and the others wait. A loaded value expires after some
 * time. A watch on the keys removes copies when another process changes the value, so a copy is outdated only until the
 * event arrives, or at most until the value expires.
 */
public final class SharedCache<V> implements AutoCloseable {
    private final String prefix;
    private final Duration timeToLive;
    private final Function<String, V> loader;
    private final BlockingKv<V> kv;
    private final Copies<V> copies;
    private final ConcurrentHashMap<String, CompletableFuture<V>> loading = new ConcurrentHashMap<>();
    private final Listening watch;

    /**
     * @param prefix the prefix of the keys on the server
     * @param timeToLive when a loaded value expires
     * @param copiesMax the maximum number of copies in this process
     * @param loader loads the value for a name; its exceptions are thrown by {@link #get}
     */
    public SharedCache(
            SynapClient client,
            String prefix,
            Codec<V> codec,
            Duration timeToLive,
            int copiesMax,
            Function<String, V> loader) {
        this.prefix = prefix;
        this.timeToLive = timeToLive;
        this.loader = loader;
        this.kv = client.kv(codec).blocking();
        this.copies = new Copies<>(copiesMax, timeToLive);
        // The watch starts before the first read, and the server executes commands in order, so no change after that
        // read is missed.
        this.watch = Live.forEachInBackground(kv.watch(prefix + "*"), this::changed);
    }

    /** Returns the value for a name. */
    public V get(String name) {
        String key = prefix + name;
        Optional<V> copy = copies.get(key);
        if (copy.isPresent()) {
            return copy.get();
        }
        CompletableFuture<V> mine = new CompletableFuture<>();
        CompletableFuture<V> other = loading.putIfAbsent(key, mine);
        if (other != null) {
            return join(other);
        }
        try {
            V value = fetch(key, name);
            mine.complete(value);
            return value;
        } catch (RuntimeException | Error failed) {
            mine.completeExceptionally(failed);
            throw failed;
        } finally {
            loading.remove(key, mine);
        }
    }

    /** Waits for the value that another thread loads. */
    private static <V> V join(CompletableFuture<V> loading) {
        try {
            return loading.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw failed;
        }
    }

    private V fetch(String key, String name) {
        Optional<Versioned<V>> kept = kv.getWithVersion(key);
        if (kept.isPresent()) {
            copies.put(key, kept.get().value(), kept.get().version());
            return kept.get().value();
        }
        V loaded = loader.apply(name);
        SetResult<V> stored = kv.set(key, loaded, SetOptions.NONE.ttl(timeToLive));
        stored.version().ifPresent(version -> copies.put(key, loaded, version));
        return loaded;
    }

    /** Removes a value from the server and from all processes. */
    public void invalidate(String name) {
        kv.delete(prefix + name);
        copies.forget(prefix + name);
    }

    /** The number of copies in this process. */
    public int copies() {
        return copies.size();
    }

    private void changed(KeyEvent<V> event) {
        switch (event) {
            case KeyEvent.Written<V> written ->
                copies.put(written.key(), written.value(), written.about().version());
            case KeyEvent.Removed<V> removed ->
                copies.gone(removed.key(), removed.about().version());
            case KeyEvent.Unseen<V> unseen ->
                copies.gone(unseen.key(), unseen.about().version());
            case KeyEvent.Flushed<V> flushed -> copies.clear();
            case KeyEvent.Missed<V> missed -> copies.clear();
        }
    }

    @Override
    public void close() {
        watch.close();
        copies.clear();
    }
}
