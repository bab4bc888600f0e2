package io.synap.server.core.security;

import io.synap.protocol.command.Permission;
import io.synap.protocol.oplog.StreamOperation.Settings;

/**
 * The defaults and access rules of the rooms (streams) and channels whose names start with a prefix. A hook is a
 * webhook that asks the application to allow a request. A backend is an account with the admin permission on the name;
 * it bypasses the rules. Immutable.
 *
 * @param retention the settings of a room that is created without its own
 */
public record Namespace(
        String prefix,
        Settings retention,
        Presence presence,
        Publishers publishers,
        boolean subscribeHook,
        boolean publishHook) {
    /** Whether clients appear in the presence lists of the rooms. */
    public enum Presence {
        OFF,
        ALLOWED,
        /** Every subscriber joins under the name of its user. */
        AUTOMATIC
    }

    /** Which clients with write permission may publish. Backends always may. */
    public enum Publishers {
        EVERYONE,
        SUBSCRIBERS,
        BACKENDS
    }

    /** Whether a non-backend client needs more than a grant of this permission, such as the approval of a hook. */
    public boolean guards(Permission permission) {
        return switch (permission) {
            case WATCH, READ -> subscribeHook;
            case WRITE -> publishHook || publishers != Publishers.EVERYONE;
            case INSPECT, CONFIGURE, ADMIN -> false;
        };
    }
}
