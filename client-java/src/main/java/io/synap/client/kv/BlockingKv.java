package io.synap.client.kv;

import io.synap.client.transport.Caller;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Flow;
import java.util.stream.Stream;

/**
 * The blocking version of {@link Kv}: each method waits for the result and returns it. Failures are thrown as
 * {@link io.synap.client.error.SynapClientException}. Immutable and thread-safe.
 */
public final class BlockingKv<V> {
    private final Kv<V> kv;

    BlockingKv(Kv<V> kv) {
        this.kv = kv;
    }

    /** The asynchronous version. */
    public Kv<V> async() {
        return kv;
    }

    /** Returns the value of a key; empty if the key does not exist. */
    public Optional<V> get(String key) {
        return Caller.await(kv.get(key));
    }

    /** Returns the value with its version and TTL; empty if the key does not exist. */
    public Optional<Versioned<V>> getWithVersion(String key) {
        return Caller.await(kv.getWithVersion(key));
    }

    /** Returns the values of the keys that exist. Large requests are not atomic; see {@link Kv#getAll}. */
    public Map<String, V> getAll(Collection<String> keys) {
        return Caller.await(kv.getAll(keys));
    }

    /** Sets a key unconditionally, without a TTL. */
    public void set(String key, V value) {
        Caller.await(kv.set(key, value));
    }

    /** Sets a key with a TTL of at least a millisecond. */
    public void set(String key, V value, Duration ttl) {
        Caller.await(kv.set(key, value, ttl));
    }

    /** Sets a key if the condition in the options is met. The result tells whether it was set. */
    public SetResult<V> set(String key, V value, SetOptions options) {
        return Caller.await(kv.set(key, value, options));
    }

    /** Sets several keys atomically, up to the server's limit (default: 1,000). */
    public void setAll(Map<String, V> pairs) {
        Caller.await(kv.setAll(pairs));
    }

    /** Sets several keys atomically if none of them exists; returns whether they were set. */
    public boolean setAllIfAbsent(Map<String, V> pairs) {
        return Caller.await(kv.setAllIfAbsent(pairs));
    }

    /** Sets a key and returns its previous value. */
    public Optional<V> getSet(String key, V value) {
        return Caller.await(kv.getSet(key, value));
    }

    /** Deletes a key and returns its value. It is not retried after a lost connection. */
    public Optional<V> getDelete(String key) {
        return Caller.await(kv.getDelete(key));
    }

    /** Returns the value of a key and sets its TTL. */
    public Optional<V> getAndExpire(String key, Duration ttl) {
        return Caller.await(kv.getAndExpire(key, ttl));
    }

    /** Deletes a key; returns whether it existed. */
    public boolean delete(String key) {
        return Caller.await(kv.delete(key));
    }

    /** Deletes a key if it has this version; returns whether it was deleted. */
    public boolean deleteIfVersion(String key, long version) {
        return Caller.await(kv.deleteIfVersion(key, version));
    }

    /** Deletes keys in atomic batches of 500; returns how many existed. */
    public long deleteAll(Collection<String> keys) {
        return Caller.await(kv.deleteAll(keys));
    }

    /** Returns whether a key exists. */
    public boolean exists(String key) {
        return Caller.await(kv.exists(key));
    }

    /** Sets the TTL of a key; returns false if the key does not exist. */
    public boolean expire(String key, Duration ttl) {
        return Caller.await(kv.expire(key, ttl));
    }

    /** Sets the expiry time of a key; returns false if the key does not exist. */
    public boolean expireAt(String key, Instant deadline) {
        return Caller.await(kv.expireAt(key, deadline));
    }

    /** Removes the TTL of a key; returns false if the key does not exist or has no TTL. */
    public boolean persist(String key) {
        return Caller.await(kv.persist(key));
    }

    /** Returns when a key expires. */
    public Expiry ttl(String key) {
        return Caller.await(kv.ttl(key));
    }

    /** Adds 1 and returns the result. A missing key counts as 0. Fails with NOT_INTEGER or OVERFLOW. */
    public long increment(String key) {
        return Caller.await(kv.increment(key));
    }

    /** Adds the amount to an integer and returns the result. */
    public long increment(String key, long amount) {
        return Caller.await(kv.increment(key, amount));
    }

    /** Subtracts 1 from an integer and returns the result. */
    public long decrement(String key) {
        return Caller.await(kv.decrement(key));
    }

    /** Subtracts the amount from an integer and returns the result. */
    public long decrement(String key, long amount) {
        return Caller.await(kv.decrement(key, amount));
    }

    /** Adds to a decimal number and returns the result. A missing key counts as 0. Fails with NOT_FLOAT. */
    public BigDecimal incrementFloat(String key, BigDecimal amount) {
        return Caller.await(kv.incrementFloat(key, amount));
    }

    /** Adds to a decimal number and returns the {@code double} nearest to the result. */
    public double incrementFloat(String key, double amount) {
        return Caller.await(kv.incrementFloat(key, amount));
    }

    /** Appends to a value, or sets a missing key. Returns the resulting length in bytes. */
    public long append(String key, V suffix) {
        return Caller.await(kv.append(key, suffix));
    }

    /** Returns the length of a value in bytes; 0 if the key does not exist. */
    public long length(String key) {
        return Caller.await(kv.length(key));
    }

    /** Returns an inclusive byte range of a value. Negative positions count from the end. */
    public byte[] getRange(String key, long first, long last) {
        return Caller.await(kv.getRange(key, first, last));
    }

    /** Overwrites bytes at an offset, padding with zero bytes. Returns the resulting length. */
    public long setRange(String key, long offset, byte[] part) {
        return Caller.await(kv.setRange(key, offset, part));
    }

    /** Renames a key, replacing the target. Fails with KEY_NOT_FOUND if the key does not exist. */
    public void rename(String from, String to) {
        Caller.await(kv.rename(from, to));
    }

    /** Renames a key if the target does not exist; returns whether it was renamed. */
    public boolean renameIfAbsent(String from, String to) {
        return Caller.await(kv.renameIfAbsent(from, to));
    }

    /** Copies a key if the target does not exist; returns whether it was copied. */
    public boolean copy(String from, String to) {
        return Caller.await(kv.copy(from, to));
    }

    /** Copies a key, replacing the target. Fails with KEY_NOT_FOUND if the key does not exist. */
    public void copyOver(String from, String to) {
        Caller.await(kv.copyOver(from, to));
    }

    /** Returns the type of a value, such as "string"; empty if the key does not exist. */
    public Optional<String> type(String key) {
        return Caller.await(kv.type(key));
    }

    /** Returns the memory usage of a key in bytes; 0 if the key does not exist. */
    public long memoryUsage(String key) {
        return Caller.await(kv.memoryUsage(key));
    }

    /** Returns a random key; empty if there are no keys. */
    public Optional<String> randomKey() {
        return Caller.await(kv.randomKey());
    }

    /** Returns the number of keys. */
    public long size() {
        return Caller.await(kv.size());
    }

    /** Deletes all keys; returns how many existed. */
    public long flush() {
        return Caller.await(kv.flush());
    }

    /** Returns the key counts, memory usage and operation counters. */
    public KvStats stats() {
        return Caller.await(kv.stats());
    }

    /** The keys that match the query. They are read page by page while the stream is consumed. */
    public Stream<String> scan(ScanQuery query) {
        return kv.scan(query).stream();
    }

    /** Publishes subsequent changes of the keys that match any of these patterns. */
    public Flow.Publisher<KeyEvent<V>> watch(String... patterns) {
        return kv.watch(patterns);
    }

    /** Publishes key changes, and resumes after a lost connection; see {@link Kv#watch(KeyWatch)}. */
    public Flow.Publisher<KeyEvent<V>> watch(KeyWatch watch) {
        return kv.watch(watch);
    }

    /** Returns a view of this API with a different call deadline. */
    public BlockingKv<V> within(Duration deadline) {
        return new BlockingKv<>(kv.within(deadline));
    }
}
