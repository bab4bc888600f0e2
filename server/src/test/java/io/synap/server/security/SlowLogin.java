package io.synap.server.security;

import io.synap.server.Eventually;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Accepts every key at once, and a password when the test says so. For one connection. Thread-safe. */
public final class SlowLogin implements Authenticator {
    private final CompletableFuture<Void> asked = new CompletableFuture<>();
    private final CompletableFuture<Identity> verified = new CompletableFuture<>();
    private final AtomicLong looks = new AtomicLong();
    private final Client guest = new Client("", Rights.NONE);
    private final Client withKey = new Client("key", Rights.ALL);

    private final class Client implements Identity {
        private final String user;
        private volatile Rights rights;

        Client(String user, Rights rights) {
            this.user = user;
            this.rights = rights;
        }

        @Override
        public String user() {
            return user;
        }

        @Override
        public Rights rights() {
            looks.incrementAndGet();
            return rights;
        }

        @Override
        public boolean isValid() {
            return !user.isEmpty();
        }
    }

    /** Waits for a password, and accepts it after the server could notice that the key has lost its permissions. */
    public void acceptAfterTheKeyHasChanged() {
        asked.join();
        withKey.rights = Rights.NONE;
        long before = looks.get();
        Eventually.until(() -> looks.get() > before);
        verified.complete(Identity.OPEN);
    }

    @Override
    public Identity guest() {
        return guest;
    }

    @Override
    public Identity bearer(String credential, String address) {
        return withKey;
    }

    @Override
    public @Nullable Identity known(String user, String password, String address) {
        return null;
    }

    @Override
    public CompletionStage<Identity> login(String user, String password, String address) {
        asked.complete(null);
        return verified;
    }
}
