package io.synap.server.core.hook;

import io.synap.extension.command.Grantor;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.TokenClaims;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client identity that the connect hook (an authorization webhook to the application's backend) has assigned or
 * restricted. Its permissions are the grants in the hook's response, capped by an upper bound. Unlike a backend, it is
 * always subject to namespace rules. Thread-safe.
 */
final class HookIdentity implements ClientIdentity {
    private record CachedPermissions(EffectivePermissions upperBound, EffectivePermissions effective) {}

    private final ClientIdentity authenticated;
    private final ClientIdentity admitted;
    private final ConnectResponse connectResponse;
    private final HookSettings settings;
    private final BooleanSupplier isExpired;

    /**
     * The configured permissions of a user that the backend assigns; null if the client's own permissions are the upper
     * bound.
     */
    private final @Nullable EffectivePermissions assignedUserPermissions;

    private volatile @Nullable CachedPermissions cache;

    /**
     * @param authenticated the identity established by the client's latest credentials
     * @param admitted the identity for which the hook was called
     */
    HookIdentity(
            ClientIdentity authenticated,
            ClientIdentity admitted,
            ConnectResponse connectResponse,
            HookSettings settings,
            BooleanSupplier isExpired) {
        this.authenticated = authenticated;
        this.admitted = admitted;
        this.connectResponse = connectResponse;
        this.settings = settings;
        this.isExpired = isExpired;
        String assignedUser = connectResponse.user();
        assignedUserPermissions = assignedUser == null
                ? null
                : EffectivePermissions.of(settings.grants(), assignedUser)
                        .withInternalNamesProtected(settings.auditRoom());
    }

    @Override
    public String user() {
        return Objects.requireNonNullElse(connectResponse.user(), authenticated.user());
    }

    @Override
    public String quotaOwner() {
        return user().equals(authenticated.user())
                ? authenticated.quotaOwner()
                : ClientIdentity.endUserQuotaOwner(":hook", user());
    }

    @Override
    public boolean isValid() {
        return !isExpired.getAsBoolean()
                && (assignedUserPermissions == null ? authenticated.isValid() : !isTokenRevoked());
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An identity returns the same permissions object until the accounts change.
    public EffectivePermissions permissions() {
        if (!isValid()) {
            return EffectivePermissions.NONE;
        }
        EffectivePermissions upperBound =
                assignedUserPermissions == null ? authenticated.permissions() : assignedUserPermissions;
        CachedPermissions cached = cache;
        if (cached == null || cached.upperBound() != upperBound) {
            EffectivePermissions granted = connectResponse.grants() == null
                    ? upperBound.unguarded()
                    : EffectivePermissions.of(connectResponse.grants(), user())
                            .intersectedWith(upperBound.unguarded())
                            .withInternalNamesProtected(settings.auditRoom());
            cached = new CachedPermissions(
                    upperBound, granted.guardedBy(settings.namespaces(), /* mayBeBackend= */ false));
            cache = cached;
        }
        return cached.effective();
    }

    @Override
    public EffectivePermissions permissionsAs(String name) {
        return assignedUserPermissions == null && name.equals(user())
                ? authenticated.permissionsAs(name)
                : ClientIdentity.super.permissionsAs(name);
    }

    @Override
    public void auditRefusal(String user, String command, String address, SynapException reason) {
        authenticated.auditRefusal(user, command, address, reason);
    }

    @Override
    public @Nullable TokenClaims token() {
        return authenticated.token();
    }

    @Override
    public Grantor grantor() {
        return authenticated.grantor();
    }

    @Override
    public boolean isTokenRevoked() {
        // An assigned user outlasts a login with another user's token, so the first token still counts.
        return authenticated.isTokenRevoked() || (assignedUserPermissions != null && admitted.isTokenRevoked());
    }
}
