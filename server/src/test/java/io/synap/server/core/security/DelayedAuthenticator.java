package io.synap.server.core.security;

import io.synap.server.Eventually;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Accepts every key at once, and a password when the test says so. For one connection. Thread-safe. */
public final class DelayedAuthenticator implements Authenticator {
    private final CompletableFuture<Integer> asked = new CompletableFuture<>();
    private final CompletableFuture<ClientIdentity> verified = new CompletableFuture<>();
    private final AtomicLong looks = new AtomicLong();
    private final Client guest = new Client("", EffectivePermissions.NONE);
    private final Client withKey = new Client("key", EffectivePermissions.ALL);

    private final class Client implements ClientIdentity {
        private final String user;
        private volatile EffectivePermissions permissions;

        Client(String user, EffectivePermissions permissions) {
            this.user = user;
            this.permissions = permissions;
        }

        @Override
        public String user() {
            return user;
        }

        @Override
        public EffectivePermissions permissions() {
            looks.incrementAndGet();
            return permissions;
        }

        @Override
        public boolean isValid() {
            return !user.isEmpty();
        }
    }

    /** Waits for a password, and returns its length with that of the name. */
    public int waitingCharacters() {
        return asked.join();
    }

    /** Waits for a password, and accepts it after an action. */
    public void acceptAfter(Callable<?> action) throws Exception {
        asked.join();
        var _ = action.call();
        verified.complete(ClientIdentity.OPEN);
    }

    /** Waits for a password, and accepts it after the server could notice that the key has lost its permissions. */
    public void acceptAfterTheKeyHasChanged() {
        asked.join();
        withKey.permissions = EffectivePermissions.NONE;
        long before = looks.get();
        Eventually.until(() -> looks.get() > before);
        verified.complete(ClientIdentity.OPEN);
    }

    @Override
    public ClientIdentity guest() {
        return guest;
    }

    @Override
    public ClientIdentity bearer(String credential, String address) {
        return withKey;
    }

    @Override
    public @Nullable ClientIdentity cachedLogin(String user, String password, String address) {
        return null;
    }

    @Override
    public CompletionStage<ClientIdentity> login(String user, String password, String address) {
        asked.complete(user.length() + password.length());
        return verified;
    }
}
