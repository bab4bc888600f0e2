package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.node.TransactionAdmission;
import io.synap.server.core.node.WatchedKeys;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.MallocBuffer;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.key.RespKeyArguments;
import io.synap.server.transport.resp.key.ShardRedirectCheck;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The commands that MULTI queues and EXEC executes. Confined to one event loop; {@link #release} must be called.
 *
 * <p>{@link #enqueue} copies each command off-heap, and accumulates the shards and the write-ahead log space that it needs.
 * {@link #execute} locks those shards, checks the watched keys, and runs the commands. A limit that only Synap has
 * rolls them all back, see {@link ShardTransaction#noteError}.
 */
public final class MultiExecTransaction {
    /** The queued commands count twice in the size limit, because EXEC copies their writes to the log record. */
    private static final int QUEUED_BYTES_FACTOR = 2;

    private static final int CHUNK_BYTES_MIN = 512;
    private static final int CHUNK_BYTES_MAX = 1024 * 1024;

    /**
     * The queued commands. Each is encoded as a 32-bit argument count, followed by a 32-bit length and the bytes of
     * each argument.
     */
    private final List<ByteBuf> chunks = new ArrayList<>();

    /** Sums the queued commands' sizes and key counts, for the admission check at EXEC. */
    private final TransactionAdmission admission = new TransactionAdmission();

    private int commandCount;
    private long queuedBytes;
    private long allocatedBytes;

    /** The write-ahead log space that the queued writes need; 0 if no command writes. */
    private long logBytes;

    /** The shards of the declared keys; bit i is shard i. */
    private long shardMask;

    /** The hash slot of the first key, for a MOVED redirect; -1 if no command has a key. */
    private int firstSlot = -1;

    private int slot = CrossSlotCheck.NONE;

    /** Whether EXEC must lock all local shards, because a command can access undeclared keys. */
    private boolean usesAllShards;

    private boolean publishes;
    private boolean isPausedAsWrite;

    private boolean failed;

    int commandCount() {
        return commandCount;
    }

    /** Returns the off-heap bytes allocated for the queued commands. */
    long allocatedBytes() {
        return allocatedBytes;
    }

    /** Returns whether CLIENT PAUSE WRITE delays EXEC, because it would delay one of the queued commands. */
    boolean isPausedAsWrite() {
        return isPausedAsWrite;
    }

    private boolean writesOrPublishes() {
        return logBytes > 0 || publishes;
    }

    /** Returns the slot of all queued keys, as recorded by {@link CrossSlotCheck}. */
    int slot() {
        return slot;
    }

    void setSlot(int mergedSlot) {
        slot = mergedSlot;
    }

    /** Marks the transaction as failed after a command was refused, so that EXEC executes nothing. */
    void markFailedAndRelease() {
        failed = true;
        release();
    }

    public boolean hasFailed() {
        return failed;
    }

    /**
     * Queues a copy of the current command, which must have passed access control.
     *
     * @throws SynapException if the command is refused; the caller must then call {@link #markFailedAndRelease}
     */
    void enqueue(RespCommandContext call, RespCommandEntry command) {
        CommandSpec spec = command.spec();
        RespArguments arguments = call.arguments();
        if (command.handler() instanceof SubcommandDispatcher subcommands) {
            // Throws for an unknown subcommand or a wrong number of arguments.
            var _ = subcommands.find(call);
        }
        if (command.transactionRole() == TransactionRole.FORBIDDEN || command.isAclUserCommand(arguments)) {
            throw RespCommandEntry.notAllowedInTransaction();
        }
        if (command.setsParameter(arguments, call.loop().shared().handlers()::isReplicatedSetting)) {
            // EXEC holds its shards, so it cannot wait for the commit of the setting.
            throw RespCommandContext.error(
                    "a cluster cannot change a replicated setting in a transaction; send CONFIG SET outside the"
                            + " transaction");
        }
        if (!call.accessFilter().allowsAllNames()) {
            // Throws if the client may not access one of the keys.
            RespKeyArguments.keys(spec.keys(), arguments, 0).forEach(call::checkedKeyAddress);
        }
        if (command.publishes()) {
            call.requirePublish(command.publishesToRoom());
        }
        long size = Integer.BYTES * (1L + arguments.count()) + arguments.totalLengthFrom(0);
        if (spec.has(RedisCommandFlag.DENYOOM)) {
            // As in Redis, a command that can grow the data is refused already when it is queued, if memory is full.
            call.access().admitEntry(size, 0, 0);
        }
        call.access()
                .transactionLimit()
                .check(QUEUED_BYTES_FACTOR * queuedBytes, "the queued commands, which count twice,");
        if (failed) {
            return;
        }
        appendToQueue(arguments, Math.toIntExact(size), call.reply().allocator);
        // The fold counts the command's keys.
        admission.add(spec, size, spec.keys().fold(arguments, 0, 0, (keys, _, _) -> keys + 1));
        boolean hasUndeclaredKeys = command.transactionRole() == TransactionRole.USES_UNDECLARED_KEYS;
        logBytes += command.writes() || (hasUndeclaredKeys && !spec.has(RedisCommandFlag.READONLY))
                ? RespCommandEntry.logBytes(arguments)
                : 0;
        publishes |= command.publishes();
        isPausedAsWrite = isPausedAsWrite
                || command.isPausedAsWrite(arguments, call.loop().shared().handlers());
        long commandShards = call.loop().atomicExecutor().shardMaskOf(spec, arguments);
        usesAllShards |=
                hasUndeclaredKeys || (commandShards != 0 && !spec.keys().hasKeys());
        if (spec.keys().hasKeys() && commandShards != 0) {
            firstSlot = shardMask == 0 ? ShardRedirectCheck.firstSlot(spec.keys(), arguments) : firstSlot;
            shardMask |= commandShards;
        }
    }

    private void appendToQueue(RespArguments arguments, int size, ByteBufAllocator allocator) {
        if (chunks.isEmpty() || chunks.getLast().writableBytes() < size) {
            int chunkBytes = Math.max(size, Math.clamp(allocatedBytes, CHUNK_BYTES_MIN, CHUNK_BYTES_MAX));
            chunks.add(MallocBuffer.allocate(allocator, chunkBytes, allocatedBytes));
            allocatedBytes += chunkBytes;
        }
        ByteBuf chunk = chunks.getLast();
        long writeAddress = DirectBufferAddresses.of(chunk) + chunk.writerIndex();
        RawMemory.putInt(writeAddress, arguments.count());
        writeAddress += Integer.BYTES;
        for (int i = 0; i < arguments.count(); i++) {
            RawMemory.putInt(writeAddress, arguments.length(i));
            RawMemory.copy(arguments.address(i), writeAddress + Integer.BYTES, arguments.length(i));
            writeAddress += Integer.BYTES + arguments.length(i);
        }
        chunk.writerIndex(chunk.writerIndex() + size);
        queuedBytes += size;
        commandCount++;
    }

    /**
     * Executes the commands and replies with the array of their replies, or with null if a watched key has changed. If
     * the write-ahead log has no space, it executes nothing and postpones the call.
     *
     * @param watch null if no key is watched
     * @throws SynapException if nothing was executed, or everything was rolled back
     */
    public void execute(RespCommandContext call, @Nullable WatchedKeys watch) {
        ShardAccessor access = call.access();
        long declaredShards = shardMask | (watch == null ? 0 : watch.shards());
        access.requireShardsServed(declaredShards, firstSlot < 0 && watch != null ? watch.slot() : firstSlot);
        if (logBytes > 0 && !call.ensureLogSpaceOrPostpone(logBytes)) {
            return;
        }
        admission.check(access);
        access.begin(usesAllShards ? declaredShards | access.groups().servedShards() : declaredShards, usesAllShards);
        try {
            admission.prepare(access);
            if (watch != null && watch.hasChanged(access)) {
                call.reply().nullArray();
            } else {
                executeOrRollBack(call);
            }
        } finally {
            access.commit();
        }
    }

    private void executeOrRollBack(RespCommandContext call) {
        ShardAccessor access = call.access();
        int database = call.caller().client().database();
        long replyLimit = call.reply().limit();
        boolean isComplete = false;
        access.openJournal();
        try {
            executeAll(call);
            isComplete = true;
        } catch (ShardBusyException e) {
            // This exception makes the caller run EXEC again, which must not repeat an effect that remains.
            throw access.transaction().isRepeatable()
                    ? e
                    : new SynapException(e.code(), String.valueOf(e.getMessage()));
        } finally {
            call.reply().setLimit(replyLimit);
            if (!isComplete) {
                access.rollBack();
                call.caller().client().selectDatabase(database);
            }
        }
    }

    /**
     * Returns the limit for all replies together. For a transaction that writes or publishes, it is at least the
     * transaction size limit.
     */
    private long replyBytesMax(RespCommandContext call) {
        long limit = call.reply().limit();
        return writesOrPublishes()
                ? Math.max(limit, call.access().transactionLimit().bytesMax())
                : limit;
    }

    /** @throws SynapException if the commands must be rolled back */
    private void executeAll(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        ShardTransaction transaction = call.access().transaction();
        long memoryBefore = reply.finishedPartsMemoryBytes();
        long allowedBytes = replyBytesMax(call);
        String setting =
                allowedBytes == reply.limit() ? "resp.output_buffer_bytes_max" : "limits.transaction_bytes_max";
        RespArguments arguments = new RespArguments();
        reply.disableLimit();
        reply.array(commandCount);
        for (ByteBuf chunk : chunks) {
            long commandAddress = DirectBufferAddresses.of(chunk);
            for (long end = commandAddress + chunk.writerIndex(); commandAddress < end; ) {
                commandAddress = readCommand(commandAddress, arguments);
                long remainingBytes = allowedBytes - (reply.finishedPartsMemoryBytes() - memoryBefore);
                if (remainingBytes < 0) {
                    transaction.abort(new SynapException(ErrorCode.REPLY_TOO_LARGE));
                } else {
                    reply.setLimit(remainingBytes);
                    executeOne(call, arguments);
                }
                SynapException cause = transaction.abortCause();
                if (cause != null) {
                    // After a miss, the commands have run without the missing events, so their errors mean nothing.
                    transaction.throwIfEventsMissing();
                    throw cause.code() == ErrorCode.REPLY_TOO_LARGE
                            ? new SynapException(cause.code(), "the replies would exceed " + setting)
                            : cause;
                }
            }
        }
        transaction.throwIfEventsMissing();
    }

    private static void executeOne(RespCommandContext call, RespArguments arguments) {
        try {
            call.loop().atomicExecutor().execute(call.caller(), arguments);
        } catch (HistoryMissException e) {
            call.access().transaction().collectMiss(e);
        }
    }

    /**
     * Decodes the queued command at a native address into {@code arguments}, and returns the address of the next
     * command.
     */
    private static long readCommand(long start, RespArguments arguments) {
        arguments.clear();
        arguments.setBaseAddress(start);
        long readAddress = start + Integer.BYTES;
        for (int left = RawMemory.getInt(start); left > 0; left--) {
            int length = RawMemory.getInt(readAddress);
            arguments.add(readAddress + Integer.BYTES - start, length);
            readAddress += Integer.BYTES + length;
        }
        return readAddress;
    }

    void release() {
        chunks.forEach(ByteBuf::release);
        chunks.clear();
        allocatedBytes = 0;
    }

    /** Replies to a refused EXEC, which ends the transaction. */
    static void discardAndReplyWithError(RespClientState client, RespReplyEncoder reply, SynapException reason) {
        client.endTransaction();
        ErrorCode code = reason.code();
        // Cluster errors, server errors and unknown outcomes keep their prefix. All other errors become EXECABORT.
        if (code == ErrorCode.MOVED
                || code == ErrorCode.CROSS_SLOT
                || code == ErrorCode.SHARD_MOVING
                || code == ErrorCode.NO_LEADER
                || code.kind() == ErrorCode.Kind.INDETERMINATE
                || code == ErrorCode.STORAGE_FAILED
                || code == ErrorCode.INTERNAL) {
            reply.error(reason);
        } else {
            String prefix = code.respPrefix().equals("ERR") ? "" : code.respPrefix() + " ";
            reply.error("EXECABORT Transaction discarded because of: " + prefix + reason.getMessage());
        }
    }
}
