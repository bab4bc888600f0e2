package io.synap.cli.redis;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.output.CliOutput;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.cli.resp.ConfigAndSlowlogCliCommands;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbValueElement;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * The importer of {@code import redis}, for a source in another module. It writes to all shard groups of Synap over the
 * Redis protocol. It saves no checkpoint: a repeated import finds the keys that it has written. Confined to one run.
 */
public final class RespImportSession implements AutoCloseable {

    /** Receives the keys that were not imported, grouped by reason. */
    @FunctionalInterface
    public interface SkippedKeys {
        void accept(String reason, long count, String example);
    }

    private final RedisImportTarget target;
    private final RedisImportCheckpoint results = new RedisImportCheckpoint();
    private final RedisImporter importer;

    private RespImportSession(RedisImportTarget target, CliOutput output) {
        this.target = target;
        importer = new RedisImporter(target, results, Path.of(""), output, () -> {});
        results.countEvictions(target);
    }

    /** Connects to the server of a command that has the option {@link ConfigAndSlowlogCliCommands#ADDRESS}. */
    public static RespImportSession open(CliInvocation invocation, boolean replaces) {
        RedisNodeConnections nodes =
                RedisImportCommand.connect(invocation, ConfigAndSlowlogCliCommands.address(invocation));
        try {
            return new RespImportSession(RedisImportTarget.of(nodes, replaces), invocation.output());
        } catch (RuntimeException e) {
            nodes.close();
            throw e;
        }
    }

    /** Whether the server has refused only this command, so that the import can continue with the next item. */
    public static boolean isRefusal(SynapClientException failure) {
        return RedisNodeConnections.isRefusal(failure);
    }

    /** The name of a key or room for messages. */
    public static String describe(int database, byte[] name) {
        return new ImportedKey(database, name, 0).toString();
    }

    /**
     * Imports a key, in a pipelined batch.
     *
     * @param deadline the expiry time in epoch milliseconds; 0 for none
     * @param value emits the key's elements to the consumer that it is given
     */
    public void importKey(int database, byte[] name, long deadline, Consumer<Consumer<RdbValueElement>> value) {
        importer.importKey(new ImportedKey(database, name, deadline), value);
    }

    /** Executes a command in the database and the shard group of a key. */
    public Value call(int database, byte[] key, List<?> command) {
        importer.flush();
        Node node = target.select(new ImportedKey(database, key, 0));
        node.connection.send(command);
        return node.connection.receive();
    }

    /** A size of arguments that the server accepts. */
    public int chunkBytes() {
        return (int) target.chunkBytes();
    }

    /** Waits until the server has acknowledged all keys and has synced all writes, and then counts its evictions. */
    public void finish() {
        var _ = importer.flushAndSync();
        results.countEvictions(target);
    }

    /** The number of keys that were written. */
    public long copied() {
        return results.imported - importer.unchangedCount();
    }

    /** The number of keys that the server already had with the same content. */
    public long unchanged() {
        return importer.unchangedCount();
    }

    public long expired() {
        return results.expired;
    }

    /** The number of keys that the server has evicted until {@link #finish}; negative if it hides that from the user. */
    public long evicted() {
        return results.evictionCounter < 0 ? -1 : results.evicted;
    }

    /** Reports the skipped keys. Those that exist with other content get the given reason. */
    public void reportSkipped(String existsReason, SkippedKeys report) {
        results.skipped.forEach((reason, keys) -> report.accept(
                reason.equals(RedisImportTarget.EXISTS) ? existsReason : reason, keys.count(), keys.example()));
    }

    @Override
    public void close() {
        target.nodes().close();
    }
}
