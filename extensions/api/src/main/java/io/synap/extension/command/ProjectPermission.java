package io.synap.extension.command;

/** The permission that a caller needs on a project: the actions of a grant on {@code logs:PROJECT}. */
public enum ProjectPermission {
    READ,
    WRITE,
    CONFIGURE,
    ADMIN
}
