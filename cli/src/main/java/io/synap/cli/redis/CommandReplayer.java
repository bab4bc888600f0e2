package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import io.synap.protocol.rdb.RdbFileReader;
import io.synap.protocol.rdb.RdbFileReader.Part;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Replays an RDB snapshot and the later commands of one Redis primary in Synap, in pipelines. It stops at the first
 * command that Synap refuses. Expiry times are shifted into the far future ({@link SuspendedExpiry}), so that only the
 * source expires keys. Confined to one thread, except for {@link #writes}.
 */
final class CommandReplayer {

    /** A pipeline fits into the socket buffers, so that large replies cannot block the sending. */
    private static final int PIPELINE_BYTES = 64 * 1024;

    /** The reply of PEXPIRETIME for a missing key. */
    private static final long NO_SUCH_KEY = -2;

    /** A command whose reply is outstanding. */
    private record PendingCommand(Node node, PropagatedCommand command, Consumer<Value> reply) {}

    private final RedisImportTarget target;
    private final SuspendedExpiry expiry;
    private final CommandTranslator translator;
    private final Optional<Predicate<byte[]>> ownKeys;
    private final List<PendingCommand> pipeline = new ArrayList<>();
    private long pipelineBytes;
    private long database;

    /** Whether {@link #receiveReplies} has run during the current {@link #apply}. */
    private boolean hasReceivedReplies;

    /** Whether the source's stream is between MULTI and EXEC. */
    private boolean isInTransaction;

    /**
     * The node that has received MULTI, or null. MULTI is deferred until the first command with a key, which determines
     * the node.
     */
    private @Nullable Node transactionNode;

    /** The reply handlers of the commands that MULTI has queued. */
    private final List<Consumer<Value>> queuedReplyHandlers = new ArrayList<>();

    private volatile long writes;

    /**
     * Creates the replayer.
     *
     * @param ownKeys tests whether a key belongs to this primary's hash slots; empty if the source has only one
     *     primary
     */
    CommandReplayer(
            RedisImportTarget target,
            SuspendedExpiry expiry,
            CommandTranslator translator,
            Optional<Predicate<byte[]>> ownKeys) {
        this.target = target;
        this.expiry = expiry;
        this.translator = translator;
        this.ownKeys = ownKeys;
    }

    /** Returns the number of applied writes, excluding deletions caused by expiry on the source. */
    long writes() {
        return writes;
    }

    boolean isInTransaction() {
        return isInTransaction;
    }

    /** Imports the keys and libraries of a snapshot, and counts them in the results. No replies may be outstanding. */
    void loadSnapshot(RdbFileReader file, RedisImportCheckpoint results, CliOutput output, Runnable afterKey) {
        // No position is reported to the importer, so it writes no state file.
        RedisImporter importer = new RedisImporter(target, results, Path.of(""), output, afterKey);
        for (Part part = file.next(); part != Part.END; part = file.next()) {
            if (part == Part.LIBRARY) {
                importer.importLibrary(file.name());
            } else {
                importer.importKey(
                        new ImportedKey(file.database(), file.name(), expiry.shiftKeyExpiry(file.deadline())),
                        items -> file.readValue(item -> items.accept(expiry.shiftFieldExpiry(item))));
            }
        }
        var _ = importer.flushAndSync();
    }

    /** Adds a command to the pipeline. Returns whether Synap has acknowledged all earlier commands meanwhile. */
    boolean apply(PropagatedCommand command) {
        hasReceivedReplies = false;
        if (pipelineBytes >= PIPELINE_BYTES) {
            receiveReplies();
        }
        dispatch(command);
        return hasReceivedReplies;
    }

    private void dispatch(PropagatedCommand command) {
        switch (command.name()) {
            // Pub/sub messages are not forwarded: they change no data, and Sentinel publishes them constantly.
            case "REPLCONF", "PUBLISH", "SPUBLISH" -> pipelineBytes += command.bytes();
            // Forwarding PING keeps idle connections open.
            case "PING" -> target.nodes().all().forEach(node -> send(node, command, _ -> {}));
            case "SELECT" -> database = command.number(1);
            case "MULTI" -> isInTransaction = true;
            case "EXEC" -> {
                execOpenTransaction();
                isInTransaction = false;
            }
            case "FLUSHALL", "FLUSHDB", "SWAPDB" -> applyToAllGroups(command);
            case "FUNCTION" -> applyFunctionCommand(command);
            case "RESTORE-ASKING", "TRIMSLOTS" -> throw slotMigration();
            case "CLUSTER" -> applyClusterCommand(command);
            default -> {
                List<PropagatedCommand> translated = translator.translate(command);
                translated.forEach(each -> splitAcrossGroups(each).forEach(this::applyWrite));
                if (translated.isEmpty()) {
                    pipelineBytes += command.bytes();
                    countWrite();
                }
            }
        }
    }

    private static ImportAbortedException slotMigration() {
        return new ImportAbortedException("the source cluster migrates a slot");
    }

    /** Applies Valkey's CLUSTER FLUSHSLOT. The other subcommands that it propagates belong to a slot migration. */
    private void applyClusterCommand(PropagatedCommand command) {
        if (!command.word(1).equals("FLUSHSLOT")) {
            throw slotMigration();
        }
        execOpenTransaction();
        receiveReplies();
        long slot = command.number(2);
        Predicate<byte[]> isFlushed = ownKeys.orElse(_ -> true).and(key -> HashSlots.slotOf(key) == slot);
        target.nodes().all().forEach(node -> flushOwnKeys(node, /* inAllDatabases= */ true, isFlushed));
        countWrite();
    }

    private List<PropagatedCommand> splitAcrossGroups(PropagatedCommand command) {
        return target.nodes().all().size() == 1 ? List.of(command) : CommandTranslator.splitByKey(command);
    }

    private void applyWrite(PropagatedCommand command) {
        if (pipelineBytes + command.bytes() > PIPELINE_BYTES) {
            receiveReplies();
        }
        switch (command.name()) {
            case "DEL", "UNLINK", "HDEL" -> applyDelete(command);
            default -> {
                expiry.applyTo(command);
                execute(target.nodes().nodeFor(command.key()), command, _ -> countWrite());
            }
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes it.
    private void countWrite() {
        writes++;
    }

    /**
     * Applies DEL, UNLINK or HDEL. The source also propagates expiry with these commands, so the stored expiry time
     * decides whether this counts as a client write.
     */
    private void applyDelete(PropagatedCommand command) {
        Node node = target.nodes().nodeFor(command.key());
        boolean isField = command.name().equals("HDEL");
        // The deletion cannot be an expiry if no such TTL was ever seen, or if it names several keys.
        if (isField ? !expiry.hasFieldTtls() : command.words().size() > 2 || !expiry.hasShiftedTtls()) {
            execute(node, command, _ -> countWrite());
            return;
        }
        PropagatedCommand expiryQuery = isField
                ? PropagatedCommand.of(
                        "HPEXPIRETIME",
                        command.key(),
                        "FIELDS",
                        1,
                        command.words().get(2))
                : PropagatedCommand.of("PEXPIRETIME", command.key());
        execute(node, expiryQuery, reply -> {
            long deadline = (isField ? reply.elements().getFirst() : reply).integer();
            // After the expiry of a hash's last field, Valkey also deletes the key, which no longer exists.
            if (!SuspendedExpiry.hasPassed(deadline) && (isField || deadline != NO_SUCH_KEY)) {
                countWrite();
            }
        });
        execute(node, command, _ -> {});
    }

    /**
     * Applies FLUSHALL, FLUSHDB or SWAPDB to every shard group of Synap. Unless source and target are both single
     * nodes, an open transaction is executed first.
     */
    private void applyToAllGroups(PropagatedCommand command) {
        if (ownKeys.isEmpty() && target.nodes().all().size() == 1) {
            execute(target.nodes().first(), command, _ -> countWrite());
            return;
        }
        execOpenTransaction();
        receiveReplies();
        for (Node node : target.nodes().all()) {
            if (ownKeys.isEmpty()) {
                select(node, command);
                send(node, command, _ -> {});
            } else {
                flushOwnKeys(node, command.name().equals("FLUSHALL"), ownKeys.get());
            }
        }
        countWrite();
    }

    /**
     * Emulates FLUSHALL or FLUSHDB from one primary of a Redis Cluster. Only the keys in that primary's hash slots are
     * deleted, because Synap also holds the keys of the other primaries.
     */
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

    /**
     * Applies a FUNCTION command idempotently. Every primary of a Redis Cluster can send the same change, but Synap has
     * a single set of libraries. So LOAD and RESTORE get the REPLACE option, and deleting a missing library is not an
     * error.
     */
    private void applyFunctionCommand(PropagatedCommand command) {
        execOpenTransaction();
        receiveReplies();
        // The forms are FUNCTION LOAD [REPLACE] code and FUNCTION RESTORE payload [FLUSH|APPEND|REPLACE].
        boolean hasReplaceOption = command.words().size() > 3;
        if (command.word(1).equals("LOAD") && !hasReplaceOption) {
            command.words().add(2, PropagatedCommand.ascii("REPLACE"));
        } else if (command.word(1).equals("RESTORE") && !command.word(3).equals("FLUSH")) {
            command.words().subList(3, command.words().size()).clear();
            command.words().add(PropagatedCommand.ascii("REPLACE"));
        }
        try {
            var _ = target.nodes().first().connection.call(command.words().toArray());
        } catch (SynapClientException e) {
            if (!e.detail().equals("Library not found")) {
                throw toFatalError(command, e);
            }
        }
        countWrite();
    }

    /** Pipelines a command, preceded by MULTI and SELECT if needed. The handler runs in {@link #receiveReplies}. */
    private void execute(Node node, PropagatedCommand command, Consumer<Value> replyHandler) {
        String sizeError = target.sizeLimitError(command.words());
        if (!sizeError.isEmpty()) {
            throw new ImportAbortedException("Synap cannot execute " + command.describe() + ": " + sizeError);
        }
        if (isInTransaction && !node.equals(transactionNode)) {
            // A transaction is split between shard groups. The applied offset passes it only after all its parts.
            execOpenTransaction();
            send(node, PropagatedCommand.of("MULTI"), _ -> {});
            transactionNode = node;
        }
        select(node, command);
        send(node, command, replyHandler);
    }

    private void select(Node node, PropagatedCommand command) {
        if (database >= RedisNodeConnections.DATABASES) {
            throw new ImportAbortedException("Synap has no database " + database + " for " + command.describe());
        }
        if (node.sendSelect(database)) {
            registerReplyHandler(node, command, _ -> {});
        }
    }

    /** Sends EXEC if MULTI was sent, and passes each element of its reply to the handler of the queued command. */
    private void execOpenTransaction() {
        Node node = transactionNode;
        if (node != null) {
            transactionNode = null;
            List<Consumer<Value>> replyHandlers = List.copyOf(queuedReplyHandlers);
            queuedReplyHandlers.clear();
            send(node, PropagatedCommand.of("EXEC"), all -> {
                for (int i = 0; i < replyHandlers.size(); i++) {
                    replyHandlers.get(i).accept(all.elements().get(i));
                }
            });
        }
    }

    private void send(Node node, PropagatedCommand command, Consumer<Value> replyHandler) {
        node.connection.send(command.words());
        pipelineBytes += command.bytes();
        registerReplyHandler(node, command, replyHandler);
    }

    private void registerReplyHandler(Node node, PropagatedCommand command, Consumer<Value> replyHandler) {
        // Inside MULTI the immediate reply is only QUEUED, so the handler gets its element of the EXEC reply.
        if (node.equals(transactionNode)) {
            queuedReplyHandlers.add(replyHandler);
        }
        pipeline.add(new PendingCommand(node, command, node.equals(transactionNode) ? _ -> {} : replyHandler));
    }

    /** Waits until Synap has acknowledged all commands. */
    void receiveReplies() {
        target.nodes().all().forEach(node -> node.connection.flush());
        for (PendingCommand sent : pipeline) {
            try {
                sent.reply.accept(sent.node.connection.receive());
            } catch (SynapClientException e) {
                throw toFatalError(sent.command, e);
            }
        }
        pipeline.clear();
        pipelineBytes = 0;
        hasReceivedReplies = true;
    }

    private static RuntimeException toFatalError(PropagatedCommand command, SynapClientException failure) {
        return RedisFollower.isDisconnect(failure) || failure.code().equals("MOVED")
                ? failure
                : new ImportAbortedException(
                        "Synap refuses " + command.describe() + ": " + failure.code() + " " + failure.detail(),
                        failure);
    }
}
