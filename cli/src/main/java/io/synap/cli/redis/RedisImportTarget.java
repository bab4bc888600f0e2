package io.synap.cli.redis;

import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbDumpPayload;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/**
 * The server that receives an import.
 *
 * @param replaces whether a key that exists is replaced
 * @param valueBytesMax the server closes the connection after a larger argument
 */
record RedisImportTarget(RedisNodeConnections nodes, boolean replaces, long valueBytesMax) {

    static final String EXISTS = "it exists with other content, see --existing";

    private static final long VALUE_BYTES_DEFAULT = 16 << 20;
    private static final long CHUNK_BYTES_MAX = 1 << 20;

    static RedisImportTarget of(RedisNodeConnections nodes, boolean replaces) {
        long limit = nodes.first()
                .tryCall("CONFIG", "GET", "proto-max-bulk-len")
                .map(setting -> Long.parseLong(setting.elements().getLast().text()))
                .orElse(VALUE_BYTES_DEFAULT);
        return new RedisImportTarget(nodes, replaces, limit);
    }

    /**
     * Returns the size above which a collection is sent in chunks. It leaves headroom, because a payload can exceed the
     * estimated size of its items.
     */
    long chunkBytes() {
        return Math.min(CHUNK_BYTES_MAX, valueBytesMax / 2);
    }

    /** Returns an error message if an argument exceeds the server's size limit, otherwise an empty string. */
    String sizeLimitError(List<?> command) {
        boolean isTooLarge =
                command.stream().anyMatch(word -> word instanceof byte[] raw && raw.length > valueBytesMax);
        return isTooLarge ? "it has a part of more than " + valueBytesMax + " bytes, see limits.value_bytes_max" : "";
    }

    /** The reason why the server has refused one key. Any other failure is thrown. */
    static String refusalReason(SynapClientException failure) {
        if (!RedisNodeConnections.isRefusal(failure)) {
            throw failure;
        }
        return "the server refuses it: " + failure.detail();
    }

    /** Returns the key's node with the key's database selected. No replies may be outstanding. */
    Node select(ImportedKey key) {
        Node node = nodes.nodeFor(key.name());
        node.select(key.database());
        return node;
    }

    boolean has(ImportedKey key) {
        return RedisNodeConnections.unlessRefused(() -> select(key).connection.call("EXISTS", key.name()))
                .filter(count -> count.integer() == 1)
                .isPresent();
    }

    /** Receives a DUMP reply, and returns whether its content matches the expected digest. */
    static boolean receiveAndCompare(Node node, ValueDigest expected) {
        ValueDigest existing = new ValueDigest();
        LiveRedisImportSource.receiveValue(node.connection, existing);
        return existing.matches(expected);
    }

    /** Loads a library of functions. One that exists with the same code is not an error. */
    void loadLibrary(byte[] code) {
        for (Node node : nodes.all()) {
            byte[] existing = LiveRedisImportSource.bytes(node.connection.call("FUNCTION", "DUMP"));
            if (RdbDumpPayload.readLibraries(existing, RedisImportSource.STRING_BYTES_MAX).stream()
                    .noneMatch(each -> Arrays.equals(each, code))) {
                var _ = replaces
                        ? node.connection.call("FUNCTION", "LOAD", "REPLACE", code)
                        : node.connection.call("FUNCTION", "LOAD", code);
            }
        }
    }

    /**
     * Requires an empty keyspace for a replay. Other keys would change the results of its commands, or be deleted by
     * them.
     *
     * @param subject what needs it, for the error message
     */
    void requireNoKeys(String subject) {
        for (Node node : nodes.all()) {
            node.scan((names, database) -> {
                for (byte[] name : names) {
                    if (!node.isInternalRoom(name)) {
                        throw new IllegalArgumentException(subject + " needs an empty Synap, but it has the key "
                                + new ImportedKey(database, name, 0) + "; FLUSHALL deletes all keys");
                    }
                }
            });
        }
    }

    /** As {@link #requireNoKeys}, for function libraries. */
    void requireNoLibraries(String subject) {
        if (nodes.first()
                .tryCall("FUNCTION", "LIST")
                .filter(libraries -> !libraries.elements().isEmpty())
                .isPresent()) {
            throw new IllegalArgumentException(
                    subject + " needs an empty Synap, but it has functions; FUNCTION FLUSH deletes them");
        }
    }

    /**
     * Returns the number of keys that all shard groups have evicted since their start. Returns empty if a group can
     * evict, and hides its counter from the user. No replies may be outstanding.
     */
    OptionalLong evictedKeyCount() {
        long count = 0;
        try {
            for (Node node : nodes.all()) {
                String evicted = node.info("stats").get("evicted_keys");
                if (evicted != null) {
                    count += Long.parseLong(evicted);
                } else if (!"noeviction".equals(node.info("memory").get("maxmemory_policy"))) {
                    return OptionalLong.empty();
                }
            }
        } catch (SynapClientException e) {
            if (!RedisNodeConnections.isRefusal(e)) {
                throw e;
            }
            return OptionalLong.empty();
        }
        return OptionalLong.of(count);
    }

    /** Waits until the server has fsynced all writes. Returns false if persistence is disabled. */
    boolean sync() {
        try {
            for (Node node : nodes.all()) {
                List<Value> synced = node.connection.call("WAITAOF", 1, 0, 0).elements();
                if (synced.getFirst().integer() != 1) {
                    return false;
                }
            }
            return true;
        } catch (SynapClientException e) {
            if (!e.detail().contains("appendonly is disabled")) {
                throw e;
            }
            return false;
        }
    }
}
