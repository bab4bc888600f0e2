package io.synap.server.transport.resp;

import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.topology.RequestEffects;

/**
 * Binds the {@link ShardAccessor} of an event loop to one client for the duration of a {@code try} block. It selects
 * the client's database, binds its {@link RequestEffects}, and sets the permissions that decide which rooms are visible as
 * keys. Scopes can be nested. Confined to that event loop, which reuses the instance.
 *
 * <p>Commands of the other transports can share the accessor. Outside a scope it therefore uses database 0, and no room
 * is visible as a key.
 */
public final class RespClientScope implements AutoCloseable {
    private final ShardAccessor access;
    private int depth;

    /** The binding outside the outermost scope, which a request of another transport may have made. */
    private RequestEffects outerEffects = RequestEffects.NONE;

    RespClientScope(ShardAccessor access) {
        this.access = access;
    }

    /** Enters the scope of a client. The result must be the resource of a {@code try} statement. */
    public RespClientScope enter(RespClientState client) {
        select(client);
        if (depth++ == 0) {
            outerEffects = access.effects();
        }
        access.bindEffects(client.effects());
        return this;
    }

    boolean isOpen() {
        return depth > 0;
    }

    /** Applies the client's current database and permissions, which an earlier command may have changed. */
    void refresh(RespClientState client) {
        if (!isOpen()) {
            throw new IllegalStateException("a command runs outside the scope of its client");
        }
        select(client);
    }

    private void select(RespClientState client) {
        access.selectDatabase(client.database());
        access.rooms().setPermissions(client.identity().permissions());
    }

    @Override
    public void close() {
        if (--depth == 0) {
            access.selectDatabase(0);
            access.bindEffects(outerEffects);
            access.rooms().setPermissions(EffectivePermissions.NONE);
        }
    }
}
