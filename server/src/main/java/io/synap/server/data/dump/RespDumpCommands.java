package io.synap.server.data.dump;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuClock;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.kv.KeyDescriptors;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.codec.RespPrefixedException;

/** DUMP and RESTORE. Confined to one event loop. */
public final class RespDumpCommands {

    private static final int FREQUENCY_MAX = 255;

    private final KeyDumpRestorer restorer;
    private boolean replaces;
    private boolean isAbsolute;

    /** The values of IDLETIME and FREQ; negative if the option is absent. */
    private long idleSeconds;

    private long frequency;

    public RespDumpCommands(RespEventLoop loop, StreamLimits streams) {
        restorer = new KeyDumpRestorer(
                loop.access(),
                loop.node().engine(),
                streams,
                loop.settings().limits().bulkBytesMax());
    }

    public void register(RespCommandTable table) {
        table.add(KeyDescriptors.DUMP, call -> call.runResumable(new KeyDumpSerializer()));
        table.add(KeyDescriptors.RESTORE, this::restore);
    }

    private void restore(RespCommandContext call) {
        readOptions(call);
        if (!CollectionAccessor.hasLogSpace(call)) {
            return;
        }
        ShardAccessor accessor = call.access();
        long shardMask = call.shardMaskOf(1, 1);
        accessor.begin(shardMask);
        try {
            ensureReplaceable(call);
        } finally {
            accessor.commit();
        }
        long deadline = deadline(call);
        if (!RdbDumpPayload.isIntact(
                RawMemory.segment(call.address(3), call.length(3)).asByteBuffer())) {
            throw RespCommandContext.error("DUMP payload version or checksum are wrong");
        }
        try {
            // Decode the payload without the shard lock. The key is therefore checked again afterwards.
            restorer.decodeAndAdmit(call.checkedName(1), call.argument(3), deadline);
            accessor.begin(shardMask);
            try {
                ensureReplaceable(call);
                restorer.apply();
                setAccessStatistics(call);
            } finally {
                accessor.commit();
            }
        } finally {
            restorer.clear();
        }
        call.reply().ok();
    }

    private void readOptions(RespCommandContext call) {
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
                    throw RespCommandContext.error("Invalid IDLETIME value, must be >= 0");
                }
            } else if (call.is(i, "FREQ") && hasValue && idleSeconds < 0) {
                frequency = call.integer(++i);
                if (frequency < 0 || frequency > FREQUENCY_MAX) {
                    throw RespCommandContext.error("Invalid FREQ value, must be >= 0 and <= 255");
                }
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
    }

    private void ensureReplaceable(RespCommandContext call) {
        if (!replaces && call.access().existsLocked(call.checkedKeyAddress(1), call.length(1))) {
            throw new RespPrefixedException(ErrorCode.KEY_EXISTS, "BUSYKEY", "Target key name already exists.");
        }
    }

    private long deadline(RespCommandContext call) {
        long time = call.integer(2);
        if (time < 0) {
            throw RespCommandContext.error("Invalid TTL value, must be >= 0");
        }
        long now = call.access().now();
        return time == 0 ? 0 : isAbsolute ? call.access().ofWall(time) : now + Math.min(time, Long.MAX_VALUE - now);
    }

    /** Applies IDLETIME or FREQ. Like all LRU and LFU data, they are not logged. */
    private void setAccessStatistics(RespCommandContext call) {
        boolean countsFrequency = call.loop().node().budget().policy().countsFrequency();
        long entry = (countsFrequency ? frequency : idleSeconds) < 0
                ? 0
                : call.access().findLocked(call.checkedKeyAddress(1), call.length(1));
        if (entry != 0) {
            long now = call.access().now();
            KeyValueEntry.setAccessStats(
                    entry,
                    countsFrequency
                            ? LruLfuClock.ofFrequency((int) frequency, now)
                            : LruLfuClock.ofIdleTime(idleSeconds, now));
        }
    }
}
