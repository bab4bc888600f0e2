package io.synap.server.data.kv;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/** SET, its variants, and the commands that return a value and change it. Confined to one event loop. */
final class RespStringWriteCommands {
    private static final int RETURN_OLD = OperationFlags.RETURN_OLD;
    private static final int PRESENCE = OperationFlags.IF_ABSENT | OperationFlags.IF_PRESENT;

    /** The command whose options are parsed. */
    private enum Options {
        SET,
        MSETEX,
        GETEX
    }

    private final KvService kv;
    private final OldValueReplyWriter old;

    // The options of the current command.
    private int flags;
    private long deadline;
    private long version;
    /** The argument of IFEQ; 0 for none. */
    private int expected;

    private boolean persist;
    private @Nullable ExpiryOption expiry;

    RespStringWriteCommands(RespReplyEncoder reply, KvService kv) {
        this.kv = kv;
        this.old = new OldValueReplyWriter(reply);
    }

    void register(RespCommandTable table) {
        table.add(KvValueDescriptors.SET, this::set);
        table.add(KvValueDescriptors.SETNX, this::setIfAbsent);
        table.add(KvValueDescriptors.SETEX, call -> setFor(call, ExpiryOption.EX));
        table.add(KvValueDescriptors.PSETEX, call -> setFor(call, ExpiryOption.PX));
        table.add(KvValueDescriptors.GETSET, this::getAndSet);
        table.add(KvValueDescriptors.GETDEL, this::getAndDelete);
        table.add(KvValueDescriptors.GETEX, this::getAndExpire);
        table.add(KvValueDescriptors.DELIFEQ, this::deleteIfEqual);
        table.add(KvValueDescriptors.MSETEX, this::setAll);
    }

    private void set(RespCommandContext call) {
        parse(call, 3, Options.SET);
        if (expected == 0) {
            store(call, 2, flags);
        } else {
            setIfEqual(call);
        }
    }

    /** The comparison and the write are one transaction. The log has a plain SET, because a replay needs no condition. */
    private void setIfEqual(RespCommandContext call) {
        ShardAccessor access = call.access();
        beginComparison(call);
        try {
            if (hasValue(call, expected)) {
                store(call, 2, flags);
            } else if ((flags & RETURN_OLD) == 0 || !RespKeyReader.value(call, 1, call.reply())) {
                call.reply().nullBulk();
            }
        } finally {
            access.commit();
        }
    }

    private void deleteIfEqual(RespCommandContext call) {
        beginComparison(call);
        try {
            if (!hasValue(call, 2)) {
                call.reply().integer(0);
            } else if (!call.rejected(kv.delete(call.nameAt(1), 0, 0, ShardAccessor.noSink()))) {
                call.reply().integer(1);
            }
        } finally {
            call.access().commit();
        }
    }

    /** Locks the key's shard. A comparison shows the value, so it needs the permission to read. */
    private static void beginComparison(RespCommandContext call) {
        NativeRange key = call.nameAt(1);
        call.require(PermissionDomain.KV, Permission.READ, 1);
        call.access().ensureServing();
        call.access().begin(1L << HashSlots.shardOf(key.address(), key.length()));
    }

    private static boolean hasValue(RespCommandContext call, int argument) {
        long entry = call.access().findLocked(call.key(1), call.length(1), ValueType.STRING);
        return entry != 0 && KeyValueEntry.hasValue(entry, call.address(argument), call.length(argument));
    }

    private void setAll(RespCommandContext call) {
        long keys = call.integerOr(1, 0);
        if (keys < 1 || keys > Integer.MAX_VALUE) {
            throw RespCommandContext.error("invalid numkeys value or out of range");
        }
        if (2 + 2 * keys > call.count()) {
            throw RespCommandContext.syntax();
        }
        int end = 2 + 2 * (int) keys;
        parse(call, end, Options.MSETEX);
        kv.beginSetAll();
        for (int i = 2; i < end; i += 2) {
            kv.addToSetAll(call.nameAt(i), call.argument(i + 1), flags & OperationFlags.KEEP_DEADLINE, deadline);
        }
        call.reply().integer(kv.setAll(flags & PRESENCE));
    }

    private void setIfAbsent(RespCommandContext call) {
        OperationOutcome outcome =
                kv.set(call.nameAt(1), call.argument(2), OperationFlags.IF_ABSENT, 0, 0, ShardAccessor.noSink());
        if (!call.rejected(outcome)) {
            call.reply().integer(outcome.applied());
        }
    }

    private void setFor(RespCommandContext call, ExpiryOption unit) {
        begin();
        deadline = unit.deadline(call, 2);
        store(call, 3, 0);
    }

    private void getAndSet(RespCommandContext call) {
        begin();
        store(call, 2, RETURN_OLD);
    }

    private void store(RespCommandContext call, int value, int storeFlags) {
        boolean returnOld = (storeFlags & RETURN_OLD) != 0;
        NativeRange key = call.nameAt(1);
        if (returnOld) {
            call.require(PermissionDomain.KV, Permission.READ, 1);
            call.access().readsOld();
        }
        OperationOutcome outcome;
        try {
            outcome = kv.set(
                    key,
                    call.argument(value),
                    storeFlags,
                    deadline,
                    version,
                    returnOld ? sink(call) : ShardAccessor.noSink());
        } catch (SynapException refused) {
            old.drop();
            throw refused;
        }
        if (outcome.rejection() != null) {
            old.drop();
            call.reply().rewind();
            call.rejected(outcome);
            return;
        }
        if (returnOld) {
            old.finish();
        } else if (outcome.applied()) {
            call.reply().ok();
        } else {
            call.reply().nullBulk();
        }
    }

    private OldValueReplyWriter sink(RespCommandContext call) {
        reserveValue(call);
        return old.in(shard(call));
    }

    /** Another transport converts the whole value, which can fail. So that is tried before the write. */
    private static void reserveValue(RespCommandContext call) {
        if (!call.hasConnection()
                && !call.loop().atomic().isCapturing()
                && call.access().isPresent(call.key(1), call.length(1))
                && RespKeyReader.value(call, 1, call.reply())) {
            call.reserveReply();
            call.reply().rewind();
        }
    }

    private void getAndDelete(RespCommandContext call) {
        NativeRange key = call.nameAt(1);
        call.access().readsOld();
        try {
            OperationOutcome outcome = kv.delete(key, RETURN_OLD, 0, sink(call));
            if (call.rejected(outcome)) {
                old.drop();
                return;
            }
            if (!outcome.applied()) {
                call.missed();
            }
        } catch (SynapException refused) {
            old.drop();
            throw refused;
        }
        old.finish();
    }

    private void getAndExpire(RespCommandContext call) {
        parse(call, 2, Options.GETEX);
        NativeRange key = call.nameAt(1);
        RespReplyEncoder reply = call.reply();
        boolean found;
        if (expiry == null && !persist) {
            found = RespKeyReader.value(call, 1, call.reply());
        } else {
            reserveValue(call);
            Shard shard = shard(call);
            found = kv.readAndExpire(key, deadline, entry -> reply.value(entry, shard));
        }
        if (!found) {
            call.missed();
            reply.nullBulk();
        }
    }

    private static Shard shard(RespCommandContext call) {
        return call.loop().node().engine().shard(HashSlots.shardOf(call.key(1), call.length(1)));
    }

    private void begin() {
        flags = 0;
        deadline = 0;
        version = 0;
        expected = 0;
        persist = false;
        expiry = null;
    }

    private void parse(RespCommandContext call, int from, Options of) {
        begin();
        boolean setting = of != Options.GETEX;
        int expiryArgument = 0;
        for (int i = from; i < call.count(); i++) {
            boolean more = i + 1 < call.count();
            if (setting && call.is(i, "NX")) {
                flag(OperationFlags.IF_ABSENT, OperationFlags.IF_PRESENT);
            } else if (setting && call.is(i, "XX")) {
                flag(OperationFlags.IF_PRESENT, OperationFlags.IF_ABSENT);
            } else if (of == Options.SET && call.is(i, "GET")) {
                flags |= RETURN_OLD;
            } else if (setting && call.is(i, "KEEPTTL") && expiry == null) {
                flags |= OperationFlags.KEEP_DEADLINE;
            } else if (of == Options.SET && call.is(i, "IFEQ") && more && expected == 0 && (flags & PRESENCE) == 0) {
                expected = ++i;
            } else if (of == Options.SET && call.is(i, "IFVERSION") && more) {
                flags |= OperationFlags.IF_VERSION;
                version = call.integer(++i);
            } else if (!setting && call.is(i, "PERSIST") && expiry == null) {
                persist = true;
            } else if (more && expiry == null && mayExpire() && unit(call, i) != null) {
                expiry = unit(call, i);
                expiryArgument = ++i;
            } else {
                throw RespCommandContext.syntax();
            }
        }
        ExpiryOption given = expiry;
        if (given != null) {
            deadline = given.deadline(call, expiryArgument);
        }
    }

    private void flag(int wanted, int excluded) {
        if ((flags & excluded) != 0 || expected != 0) {
            throw RespCommandContext.syntax();
        }
        flags |= wanted;
    }

    private boolean mayExpire() {
        return !persist && (flags & OperationFlags.KEEP_DEADLINE) == 0;
    }

    private static @Nullable ExpiryOption unit(RespCommandContext call, int argument) {
        if (call.is(argument, "EX")) {
            return ExpiryOption.EX;
        }
        if (call.is(argument, "PX")) {
            return ExpiryOption.PX;
        }
        if (call.is(argument, "EXAT")) {
            return ExpiryOption.EXAT;
        }
        return call.is(argument, "PXAT") ? ExpiryOption.PXAT : null;
    }
}
