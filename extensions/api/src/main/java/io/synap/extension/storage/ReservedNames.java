package io.synap.extension.storage;

/** The names of the rooms and queues of extensions. Stateless. */
public final class ReservedNames {
    /** The prefix of all reserved names. Its hash tag places them in one shard. */
    public static final String PREFIX = "{logs}:";

    private ReservedNames() {}
}
