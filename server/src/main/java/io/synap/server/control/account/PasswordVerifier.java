package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Verifies passwords one at a time on a dedicated thread, because each hash takes 7 MiB. Caches successful results
 * briefly, since HTTP Basic sends the password with every request. Thread-safe.
 */
final class PasswordVerifier implements AutoCloseable {
    private static final int QUEUED_MAX = 64;
    /**
     * The maximum number of queued logins from one address, so that one client's wrong passwords cannot lock out
     * others.
     */
    private static final int QUEUED_PER_ADDRESS_MAX = 16;

    private static final long IDLE_SECONDS = 30;
    private static final long CACHE_TTL_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final int KEY_BYTES = 32;
    private static final char SEPARATOR = '\0';

    /** A verified password, as a keyed hash, and the stored hash that it matched. */
    private record Verified(String mac, String hash, long sinceNanos) {}

    private final byte[] key = new byte[KEY_BYTES];
    /** The last verified password of each user, by user name. */
    private final Map<String, Verified> verified = new ConcurrentHashMap<>();

    /** Queued logins by address. */
    private final Map<String, Integer> queuedByAddress = new ConcurrentHashMap<>();

    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(QUEUED_MAX),
            Thread.ofPlatform().name("synap-login").daemon().factory());

    PasswordVerifier(SecureRandom random) {
        random.nextBytes(key);
        executor.allowCoreThreadTimeOut(true);
    }

    /** Like {@link #run(Supplier)}, but also fails if too many logins from this address are queued. */
    <T> CompletionStage<T> run(String address, Supplier<T> work) {
        if (queuedByAddress.merge(address, 1, Integer::sum) > QUEUED_PER_ADDRESS_MAX) {
            releaseSlot(address);
            return CompletableFuture.failedFuture(LimitHitCounter.LOGINS.recordRefusal(
                    new SynapException(ErrorCode.OVERLOADED, "too many logins from this address; retry later")));
        }
        return run(work).whenComplete((_, _) -> releaseSlot(address));
    }

    /** Runs a task on the login thread; fails with OVERLOADED if the queue is full. */
    <T> CompletionStage<T> run(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, executor);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(LimitHitCounter.LOGINS.recordRefusal(
                    new SynapException(ErrorCode.OVERLOADED, "too many clients log in at the same time; retry later")));
        }
    }

    private void releaseSlot(String address) {
        queuedByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
    }

    /** Whether this password of the user was verified recently and has not changed since. */
    boolean isCached(User user, String password) {
        Verified cached = verified.get(user.name());
        if (cached == null) {
            return false;
        }
        if (!cached.hash().equals(user.password()) || System.nanoTime() - cached.sinceNanos() > CACHE_TTL_NANOS) {
            verified.remove(user.name(), cached);
            return false;
        }
        return SecretHashes.areEqual(cached.mac(), mac(user, password));
    }

    /** Verifies a password by hashing it, which is slow, and caches a success. */
    boolean verify(User user, String password) {
        if (!PasswordHash.matches(user.password(), password)) {
            return false;
        }
        verified.put(user.name(), new Verified(mac(user, password), user.password(), System.nanoTime()));
        return true;
    }

    /** Takes as long as {@link #verify}, so that timing does not reveal whether a user exists. */
    static void verifyDummy(String password) {
        var _ = PasswordHash.matches(PasswordHash.dummyHash(), password);
    }

    void evict(String user) {
        verified.remove(user);
    }

    private String mac(User user, String password) {
        return SecretHashes.hmac(key, user.name() + SEPARATOR + password);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
