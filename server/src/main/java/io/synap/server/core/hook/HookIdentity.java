package io.synap.server.core.hook;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import java.time.Clock;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A client identity that the connect hook has set or restricted. It is never a backend itself. Thread-safe. */
final class HookIdentity implements ClientIdentity {
    private record CachedPermissions(EffectivePermissions most, EffectivePermissions rights) {}

    private final ClientIdentity own;
    private final ConnectResponse connectResponse;
    private final HookSettings settings;
    private final Clock clock;

    /** The configured permissions of a user that the backend names; null if the client's own are the limit. */
    private final @Nullable EffectivePermissions permitted;

    private volatile @Nullable CachedPermissions known;

    /** @param own who the client is by its credentials */
    HookIdentity(ClientIdentity own, ConnectResponse connectResponse, HookSettings settings, Clock clock) {
        this.own = own;
        this.connectResponse = connectResponse;
        this.settings = settings;
        this.clock = clock;
        String named = connectResponse.user();
        permitted = named == null
                ? null
                : EffectivePermissions.of(settings.grants(), named).withoutRoom(settings.auditRoom());
    }

    @Override
    public String user() {
        return Objects.requireNonNullElse(connectResponse.user(), own.user());
    }

    @Override
    public boolean isValid() {
        boolean expired = connectResponse.expiresMillis() != 0 && clock.millis() >= connectResponse.expiresMillis();
        return !expired && (permitted != null || own.isValid());
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An identity keeps its rights until the accounts change.
    public EffectivePermissions rights() {
        if (!isValid()) {
            return EffectivePermissions.NONE;
        }
        EffectivePermissions most = permitted == null ? own.rights() : permitted;
        CachedPermissions last = known;
        if (last == null || last.most() != most) {
            EffectivePermissions given = connectResponse.grants() == null
                    ? most.unguarded()
                    : EffectivePermissions.of(connectResponse.grants(), user())
                            .within(most.unguarded())
                            .withoutRoom(settings.auditRoom());
            last = new CachedPermissions(most, given.guardedBy(settings.namespaces(), false));
            known = last;
        }
        return last.rights();
    }

    @Override
    public EffectivePermissions rightsAs(String name) {
        return permitted == null && name.equals(user()) ? own.rightsAs(name) : ClientIdentity.super.rightsAs(name);
    }

    @Override
    public void refused(String user, String command, String address, SynapException reason) {
        own.refused(user, command, address, reason);
    }
}
