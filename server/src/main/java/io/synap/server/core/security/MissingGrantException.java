package io.synap.server.core.security;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** A client lacks a permission. The message names the grant that it needs. */
public final class MissingGrantException extends SynapException {
    private final PermissionDomain domain;
    private final String name;

    MissingGrantException(PermissionDomain domain, Permission permission, String name) {
        super(
                ErrorCode.NO_PERMISSION,
                "missing permission: " + permission.text() + " on " + domain.text()
                        + (name.isEmpty() ? "" : ":" + name));
        this.domain = domain;
        this.name = name;
    }

    /** Creates the error for a command that {@link PermissionGrant#deniesDangerous} excludes. */
    public MissingGrantException(PermissionDomain domain, String command) {
        super(ErrorCode.NO_PERMISSION, "missing permission: " + PermissionGrant.DENY_DANGEROUS + " denies " + command);
        this.domain = domain;
        this.name = "";
    }

    public PermissionDomain domain() {
        return domain;
    }

    /** The name that the client may not use; empty if it may not use the command. */
    public String name() {
        return name;
    }
}
