package io.synap.server.transport.resp;

import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;

/**
 * The part of a turn in which the accessor of an event loop works for a client: in its database, and with the rooms that are keys for it.
 * Confined to that loop, which reuses it. Scopes can be nested.
 *
 * <p>Named commands can share the accessor. So outside a scope it uses database 0, and no room is a key.
 */
public final class RespClientScope implements AutoCloseable {
    private final ShardAccessor access;
    private int depth;

    RespClientScope(ShardAccessor access) {
        this.access = access;
    }

    /** Must be the resource of a {@code try} statement. */
    public RespClientScope enter(RespClientState client) {
        select(client);
        depth++;
        return this;
    }

    boolean isOpen() {
        return depth > 0;
    }

    /** Applies the present database and permissions of the client, which its commands can change. */
    void refresh(RespClientState client) {
        if (!isOpen()) {
            throw new IllegalStateException("a command runs outside the scope of its client");
        }
        select(client);
    }

    private void select(RespClientState client) {
        access.select(client.database());
        access.rooms().setRights(client.identity().rights());
    }

    @Override
    public void close() {
        if (--depth == 0) {
            access.select(0);
            access.rooms().setRights(EffectivePermissions.NONE);
        }
    }
}
