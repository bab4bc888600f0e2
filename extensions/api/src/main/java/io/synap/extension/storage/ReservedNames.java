package io.synap.extension.storage;

/** The names of the rooms and queues of extensions. Stateless. */
public final class ReservedNames {
    /** The start of all of them. The braces keep them in one shard. */
    public static final String PREFIX = "{logs}:";

    private ReservedNames() {}
}
