package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.rdb.RdbFileReader;
import io.synap.protocol.rdb.RdbFileReader.Part;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the snapshot and the commands of one primary to Synap, in pipelines. It stops at the first command that Synap refuses.
 * One thread calls {@link #run}; the other methods are thread-safe.
 */
final class ReplicationApplier {

    /** A pipeline fits into the socket buffers, so that large replies cannot block the sending. */
    private static final int PIPELINE_BYTES = 64 * 1024;

    /** A command whose reply is outstanding. */
    private record Sent(Node node, PropagatedCommand command, Consumer<Value> reply) {}

    private final PrimaryLink link;
    private final RedisImportTarget target;
    private final SuspendedExpiry expiry;
    private final Optional<Predicate<byte[]>> ownKeys;
    private final RedisImportCheckpoint loaded = new RedisImportCheckpoint();
    private final List<Sent> pipeline = new ArrayList<>();
    private final SentinelFailoverDetector sentinels = new SentinelFailoverDetector();
    private long pipelineBytes;
    private long database;
    private boolean isInTransaction;

    /** The node that has received MULTI. */
    private @Nullable Node transaction;

    /** The reply handlers of the commands that MULTI has queued. */
    private final List<Consumer<Value>> queued = new ArrayList<>();

    private volatile long keys;
    private volatile long writes;
    private volatile long applied = -1;

    /** @param ownKeys the keys of this primary, if it is one of several */
    ReplicationApplier(
            PrimaryLink link, RedisImportTarget target, SuspendedExpiry expiry, Optional<Predicate<byte[]>> ownKeys) {
        this.link = link;
        this.target = target;
        this.expiry = expiry;
        this.ownKeys = ownKeys;
    }

    /** The number of keys that were read from the snapshot. */
    long keys() {
        return keys;
    }

    /** The number of applied commands, without those by which the source expires data. */
    long writes() {
        return writes;
    }

    /** The offset up to which Synap has acknowledged everything; negative until the snapshot is loaded. */
    long applied() {
        return applied;
    }

    /** The results of the snapshot. Valid once it is loaded, or {@link #run} has ended. */
    RedisImportCheckpoint loaded() {
        return loaded;
    }

    /** Ends only with an exception, also after the link is closed. */
    void run(CliOutput output) throws IOException {
        loadSnapshot(output);
        InputStream in = new BufferedInputStream(link.commands, PIPELINE_BYTES);
        long offset = link.snapshotOffset();
        long committed = offset;
        while (true) {
            if (pipelineBytes >= PIPELINE_BYTES || in.available() == 0) {
                receiveReplies();
                applied = committed;
            }
            PropagatedCommand command = PropagatedCommand.read(in);
            if (pipelineBytes + command.bytes() > PIPELINE_BYTES) {
                receiveReplies();
                applied = committed;
            }
            apply(command);
            offset += command.bytes();
            committed = isInTransaction ? committed : offset;
        }
    }

    private void loadSnapshot(CliOutput output) {
        // No position is reported to the importer, so it writes no state file.
        RedisImporter importer = new RedisImporter(target, loaded, Path.of(""), output, () -> keys = loaded.read);
        try (ReplicationSpool in = link.snapshot) {
            RdbFileReader file = new RdbFileReader(in, Long.MAX_VALUE, RedisImportSource.STRING_BYTES_MAX);
            for (Part part = file.next(); part != Part.END; part = file.next()) {
                if (part == Part.LIBRARY) {
                    importer.library(file.name());
                } else {
                    importer.key(
                            new ImportedKey(file.database(), file.name(), expiry.ofKey(file.deadline())),
                            items -> file.readValue(item -> items.accept(expiry.of(item))));
                }
            }
        } catch (RdbException e) {
            throw new FollowException("the snapshot cannot be read: " + e.getMessage(), e);
        }
        var _ = importer.finish();
        applied = link.snapshotOffset();
    }

    private void apply(PropagatedCommand command) {
        switch (command.name()) {
            // Messages are not data, and Sentinel publishes them all the time.
            case "REPLCONF", "SPUBLISH" -> pipelineBytes += command.bytes();
            case "PUBLISH" -> {
                sentinels.check(command, link.replicationId());
                pipelineBytes += command.bytes();
            }
            // It keeps idle connections open.
            case "PING" -> target.nodes().all().forEach(node -> send(node, command, _ -> {}));
            case "SELECT" -> database = command.number(1);
            case "MULTI" -> isInTransaction = true;
            case "EXEC" -> {
                commit();
                isInTransaction = false;
            }
            case "FLUSHALL", "FLUSHDB", "SWAPDB" -> applyToAllGroups(command);
            case "FUNCTION" -> applyToLibraries(command);
            case "RESTORE-ASKING" -> throw new FollowException("the source cluster migrates a slot");
            case "DEL", "UNLINK", "HDEL" -> remove(command);
            default -> {
                if (command.name().equals("XADD") || command.name().equals("XTRIM")) {
                    command.removeTrimLimit();
                }
                expiry.applyTo(command);
                execute(target.nodes().of(command.key()), command, _ -> count());
            }
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes it.
    private void count() {
        writes++;
    }

    /** The source expires data with these commands, also when it has no clients. The deadline tells the two cases apart. */
    private void remove(PropagatedCommand command) {
        Node node = target.nodes().of(command.key());
        boolean isField = command.name().equals("HDEL");
        if (isField ? !expiry.hasFields() : command.words().size() > 2 || !expiry.isUsed()) {
            execute(node, command, _ -> count());
            return;
        }
        PropagatedCommand probe = isField ? of("HPEXPIRETIME", "", "FIELDS", 1, "") : of("PEXPIRETIME", "");
        probe.words().set(1, command.key());
        if (isField) {
            probe.words().set(4, command.words().get(2));
        }
        execute(node, probe, reply -> {
            if (!SuspendedExpiry.hasPassed((isField ? reply.elements().getFirst() : reply).integer())) {
                count();
            }
        });
        execute(node, command, _ -> {});
    }

    private static PropagatedCommand of(Object... words) {
        return new PropagatedCommand(
                new ArrayList<>(Stream.of(words).map(PropagatedCommand::ascii).toList()), 0);
    }

    private void applyToAllGroups(PropagatedCommand command) {
        if (ownKeys.isEmpty() && target.nodes().all().size() == 1) {
            execute(target.nodes().first(), command, _ -> count());
            return;
        }
        commit();
        receiveReplies();
        for (Node node : target.nodes().all()) {
            if (ownKeys.isEmpty()) {
                select(node, command);
                send(node, command, _ -> {});
            } else {
                flushOwnKeys(node, command.name().equals("FLUSHALL"), ownKeys.get());
            }
        }
        count();
    }

    /** A flush on one primary of a cluster leaves the keys of the others. */
    private void flushOwnKeys(Node node, boolean inAllDatabases, Predicate<byte[]> isOwn) {
        node.scan((page, number) -> {
            List<byte[]> names = page.stream()
                    .filter(name -> (inAllDatabases || number == database) && !node.isInternalRoom(name))
                    .filter(isOwn)
                    .toList();
            names.forEach(name -> node.connection.send(List.of("UNLINK", name)));
            names.forEach(_ -> node.connection.receive());
        });
    }

    /** Each primary of a cluster has its own copy of the libraries, and all shard groups share one. */
    private void applyToLibraries(PropagatedCommand command) {
        commit();
        receiveReplies();
        boolean hasPolicy = command.words().size() > 3;
        if (command.word(1).equals("LOAD") && !hasPolicy) {
            command.words().add(2, PropagatedCommand.ascii("REPLACE"));
        } else if (command.word(1).equals("RESTORE") && !command.word(3).equals("FLUSH")) {
            command.words().subList(3, command.words().size()).clear();
            command.words().add(PropagatedCommand.ascii("REPLACE"));
        }
        try {
            var _ = target.nodes().first().connection.call(command.words().toArray());
        } catch (SynapClientException e) {
            if (!e.detail().equals("Library not found")) {
                throw stopped(command, e);
            }
        }
        count();
    }

    private void execute(Node node, PropagatedCommand command, Consumer<Value> reply) {
        String obstacle = target.obstacle(command.words());
        if (!obstacle.isEmpty()) {
            throw new FollowException("Synap cannot execute " + describe(command) + ": " + obstacle);
        }
        if (isInTransaction && transaction == null) {
            send(node, of("MULTI"), _ -> {});
            transaction = node;
        }
        if (transaction != null && !transaction.equals(node)) {
            throw new FollowException("a transaction with " + describe(command) + " has keys of several shard groups");
        }
        select(node, command);
        send(node, command, reply);
    }

    private void select(Node node, PropagatedCommand command) {
        if (database >= RedisNodeConnections.DATABASES) {
            throw new FollowException("Synap has no database " + database + " for " + describe(command));
        }
        if (node.sendSelect(database)) {
            expect(node, command, _ -> {});
        }
    }

    private void commit() {
        Node node = transaction;
        if (node != null) {
            transaction = null;
            List<Consumer<Value>> replies = List.copyOf(queued);
            queued.clear();
            send(node, of("EXEC"), all -> {
                for (int i = 0; i < replies.size(); i++) {
                    replies.get(i).accept(all.elements().get(i));
                }
            });
        }
    }

    private void send(Node node, PropagatedCommand command, Consumer<Value> reply) {
        node.connection.send(command.words());
        pipelineBytes += command.bytes();
        expect(node, command, reply);
    }

    private void expect(Node node, PropagatedCommand command, Consumer<Value> reply) {
        if (node.equals(transaction)) {
            queued.add(reply);
        }
        pipeline.add(new Sent(node, command, node.equals(transaction) ? _ -> {} : reply));
    }

    private void receiveReplies() {
        target.nodes().all().forEach(node -> node.connection.flush());
        for (Sent sent : pipeline) {
            try {
                sent.reply.accept(sent.node.connection.receive());
            } catch (SynapClientException e) {
                throw stopped(sent.command, e);
            }
        }
        pipeline.clear();
        pipelineBytes = 0;
    }

    private static RuntimeException stopped(PropagatedCommand command, SynapClientException failure) {
        return RedisFollower.isDisconnect(failure)
                ? failure
                : new FollowException(
                        "Synap refuses " + describe(command) + ": " + failure.code() + " " + failure.detail(), failure);
    }

    /** Without values, which can be secret. */
    private static String describe(PropagatedCommand command) {
        return command.name() + (command.words().size() > 1 ? " " + new ImportedKey(0, command.key(), 0) : "");
    }
}
