package io.synap.server.resp;

import io.synap.engine.kv.AccessClock;
import io.synap.engine.kv.Entry;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.rdb.Payload;
import io.synap.server.collection.CollectionKeys;
import io.synap.server.collection.PrefixedException;
import io.synap.server.dump.KeyDump;
import io.synap.server.dump.KeyRestore;
import io.synap.server.node.Access;

/** DUMP and RESTORE. Confined to one event loop. */
final class DumpCommands {

    private static final int FREQUENCY_MAX = 255;

    private final KeyRestore restore;
    private boolean replaces;
    private boolean isAbsolute;

    /** Negative if it is not given, as is the next one. */
    private long idleSeconds;

    private long frequency;

    DumpCommands(Access access, RespShared shared) {
        restore = new KeyRestore(
                access,
                shared.node().engine(),
                shared.settings().streams(),
                shared.settings().limits().bulkBytesMax());
    }

    void register(CommandTable table) {
        table.add("DUMP", call -> call.executeOrContinue(request -> request.run(new KeyDump())));
        table.add("RESTORE", this::restore);
    }

    private void restore(Call call) {
        readOptions(call);
        if (!CollectionKeys.hasLogSpace(call)) {
            return;
        }
        Access access = call.access();
        long shard = CollectionKeys.shards(call, 1, 1);
        access.begin(shard);
        try {
            ensureReplaceable(call);
        } finally {
            access.commit();
        }
        long deadline = deadline(call);
        if (!Payload.isIntact(Memory.segment(call.address(3), call.length(3)).asByteBuffer())) {
            throw Call.error("DUMP payload version or checksum are wrong");
        }
        try {
            // The payload is read without the lock.
            restore.prepare(call.nameAt(1), call.argument(3), deadline);
            access.begin(shard);
            try {
                ensureReplaceable(call);
                restore.apply();
                setStatistics(call);
            } finally {
                access.commit();
            }
        } finally {
            restore.clear();
        }
        call.reply().ok();
    }

    private void readOptions(Call call) {
        replaces = false;
        isAbsolute = false;
        idleSeconds = -1;
        frequency = -1;
        for (int i = 4; i < call.count(); i++) {
            boolean hasValue = i + 1 < call.count();
            if (call.is(i, "REPLACE")) {
                replaces = true;
            } else if (call.is(i, "ABSTTL")) {
                isAbsolute = true;
            } else if (call.is(i, "IDLETIME") && hasValue && frequency < 0) {
                idleSeconds = call.integer(++i);
                if (idleSeconds < 0) {
                    throw Call.error("Invalid IDLETIME value, must be >= 0");
                }
            } else if (call.is(i, "FREQ") && hasValue && idleSeconds < 0) {
                frequency = call.integer(++i);
                if (frequency < 0 || frequency > FREQUENCY_MAX) {
                    throw Call.error("Invalid FREQ value, must be >= 0 and <= 255");
                }
            } else {
                throw Call.syntax();
            }
        }
    }

    private void ensureReplaceable(Call call) {
        if (!replaces && call.access().existsLocked(call.key(1), call.length(1))) {
            throw new PrefixedException(ErrorCode.KEY_EXISTS, "BUSYKEY", "Target key name already exists.");
        }
    }

    private long deadline(Call call) {
        long time = call.integer(2);
        if (time < 0) {
            throw Call.error("Invalid TTL value, must be >= 0");
        }
        long now = call.access().now();
        return time == 0 ? 0 : isAbsolute ? call.access().ofWall(time) : now + Math.min(time, Long.MAX_VALUE - now);
    }

    /** Like all statistics of use, they are not in the log. */
    private void setStatistics(Call call) {
        boolean countsFrequency = call.loop().node().budget().policy() == EvictionPolicy.ALLKEYS_LFU;
        long entry = (countsFrequency ? frequency : idleSeconds) < 0
                ? 0
                : call.access().findLocked(call.key(1), call.length(1));
        if (entry != 0) {
            long now = call.access().now();
            Entry.setAccess(
                    entry,
                    countsFrequency
                            ? AccessClock.ofFrequency((int) frequency, now)
                            : AccessClock.ofIdleTime(idleSeconds, now));
        }
    }
}
