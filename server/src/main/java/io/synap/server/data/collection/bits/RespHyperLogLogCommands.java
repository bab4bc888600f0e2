package io.synap.server.data.collection.bits;

import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.Arrays;

/** PFADD, PFCOUNT and PFMERGE. Confined to one event loop. */
final class RespHyperLogLogCommands {

    /**
     * If at most this many registers of a dense HyperLogLog change, each is written as a two-byte patch. Otherwise the
     * whole value is rewritten.
     */
    private static final int PATCHES_MAX = 64;

    private final HyperLogLog sketch = new HyperLogLog();
    private final byte[] maxima = new byte[HyperLogLog.REGISTERS];
    private final int[] changedRegisters = new int[PATCHES_MAX];

    /** PFADD. Runs in a shard transaction. */
    void add(RespCommandContext request) {
        long entry = StringValueAccessor.find(request, 1);
        sketch.load(entry);
        boolean wasDense = sketch.isDense();
        int changes = 0;
        for (int i = 2; i < request.count(); i++) {
            long hash = HyperLogLogEstimator.hash(request.address(i), request.length(i));
            if (sketch.raiseRegister(HyperLogLogEstimator.registerIndex(hash), HyperLogLogEstimator.rank(hash))) {
                // The modulo only keeps the index in bounds: with more changes, the array is not used.
                changedRegisters[changes++ % PATCHES_MAX] = HyperLogLogEstimator.registerIndex(hash);
            }
        }
        if (wasDense && changes <= PATCHES_MAX) {
            for (int i = 0; i < changes; i++) {
                patch(
                        request,
                        i == 0 ? KeyspaceEventType.PFADD : KeyspaceEventType.NONE,
                        HyperLogLog.denseOffset(changedRegisters[i]),
                        2);
            }
            if (changes > 0 && sketch.invalidateCachedCount()) {
                patch(request, KeyspaceEventType.NONE, HyperLogLog.STALE_FLAG_OFFSET, 1);
            }
        } else if (changes > 0 || entry == 0) {
            store(request);
        }
        request.reply().integer(changes > 0 || entry == 0);
    }

    private void patch(RespCommandContext request, KeyspaceEventType event, int offset, int length) {
        StringValueAccessor.patch(request, 1, event, offset, sketch.address() + offset, length);
    }

    private void store(RespCommandContext request) {
        var _ = sketch.invalidateCachedCount();
        StringValueAccessor.set(
                request, 1, KeyspaceEventType.PFADD, sketch.address(), sketch.length(), /* keepsTtl= */ true);
    }

    /** PFCOUNT. Unlike Redis, it does not cache the count, so that a read changes nothing. */
    void count(RespCommandContext request) {
        lockKeys(request);
        try {
            long entry = request.count() == 2 ? StringValueAccessor.find(request, 1) : 0;
            long count = entry == 0 ? -1 : sketch.loadHeaderAndGetCachedCount(entry);
            if (count < 0) {
                var _ = mergeRegisters(request);
                count = HyperLogLogEstimator.estimate(maxima);
            }
            request.reply().integer(count);
        } finally {
            request.access().commit();
        }
    }

    void merge(RespCommandContext request) {
        lockKeys(request);
        try {
            boolean isAnyDense = mergeRegisters(request);
            sketch.load(StringValueAccessor.find(request, 1));
            if (isAnyDense) {
                sketch.convertToDense();
            }
            for (int i = 0; i < maxima.length; i++) {
                var _ = sketch.raiseRegister(i, maxima[i]);
            }
            store(request);
            request.reply().ok();
        } finally {
            request.access().commit();
        }
    }

    private static void lockKeys(RespCommandContext request) {
        RespBitmapFamily.checkKeyCount(request.count() - 1);
        request.access().begin(request.shardMaskOf(1, request.count() - 1));
    }

    /** Calculates the maxima of the registers of all keys. Returns whether one of the keys is dense. */
    private boolean mergeRegisters(RespCommandContext request) {
        Arrays.fill(maxima, (byte) 0);
        boolean isAnyDense = false;
        for (int key = 1; key < request.count(); key++) {
            long entry = StringValueAccessor.read(request, key);
            if (entry != 0) {
                sketch.load(entry);
                sketch.mergeInto(maxima);
                isAnyDense |= sketch.isDense();
            }
        }
        return isAnyDense;
    }
}
