package io.synap.server.data.kv;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/** SET, its variants, and the commands that return a value and change it. Confined to one event loop. */
final class RespStringWriteCommands {
    private static final int RETURN_OLD = OperationFlags.RETURN_OLD;
    private static final int PRESENCE_FLAGS = OperationFlags.IF_ABSENT | OperationFlags.IF_PRESENT;

    /** The command whose options are parsed. */
    private enum CommandKind {
        SET,
        MSETEX,
        GETEX
    }

    private final KvService kv;
    private final OldValueReplyWriter oldValueWriter;

    // The options of the current command.
    private int flags;

    /** The expiry time on the node's clock; 0 for none. */
    private long deadline;

    /** The key version that IFVERSION requires. */
    private long expectedVersion;
    /** The argument index of the value of IFEQ; 0 for none. */
    private int expectedValueIndex;

    private boolean persist;
    private @Nullable ExpiryOption expiry;

    RespStringWriteCommands(RespReplyEncoder reply, KvService kv) {
        this.kv = kv;
        this.oldValueWriter = new OldValueReplyWriter(reply);
    }

    void register(RespCommandTable table) {
        table.add(KvValueDescriptors.SET, this::set);
        table.add(KvValueDescriptors.SETNX, this::setIfAbsent);
        table.add(KvValueDescriptors.SETEX, call -> setWithTtl(call, ExpiryOption.EX));
        table.add(KvValueDescriptors.PSETEX, call -> setWithTtl(call, ExpiryOption.PX));
        table.add(KvValueDescriptors.GETSET, this::getAndSet);
        table.add(KvValueDescriptors.GETDEL, this::getAndDelete);
        table.add(KvValueDescriptors.GETEX, this::getAndExpire);
        table.add(KvValueDescriptors.DELIFEQ, this::deleteIfEqual);
        table.add(KvValueDescriptors.MSETEX, this::multiSetWithExpiry);
    }

    private void set(RespCommandContext call) {
        parseOptions(call, 3, CommandKind.SET);
        if (expectedValueIndex == 0) {
            setAndReply(call, 2, flags);
        } else {
            setIfEqual(call);
        }
    }

    /** The comparison and the write are one transaction. The log has a plain SET, because a replay needs no condition. */
    private void setIfEqual(RespCommandContext call) {
        ShardAccessor accessor = call.access();
        requireReadAndBeginTransaction(call);
        try {
            if (valueEquals(call, expectedValueIndex)) {
                setAndReply(call, 2, flags);
            } else if ((flags & RETURN_OLD) == 0 || !RespKeyReader.writeValue(call, 1, call.reply())) {
                call.reply().nullBulk();
            }
        } finally {
            accessor.commit();
        }
    }

    private void deleteIfEqual(RespCommandContext call) {
        requireReadAndBeginTransaction(call);
        try {
            if (!valueEquals(call, 2)) {
                call.reply().integer(0);
            } else if (!call.replyIfRejected(kv.delete(call.checkedName(1), 0, 0, ShardAccessor.noSink()))) {
                call.reply().integer(1);
            }
        } finally {
            call.access().commit();
        }
    }

    /** Locks the key's shard. A comparison reveals the value, so it needs read permission. */
    private static void requireReadAndBeginTransaction(RespCommandContext call) {
        NativeRange key = call.checkedName(1);
        call.requirePermission(PermissionDomain.KV, Permission.READ, 1);
        call.access().requireCanLogWrite();
        call.access().begin(1L << HashSlots.shardOf(key.address(), key.length()));
    }

    private static boolean valueEquals(RespCommandContext call, int argumentIndex) {
        long entry = call.access().findLocked(call.checkedKeyAddress(1), call.length(1), ValueType.STRING);
        return entry != 0 && KeyValueEntry.valueEquals(entry, call.address(argumentIndex), call.length(argumentIndex));
    }

    /** MSETEX numkeys key value [key value ...] [options]. */
    private void multiSetWithExpiry(RespCommandContext call) {
        long keyCount = call.integerOr(1, 0);
        if (keyCount < 1 || keyCount > Integer.MAX_VALUE) {
            throw RespCommandContext.error("invalid numkeys value or out of range");
        }
        if (2 + 2 * keyCount > call.count()) {
            throw RespCommandContext.syntaxError();
        }
        int end = 2 + 2 * (int) keyCount;
        parseOptions(call, end, CommandKind.MSETEX);
        kv.beginSetAll();
        for (int i = 2; i < end; i += 2) {
            kv.addToSetAll(call.checkedName(i), call.argument(i + 1), flags & OperationFlags.KEEP_DEADLINE, deadline);
        }
        call.reply().integer(kv.setAll(flags & PRESENCE_FLAGS));
    }

    private void setIfAbsent(RespCommandContext call) {
        OperationOutcome outcome =
                kv.set(call.checkedName(1), call.argument(2), OperationFlags.IF_ABSENT, 0, 0, ShardAccessor.noSink());
        if (!call.replyIfRejected(outcome)) {
            call.reply().integer(outcome.applied());
        }
    }

    private void setWithTtl(RespCommandContext call, ExpiryOption unit) {
        resetOptions();
        deadline = unit.deadline(call, 2);
        setAndReply(call, 3, 0);
    }

    private void getAndSet(RespCommandContext call) {
        resetOptions();
        setAndReply(call, 2, RETURN_OLD);
    }

    /**
     * Sets the key to the argument at {@code valueIndex}, using the parsed {@link #deadline} and {@link #expectedVersion}, and
     * replies.
     */
    private void setAndReply(RespCommandContext call, int valueIndex, int storeFlags) {
        boolean returnOld = (storeFlags & RETURN_OLD) != 0;
        NativeRange key = call.checkedName(1);
        if (returnOld) {
            call.requirePermission(PermissionDomain.KV, Permission.READ, 1);
            call.access().markReadsOldValue();
        }
        OperationOutcome outcome;
        try {
            outcome = kv.set(
                    key,
                    call.argument(valueIndex),
                    storeFlags,
                    deadline,
                    expectedVersion,
                    returnOld ? prepareOldValueWriter(call) : ShardAccessor.noSink());
        } catch (SynapException e) {
            oldValueWriter.discard();
            throw e;
        }
        if (outcome.rejection() != null) {
            oldValueWriter.discard();
            call.reply().rewind();
            call.replyIfRejected(outcome);
            return;
        }
        if (returnOld) {
            oldValueWriter.finish();
        } else if (outcome.applied()) {
            call.reply().ok();
        } else {
            call.reply().nullBulk();
        }
    }

    private OldValueReplyWriter prepareOldValueWriter(RespCommandContext call) {
        checkOldValueFitsReply(call);
        return oldValueWriter.prepare(shardOfKey(call));
    }

    /**
     * For a command that arrived through the JSON or protobuf API, converting the reply can fail. This writes the old
     * value as a trial and rewinds the reply, so that such a failure comes before the key is changed.
     */
    private static void checkOldValueFitsReply(RespCommandContext call) {
        if (!call.hasConnection()
                && !call.loop().atomicExecutor().isCapturing()
                && call.access().isPresent(call.checkedKeyAddress(1), call.length(1))
                && RespKeyReader.writeValue(call, 1, call.reply())) {
            call.reserveReply();
            call.reply().rewind();
        }
    }

    private void getAndDelete(RespCommandContext call) {
        NativeRange key = call.checkedName(1);
        call.access().markReadsOldValue();
        try {
            OperationOutcome outcome = kv.delete(key, RETURN_OLD, 0, prepareOldValueWriter(call));
            if (call.replyIfRejected(outcome)) {
                oldValueWriter.discard();
                return;
            }
            if (!outcome.applied()) {
                call.recordMiss();
            }
        } catch (SynapException e) {
            oldValueWriter.discard();
            throw e;
        }
        oldValueWriter.finish();
    }

    private void getAndExpire(RespCommandContext call) {
        parseOptions(call, 2, CommandKind.GETEX);
        NativeRange key = call.checkedName(1);
        RespReplyEncoder reply = call.reply();
        boolean found;
        if (expiry == null && !persist) {
            found = RespKeyReader.writeValue(call, 1, call.reply());
        } else {
            checkOldValueFitsReply(call);
            Shard shard = shardOfKey(call);
            found = kv.readAndExpire(key, deadline, entry -> reply.value(entry, shard));
        }
        if (!found) {
            call.recordMiss();
            reply.nullBulk();
        }
    }

    private static Shard shardOfKey(RespCommandContext call) {
        return call.loop().node().engine().shard(HashSlots.shardOf(call.checkedKeyAddress(1), call.length(1)));
    }

    private void resetOptions() {
        flags = 0;
        deadline = 0;
        expectedVersion = 0;
        expectedValueIndex = 0;
        persist = false;
        expiry = null;
    }

    private void parseOptions(RespCommandContext call, int from, CommandKind command) {
        resetOptions();
        boolean isSet = command != CommandKind.GETEX;
        int expiryArgument = 0;
        for (int i = from; i < call.count(); i++) {
            boolean hasNextArgument = i + 1 < call.count();
            if (isSet && call.is(i, "NX")) {
                addExclusiveFlag(OperationFlags.IF_ABSENT, OperationFlags.IF_PRESENT);
            } else if (isSet && call.is(i, "XX")) {
                addExclusiveFlag(OperationFlags.IF_PRESENT, OperationFlags.IF_ABSENT);
            } else if (command == CommandKind.SET && call.is(i, "GET")) {
                flags |= RETURN_OLD;
            } else if (isSet && call.is(i, "KEEPTTL") && expiry == null) {
                flags |= OperationFlags.KEEP_DEADLINE;
            } else if (command == CommandKind.SET
                    && call.is(i, "IFEQ")
                    && hasNextArgument
                    && expectedValueIndex == 0
                    && (flags & PRESENCE_FLAGS) == 0) {
                expectedValueIndex = ++i;
            } else if (command == CommandKind.SET && call.is(i, "IFVERSION") && hasNextArgument) {
                flags |= OperationFlags.IF_VERSION;
                expectedVersion = call.integer(++i);
            } else if (!isSet && call.is(i, "PERSIST") && expiry == null) {
                persist = true;
            } else if (hasNextArgument
                    && expiry == null
                    && allowsExpiryOption()
                    && parseExpiryOption(call, i) != null) {
                expiry = parseExpiryOption(call, i);
                expiryArgument = ++i;
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        ExpiryOption expiryOption = expiry;
        if (expiryOption != null) {
            deadline = expiryOption.deadline(call, expiryArgument);
        }
    }

    private void addExclusiveFlag(int flag, int conflictingFlag) {
        if ((flags & conflictingFlag) != 0 || expectedValueIndex != 0) {
            throw RespCommandContext.syntaxError();
        }
        flags |= flag;
    }

    private boolean allowsExpiryOption() {
        return !persist && (flags & OperationFlags.KEEP_DEADLINE) == 0;
    }

    private static @Nullable ExpiryOption parseExpiryOption(RespCommandContext call, int argumentIndex) {
        if (call.is(argumentIndex, "EX")) {
            return ExpiryOption.EX;
        }
        if (call.is(argumentIndex, "PX")) {
            return ExpiryOption.PX;
        }
        if (call.is(argumentIndex, "EXAT")) {
            return ExpiryOption.EXAT;
        }
        return call.is(argumentIndex, "PXAT") ? ExpiryOption.PXAT : null;
    }
}
