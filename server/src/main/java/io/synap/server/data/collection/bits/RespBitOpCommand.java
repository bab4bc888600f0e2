package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.ArrayDeque;
import java.util.Arrays;

/**
 * BITOP. Large sources are read in steps. The result is written if they are unchanged at the end; otherwise it is calculated
 * again under the locks. Confined to one event loop, which reuses it.
 */
final class RespBitOpCommand implements ResumableCommand {

    private static final int DESTINATION = 2;
    private static final int FIRST_SOURCE = 3;
    private static final long SOURCE_BYTES_MAX = 4L << 30;

    private enum Operator {
        AND,
        OR,
        XOR,
        NOT,
        /** The bits of the first source that no other has. */
        DIFF,
        /** The bits of the other sources that the first lacks. */
        DIFF1,
        /** The bits of the first source that another has too. */
        ANDOR,
        /** The bits that exactly one source has. */
        ONE;

        boolean distinguishesFirst() {
            return this == DIFF || this == DIFF1 || this == ANDOR;
        }

        boolean needsMask() {
            return this == ONE || distinguishesFirst();
        }
    }

    private record LargeSource(LargeValueHandle value, boolean isFirst) {}

    private final long scratchAddress;

    /** Whether the command may yield between steps. */
    private final boolean mayYield;

    private final NativeBuffer result = new NativeBuffer(0);

    /** For ONE, the bits that several sources have. For DIFF, DIFF1 and ANDOR, the first source. */
    private final NativeBuffer mask = new NativeBuffer(0);

    private final ArrayDeque<LargeSource> remainingSources = new ArrayDeque<>();
    private Operator operator = Operator.AND;

    /** The versions of the source keys when the computation started; empty before the first step. */
    private long[] versions = {};

    private boolean isRunning;
    private int resultLength;

    /** The number of bytes of the first remaining source that have been combined. */
    private int sourceOffset;

    /** @param scratchAddress the address of a scratch buffer of {@link RespBitScanCommand#STEP_BYTES} bytes */
    RespBitOpCommand(long scratchAddress, boolean mayYield) {
        this.scratchAddress = scratchAddress;
        this.mayYield = mayYield;
    }

    boolean isRunning() {
        return isRunning;
    }

    void execute(RespCommandContext request) {
        operator = Arrays.stream(Operator.values())
                .filter(candidate -> request.is(1, candidate.name()))
                .findAny()
                .orElseThrow(CollectionArgumentParser::syntaxError);
        if (operator == Operator.NOT && request.count() != FIRST_SOURCE + 1) {
            throw CollectionArgumentParser.error("BITOP NOT must be called with a single source key.");
        }
        if (operator.distinguishesFirst() && request.count() == FIRST_SOURCE + 1) {
            throw CollectionArgumentParser.error(
                    "BITOP " + operator + " must be called with at least two source keys.");
        }
        RespBitmapFamily.checkKeyCount(request.count() - FIRST_SOURCE);
        if (CollectionAccessor.hasLogSpace(request)) {
            isRunning = true;
            request.runResumable(this);
        }
    }

    @Override
    public boolean step(RespCommandContext request) {
        if (!remainingSources.isEmpty()) {
            combineNextChunk();
            return false;
        }
        request.access().begin(request.shardMaskOf(DESTINATION, request.count() - 1));
        try {
            boolean isFirstStep = versions.length == 0;
            long[] entries = new long[request.count() - FIRST_SOURCE];
            Arrays.setAll(
                    entries,
                    i -> isFirstStep
                            ? StringValueAccessor.read(request, FIRST_SOURCE + i)
                            : StringValueAccessor.find(request, FIRST_SOURCE + i));
            long[] currentVersions = Arrays.stream(entries)
                    .map(entry -> entry == 0 ? 0 : KeyValueEntry.version(entry))
                    .toArray();
            // Start on the first step, or restart if a source has changed. A restart runs to completion under the
            // locks.
            if (!Arrays.equals(versions, currentVersions)) {
                versions = currentVersions;
                start(request, entries);
            }
            if (isFirstStep && mayYield && !remainingSources.isEmpty()) {
                return false;
            }
            while (!remainingSources.isEmpty()) {
                combineNextChunk();
            }
            finish(request);
            return true;
        } finally {
            request.access().commit();
        }
    }

    /**
     * Initializes the result, combines the small sources at once, and queues the large ones for later steps. The
     * order does not matter.
     */
    private void start(RespCommandContext request, long[] entries) {
        var lengths =
                Arrays.stream(entries).mapToInt(StringValueAccessor::length).summaryStatistics();
        if (lengths.getSum() > SOURCE_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "BITOP can combine at most " + (SOURCE_BYTES_MAX >> 30) + " GiB");
        }
        resultLength = lengths.getMax();

        long target = result.ensureCapacity(resultLength + (long) Long.BYTES, 0);
        RawMemory.fill(target, resultLength, (byte) 0);
        // AND starts from all ones, up to the length of the shortest source. NOT is computed as XOR with all ones.
        RawMemory.fill(target, operator == Operator.AND || operator == Operator.NOT ? lengths.getMin() : 0, (byte) -1);
        if (operator.needsMask()) {
            RawMemory.fill(mask.ensureCapacity(resultLength + (long) Long.BYTES, 0), resultLength, (byte) 0);
        }
        for (int i = 0; i < entries.length; i++) {
            if (entries[i] != 0 && KeyValueEntry.isLarge(entries[i])) {
                remainingSources.add(
                        new LargeSource(StringValueAccessor.retain(request, FIRST_SOURCE + i, entries[i]), i == 0));
            } else if (entries[i] != 0) {
                KeyValueEntry.copyValue(entries[i], 0, KeyValueEntry.valueLength(entries[i]), scratchAddress);
                combine(0, KeyValueEntry.valueLength(entries[i]), i == 0);
            }
        }
    }

    private void combineNextChunk() {
        LargeValueHandle source = remainingSources.getFirst().value();
        int length = Math.min(RespBitScanCommand.STEP_BYTES, source.length() - sourceOffset);
        source.copy(sourceOffset, length, scratchAddress);
        combine(sourceOffset, length, remainingSources.getFirst().isFirst());
        sourceOffset += length;
        if (sourceOffset == source.length()) {
            remainingSources.removeFirst().value().close();
            sourceOffset = 0;
        }
    }

    private void combine(int offset, int length, boolean isFirst) {
        // Pad with zeros to a multiple of eight bytes.
        RawMemory.fill(scratchAddress + length, -length & 7, (byte) 0);
        long target = result.address() + offset;
        if (operator.needsMask()) {
            combineMasked(target, mask.address() + offset, length, isFirst);
            return;
        }
        for (int i = 0; i < length; i += Long.BYTES) {
            long left = RawMemory.getLong(target + i);
            long right = RawMemory.getLong(scratchAddress + i);
            RawMemory.putLong(
                    target + i,
                    operator == Operator.AND ? left & right : operator == Operator.OR ? left | right : left ^ right);
        }
    }

    /** Collects the union of the sources in the result, except for a first source that belongs in the mask. */
    private void combineMasked(long target, long maskTarget, int length, boolean isFirst) {
        for (int i = 0; i < length; i += Long.BYTES) {
            long bits = RawMemory.getLong(scratchAddress + i);
            long union = RawMemory.getLong(target + i);
            if (operator == Operator.ONE) {
                RawMemory.putLong(maskTarget + i, RawMemory.getLong(maskTarget + i) | (union & bits));
            } else if (isFirst) {
                RawMemory.putLong(maskTarget + i, bits);
                continue;
            }
            RawMemory.putLong(target + i, union | bits);
        }
    }

    private void applyMask() {
        for (int i = 0; i < resultLength; i += Long.BYTES) {
            long union = RawMemory.getLong(result.address() + i);
            long bits = RawMemory.getLong(mask.address() + i);
            RawMemory.putLong(
                    result.address() + i,
                    operator == Operator.DIFF
                            ? bits & ~union
                            : operator == Operator.ANDOR ? bits & union : union & ~bits);
        }
    }

    private void finish(RespCommandContext request) {
        if (operator.needsMask()) {
            applyMask();
        }
        if (resultLength == 0) {
            StringValueAccessor.delete(request, DESTINATION);
        } else {
            StringValueAccessor.set(
                    request, DESTINATION, KeyspaceEventType.SET, result.address(), resultLength, /* keepsTtl= */ false);
        }
        request.reply().integer(resultLength);
    }

    @Override
    public void close() {
        remainingSources.forEach(source -> source.value().close());
        remainingSources.clear();
        result.releaseIfLargerThan(RespBitScanCommand.STEP_BYTES);
        mask.releaseIfLargerThan(RespBitScanCommand.STEP_BYTES);
        versions = new long[0];
        sourceOffset = 0;
        isRunning = false;
    }
}
