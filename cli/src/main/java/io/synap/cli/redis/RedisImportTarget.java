package io.synap.cli.redis;

import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbDumpPayload;
import java.util.Arrays;
import java.util.List;

/**
 * The server that receives an import.
 *
 * @param replaces whether a key that exists is replaced
 * @param valueBytesMax the server closes the connection after a larger argument
 */
record RedisImportTarget(RedisNodeConnections nodes, boolean replaces, long valueBytesMax) {

    static final String EXISTS = "it exists with other content, see --existing";

    private static final long VALUE_BYTES_DEFAULT = 16 << 20;
    private static final long PIECE_BYTES_MAX = 1 << 20;

    static RedisImportTarget of(RedisNodeConnections nodes, boolean replaces) {
        long limit = nodes.first()
                .ask("CONFIG", "GET", "proto-max-bulk-len")
                .map(setting -> Long.parseLong(setting.elements().getLast().text()))
                .orElse(VALUE_BYTES_DEFAULT);
        return new RedisImportTarget(nodes, replaces, limit);
    }

    /** A larger collection is sent in pieces. A payload can be larger than the estimated size of its items. */
    long pieceBytes() {
        return Math.min(PIECE_BYTES_MAX, valueBytesMax / 2);
    }

    /** Why a command cannot be sent; empty if it can. */
    String obstacle(List<?> command) {
        boolean isTooLarge =
                command.stream().anyMatch(word -> word instanceof byte[] raw && raw.length > valueBytesMax);
        return isTooLarge ? "it has a part of more than " + valueBytesMax + " bytes, see limits.value_bytes_max" : "";
    }

    /** The reason why the server has refused one key. Any other failure is thrown. */
    static String refusal(SynapClientException failure) {
        if (!RedisNodeConnections.isRefusal(failure)) {
            throw failure;
        }
        return "the server refuses it: " + failure.detail();
    }

    /** No replies may be outstanding. */
    Node select(ImportedKey key) {
        Node node = nodes.of(key.name());
        node.select(key.database());
        return node;
    }

    boolean has(ImportedKey key) {
        return RedisNodeConnections.unlessRefused(() -> select(key).connection.call("EXISTS", key.name()))
                .filter(count -> count.integer() == 1)
                .isPresent();
    }

    /** Receives the reply to DUMP, and compares it. */
    static boolean receivesSame(Node node, ValueDigest expected) {
        ValueDigest present = new ValueDigest();
        LiveRedisImportSource.receiveValue(node.connection, present);
        return present.matches(expected);
    }

    /** Loads a library of functions. One that exists with the same code is not an error. */
    void load(byte[] code) {
        for (Node node : nodes.all()) {
            byte[] present = LiveRedisImportSource.bytes(node.connection.call("FUNCTION", "DUMP"));
            if (RdbDumpPayload.readLibraries(present, RedisImportSource.STRING_BYTES_MAX).stream()
                    .noneMatch(each -> Arrays.equals(each, code))) {
                var _ = replaces
                        ? node.connection.call("FUNCTION", "LOAD", "REPLACE", code)
                        : node.connection.call("FUNCTION", "LOAD", code);
            }
        }
    }

    /** Waits until all writes are on the server's disk. Returns false if it keeps no data there. */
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
