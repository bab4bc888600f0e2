package io.synap.extension.command;

/** Checks a {@link Grantor} against the current accounts. Thread-safe; it does not block. */
@FunctionalInterface
public interface GrantorCheck {
    /** Whether the grantor is still valid, and may read the log project. */
    boolean mayRead(Grantor grantor, String project);
}
