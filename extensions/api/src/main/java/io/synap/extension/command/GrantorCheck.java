package io.synap.extension.command;

import io.synap.protocol.command.PermissionDomain;

/** Checks a {@link Grantor} against the current accounts. Thread-safe; it does not block. */
@FunctionalInterface
public interface GrantorCheck {
    /** Whether the grantor is still valid, and may read the log project, room or other object of this name. */
    boolean mayRead(Grantor grantor, PermissionDomain domain, String name);
}
