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
 * Verifies passwords on a thread of its own, one after the other, because each one takes 7 MiB. Caches successful
 * results briefly, since HTTP Basic sends the password with every request. Thread-safe.
 */
final class PasswordVerifier implements AutoCloseable {
    private static final int WAITING_MAX = 64;
    /** Maximum number of logins from one address that wait, so that wrong passwords of one client do not keep out others. */
    private static final int WAITING_OF_ADDRESS_MAX = 16;

    private static final long IDLE_SECONDS = 30;
    private static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final int KEY_BYTES = 32;
    private static final char SEPARATOR = '\0';

    /** A verified password, as a keyed hash, and the stored hash that it matched. */
    private record Verified(String mac, String hash, long sinceNanos) {}

    private final byte[] key = new byte[KEY_BYTES];
    /** By the names of users; at most one for each user. */
    private final Map<String, Verified> verified = new ConcurrentHashMap<>();

    /** Queued logins by address. */
    private final Map<String, Integer> waiting = new ConcurrentHashMap<>();

    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING_MAX),
            Thread.ofPlatform().name("synap-login").daemon().factory());

    PasswordVerifier(SecureRandom random) {
        random.nextBytes(key);
        thread.allowCoreThreadTimeOut(true);
    }

    /** As {@link #run(Supplier)}, for a login; fails too if too many logins from the same address wait. */
    <T> CompletionStage<T> run(String address, Supplier<T> work) {
        if (waiting.merge(address, 1, Integer::sum) > WAITING_OF_ADDRESS_MAX) {
            ended(address);
            return CompletableFuture.failedFuture(LimitHitCounter.LOGINS.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "too many logins from this address; retry later")));
        }
        return run(work).whenComplete((_, _) -> ended(address));
    }

    /** Runs something on the thread; fails with OVERLOADED if too much waits there. */
    <T> CompletionStage<T> run(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, thread);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(LimitHitCounter.LOGINS.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "too many clients log in at the same time; retry later")));
        }
    }

    private void ended(String address) {
        waiting.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
    }

    /** Whether this password of the user was verified recently and has not changed since. */
    boolean isCached(User user, String password) {
        Verified last = verified.get(user.name());
        if (last == null) {
            return false;
        }
        if (!last.hash().equals(user.password()) || System.nanoTime() - last.sinceNanos() > REMEMBERED_NANOS) {
            verified.remove(user.name(), last);
            return false;
        }
        return SecretHashes.areEqual(last.mac(), mac(user, password));
    }

    /** Verifies a password, which takes long. */
    boolean verify(User user, String password) {
        if (!PasswordHash.matches(user.password(), password)) {
            return false;
        }
        verified.put(user.name(), new Verified(mac(user, password), user.password(), System.nanoTime()));
        return true;
    }

    /** Takes as long as {@link #verify}. */
    static void verifyDummy(String password) {
        var _ = PasswordHash.matches(PasswordHash.unknown(), password);
    }

    void forget(String user) {
        verified.remove(user);
    }

    private String mac(User user, String password) {
        return SecretHashes.hmac(key, user.name() + SEPARATOR + password);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
