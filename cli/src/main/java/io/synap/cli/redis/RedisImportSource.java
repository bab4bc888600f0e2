package io.synap.cli.redis;

import java.util.Optional;

/** The source of an import. Confined to one run. */
interface RedisImportSource extends AutoCloseable {

    /** No server accepts a larger value. */
    int STRING_BYTES_MAX = (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 3);

    /** The positions of two sources mean the same if they have the same identity. */
    String identity();

    /** The expected number of keys; 0 if it is not known. */
    long keyCount();

    /** The value of the source's {@link WriteCounter}; empty if it has none. */
    default String writes() {
        return "";
    }

    /** See {@link RedisNodeConnections#missingSlots}. */
    default Optional<String> missingSlots() {
        return Optional.empty();
    }

    /** @param position one that was passed to {@link RedisImporter#reached}; empty for the start */
    void read(String position, RedisImporter into);

    @Override
    void close();
}
