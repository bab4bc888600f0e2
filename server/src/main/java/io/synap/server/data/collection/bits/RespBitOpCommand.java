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
        NOT
    }

    private final long scratchAddress;

    /** Whether the command may yield between steps. */
    private final boolean mayYield;

    private final NativeBuffer result = new NativeBuffer(0);
    private final ArrayDeque<LargeValueHandle> remainingSources = new ArrayDeque<>();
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
     * operators are commutative, so the order does not matter.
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
        for (int i = 0; i < entries.length; i++) {
            if (entries[i] != 0 && KeyValueEntry.isLarge(entries[i])) {
                remainingSources.add(StringValueAccessor.retain(request, FIRST_SOURCE + i, entries[i]));
            } else if (entries[i] != 0) {
                KeyValueEntry.copyValue(entries[i], 0, KeyValueEntry.valueLength(entries[i]), scratchAddress);
                combine(0, KeyValueEntry.valueLength(entries[i]));
            }
        }
    }

    private void combineNextChunk() {
        LargeValueHandle source = remainingSources.getFirst();
        int length = Math.min(RespBitScanCommand.STEP_BYTES, source.length() - sourceOffset);
        source.copy(sourceOffset, length, scratchAddress);
        combine(sourceOffset, length);
        sourceOffset += length;
        if (sourceOffset == source.length()) {
            remainingSources.removeFirst().close();
            sourceOffset = 0;
        }
    }

    private void combine(int offset, int length) {
        // Pad with zeros to a multiple of eight bytes.
        RawMemory.fill(scratchAddress + length, -length & 7, (byte) 0);
        long target = result.address() + offset;
        for (int i = 0; i < length; i += Long.BYTES) {
            long left = RawMemory.getLong(target + i);
            long right = RawMemory.getLong(scratchAddress + i);
            RawMemory.putLong(
                    target + i,
                    operator == Operator.AND ? left & right : operator == Operator.OR ? left | right : left ^ right);
        }
    }

    private void finish(RespCommandContext request) {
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
        remainingSources.forEach(LargeValueHandle::close);
        remainingSources.clear();
        result.releaseIfLargerThan(RespBitScanCommand.STEP_BYTES);
        versions = new long[0];
        sourceOffset = 0;
        isRunning = false;
    }
}
