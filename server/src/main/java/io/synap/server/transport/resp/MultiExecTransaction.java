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
import io.synap.server.core.node.TransactionAdmission;
import io.synap.server.core.node.TransactionDryRun;
import io.synap.server.core.node.WatchedKeys;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.MallocBuffer;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.key.RespKeyArguments;
import io.synap.server.transport.resp.key.ShardRedirectCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The commands that MULTI queues and EXEC executes. Confined to one event loop; {@link #release} must be called. */
public final class MultiExecTransaction {
    /** They wait for other threads, which would need the shards of the transaction. */
    private static final Set<String> REFUSED = Set.of("SAVE", "SHUTDOWN", "REPLICAOF", "SLAVEOF");

    /** They can use keys that their arguments do not name. */
    private static final Set<String> UNDECLARED =
            Set.of("EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "FCALL", "FCALL_RO", "SORT", "SORT_RO");

    /** A command can log more than its arguments, and must not meet the limit after others were executed. */
    private static final int QUEUED_FACTOR = 2;

    private static final int CHUNK_BYTES_MIN = 512;
    private static final int CHUNK_BYTES_MAX = 1024 * 1024;

    /** Each command is an i32 count, and for each argument an i32 length and the bytes. */
    private final List<ByteBuf> chunks = new ArrayList<>();

    private final TransactionAdmission admission = new TransactionAdmission();

    private int count;
    private long bytes;
    private long capacity;
    private long logBytes;
    private long shards;
    private int firstSlot = -1;
    private int slot = CrossSlotCheck.NONE;
    private boolean usesAll;
    private boolean publishes;
    private boolean hasOtherEffects;
    private boolean failed;

    /** Whether a command can be refused after another one has changed something. */
    private boolean needsDryRun;

    int count() {
        return count;
    }

    /** The memory of the queue, outside the heap. */
    long capacity() {
        return capacity;
    }

    /** Whether CLIENT PAUSE WRITE holds it. */
    boolean changes() {
        return logBytes > 0 || publishes;
    }

    /** The slot of all its keys, as {@link CrossSlotCheck} has noted it. */
    int slot() {
        return slot;
    }

    void slot(int ofAllKeys) {
        slot = ofAllKeys;
    }

    /** A command was refused, so that none is executed. */
    void fail() {
        failed = true;
        release();
    }

    public boolean hasFailed() {
        return failed;
    }

    /**
     * Adds a copy of the command that a call has started. Access control must have let it in.
     *
     * @throws SynapException if it is refused; the caller must then {@link #fail}
     */
    void add(RespCommandContext call, RespCommandEntry command) {
        CommandSpec spec = command.spec();
        RespArguments arguments = call.arguments();
        if (command.handler() instanceof SubcommandDispatcher subcommands) {
            var _ = subcommands.find(call);
        }
        if (REFUSED.contains(spec.redisName()) || command.isAboutUsers(arguments)) {
            throw RespCommandEntry.notAllowedInTransaction();
        }
        if (!call.allowed().isAll()) {
            RespKeyArguments.keys(spec.keys(), arguments, 0).forEach(call::key);
        }
        if (command.publishes()) {
            call.requirePublish(command.publishesToRoom());
        }
        long size = Integer.BYTES * (1L + arguments.count()) + arguments.bytesFrom(0);
        if (spec.has(RedisCommandFlag.DENYOOM)) {
            call.access().admitEntry(size, 0, 0);
        }
        call.access().transactionLimit().check(QUEUED_FACTOR * bytes, "the queued commands, which count twice,");
        if (failed) {
            return;
        }
        copy(arguments, Math.toIntExact(size), call.reply().allocator);
        admission.add(spec, size, RespKeyArguments.foldKeys(spec.keys(), arguments, 0, 0, (keys, _, _) -> keys + 1));
        needsDryRun = needsDryRun
                || ((changes() || hasOtherEffects)
                        && (TransactionDryRun.needsCheck(call.access(), spec, size)
                                || TransactionDryRun.needsCheckOnRoom(
                                        spec, call.caller().client().identity().rights())));
        hasOtherEffects |= AtomicCommandExecutor.hasOtherEffects(spec);
        boolean undeclared = UNDECLARED.contains(spec.redisName());
        logBytes += command.writes() || (undeclared && !spec.has(RedisCommandFlag.READONLY))
                ? RespCommandEntry.logBytes(arguments)
                : 0;
        publishes |= command.publishes();
        long used = call.loop().atomic().shardsOf(spec, arguments);
        usesAll |= undeclared || (used != 0 && !spec.keys().any());
        if (spec.keys().any() && used != 0) {
            firstSlot = shards == 0 ? ShardRedirectCheck.firstSlot(spec.keys(), arguments) : firstSlot;
            shards |= used;
        }
    }

    private void copy(RespArguments arguments, int size, ByteBufAllocator allocator) {
        if (chunks.isEmpty() || chunks.getLast().writableBytes() < size) {
            int room = Math.max(size, Math.clamp(capacity, CHUNK_BYTES_MIN, CHUNK_BYTES_MAX));
            chunks.add(MallocBuffer.allocate(allocator, room, capacity));
            capacity += room;
        }
        ByteBuf chunk = chunks.getLast();
        long at = DirectBufferAddresses.of(chunk) + chunk.writerIndex();
        RawMemory.putInt(at, arguments.count());
        at += Integer.BYTES;
        for (int i = 0; i < arguments.count(); i++) {
            RawMemory.putInt(at, arguments.length(i));
            RawMemory.copy(arguments.address(i), at + Integer.BYTES, arguments.length(i));
            at += Integer.BYTES + arguments.length(i);
        }
        chunk.writerIndex(chunk.writerIndex() + size);
        bytes += size;
        count++;
    }

    /**
     * Executes the commands and replies with the array of their replies, or with null if a watched key has changed. Does nothing if
     * the call {@link RespCommandContext#isPostponed}.
     *
     * @throws SynapException if nothing was executed
     */
    public void execute(RespCommandContext call, @Nullable WatchedKeys watch) {
        ShardAccessor access = call.access();
        long named = shards | (watch == null ? 0 : watch.shards());
        access.ensureServed(named, firstSlot < 0 && watch != null ? watch.slot() : firstSlot);
        if (logBytes > 0 && !call.hasLogSpace(logBytes)) {
            return;
        }
        admission.check(access);
        int database = call.caller().client().database();
        long replyLimit = call.reply().limit();
        access.begin(usesAll ? named | access.groups().served() : named, usesAll);
        try {
            admission.prepare(access);
            if (watch != null && watch.isBroken(access)) {
                call.reply().nullArray();
            } else {
                if (needsDryRun) {
                    checkAll(call);
                }
                executeAll(call);
            }
        } catch (HistoryMissException miss) {
            // EXEC is repeated from its first command.
            call.caller().client().select(database);
            call.reply().limit(replyLimit);
            throw miss;
        } finally {
            access.commit();
        }
    }

    /** @throws SynapException as {@link TransactionDryRun#check} */
    private void checkAll(RespCommandContext call) {
        int database = call.caller().client().database();
        long limit = call.reply().limit();
        RespArguments arguments = new RespArguments();
        call.reply().limit(replyBytesMax(call));
        try (var dryRun = new TransactionDryRun(call.access())) {
            for (ByteBuf chunk : chunks) {
                long at = DirectBufferAddresses.of(chunk);
                for (long end = at + chunk.writerIndex(); at < end; ) {
                    at = read(at, arguments);
                    call.loop().atomic().check(call.caller(), arguments, dryRun);
                }
            }
        } finally {
            call.caller().client().select(database);
            call.access().select(database);
            call.reply().limit(limit);
        }
    }

    private long replyBytesMax(RespCommandContext call) {
        long limit = call.reply().limit();
        return changes() ? Math.max(limit, call.access().transactionLimit().bytesMax()) : limit;
    }

    /** After a reply that is too large no command is executed, because it could remove what that reply has. */
    private void executeAll(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        long limit = reply.limit();
        long before = reply.memory();
        long allowed = replyBytesMax(call);
        String refusal = null;
        RespArguments arguments = new RespArguments();
        reply.unbound();
        reply.array(count);
        for (ByteBuf chunk : chunks) {
            long at = DirectBufferAddresses.of(chunk);
            for (long end = at + chunk.writerIndex(); at < end; ) {
                at = read(at, arguments);
                reply.limit(allowed - (reply.memory() - before));
                if (refusal != null) {
                    reply.error(refusal);
                } else if (!executeOne(call, arguments) || reply.memory() - before > allowed) {
                    refusal = "ERR not executed: the replies exceed "
                            + (allowed == limit ? "resp.output_buffer_bytes_max" : "limits.transaction_bytes_max");
                }
            }
        }
        reply.limit(limit);
    }

    /** Returns false if its reply is too large. */
    private static boolean executeOne(RespCommandContext call, RespArguments arguments) {
        call.access().transaction().beginStep();
        try {
            return call.loop().atomic().execute(call.caller(), arguments);
        } catch (HistoryMissException miss) {
            throw miss;
        } catch (SynapException busy) {
            call.reply().error(busy);
            return true;
        }
    }

    private static long read(long start, RespArguments arguments) {
        arguments.begin();
        arguments.base(start);
        long at = start + Integer.BYTES;
        for (int left = RawMemory.getInt(start); left > 0; left--) {
            int length = RawMemory.getInt(at);
            arguments.add(at + Integer.BYTES - start, length);
            at += Integer.BYTES + length;
        }
        return at;
    }

    void release() {
        chunks.forEach(ByteBuf::release);
        chunks.clear();
        capacity = 0;
    }

    /** Replies to a refused EXEC, which ends the transaction. */
    static void abort(RespClientState client, RespReplyEncoder reply, SynapException reason) {
        client.endTransaction();
        ErrorCode code = reason.code();
        if (code == ErrorCode.MOVED
                || code == ErrorCode.CROSS_SLOT
                || code == ErrorCode.SHARD_MOVING
                || code == ErrorCode.NO_LEADER
                || code == ErrorCode.STORAGE_FAILED
                || code == ErrorCode.INTERNAL) {
            reply.error(reason);
        } else {
            String prefix = code.respPrefix().equals("ERR") ? "" : code.respPrefix() + " ";
            reply.error("EXECABORT Transaction discarded because of: " + prefix + reason.getMessage());
        }
    }
}
