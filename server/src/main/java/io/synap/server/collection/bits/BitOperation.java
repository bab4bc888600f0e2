package io.synap.server.collection.bits;

import io.synap.engine.kv.Entry;
import io.synap.engine.memory.LargeValue;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.server.collection.Arguments;
import io.synap.server.collection.CollectionKeys;
import io.synap.server.collection.Request;
import io.synap.server.collection.Steps;
import io.synap.server.notify.KeyEvent;
import java.util.ArrayDeque;
import java.util.Arrays;

/**
 * BITOP. Large sources are read in steps. The result is written if they are unchanged at the end; otherwise it is calculated
 * again under the locks. Confined to one event loop, which reuses it.
 */
final class BitOperation implements Steps {

    private static final int DESTINATION = 2;
    private static final int FIRST_SOURCE = 3;
    private static final long SOURCE_BYTES_MAX = 4L << 30;

    private enum Operator {
        AND,
        OR,
        XOR,
        NOT
    }

    private final long buffer;

    /** Whether it may continue later. */
    private final boolean takesSteps;

    private final NativeBuffer result = new NativeBuffer(0);
    private final ArrayDeque<LargeValue> remaining = new ArrayDeque<>();
    private Operator operator = Operator.AND;
    private long[] versions = {};
    private boolean isRunning;
    private int longest;

    /** The bytes of the first remaining source that are done. */
    private int done;

    /** @param buffer of {@link BitSearch#STEP_BYTES} */
    BitOperation(long buffer, boolean takesSteps) {
        this.buffer = buffer;
        this.takesSteps = takesSteps;
    }

    boolean isRunning() {
        return isRunning;
    }

    void execute(Request request) {
        operator = Arrays.stream(Operator.values())
                .filter(each -> request.is(1, each.name()))
                .findAny()
                .orElseThrow(Arguments::syntax);
        if (operator == Operator.NOT && request.count() != FIRST_SOURCE + 1) {
            throw Arguments.error("BITOP NOT must be called with a single source key.");
        }
        BitCommands.ensureFewKeys(request.count() - FIRST_SOURCE);
        if (CollectionKeys.hasLogSpace(request)) {
            isRunning = true;
            request.run(this);
        }
    }

    @Override
    public boolean step(Request request) {
        if (!remaining.isEmpty()) {
            advance();
            return false;
        }
        request.access().begin(CollectionKeys.shards(request, DESTINATION, request.count() - 1));
        try {
            boolean isFirst = versions.length == 0;
            long[] entries = new long[request.count() - FIRST_SOURCE];
            Arrays.setAll(
                    entries,
                    i -> isFirst ? Strings.read(request, FIRST_SOURCE + i) : Strings.find(request, FIRST_SOURCE + i));
            long[] present = Arrays.stream(entries)
                    .map(entry -> entry == 0 ? 0 : Entry.version(entry))
                    .toArray();
            if (!Arrays.equals(versions, present)) {
                versions = present;
                start(request, entries);
            }
            if (isFirst && takesSteps && !remaining.isEmpty()) {
                return false;
            }
            while (!remaining.isEmpty()) {
                advance();
            }
            finish(request);
            return true;
        } finally {
            request.access().commit();
        }
    }

    /** The order of the sources does not matter, so the small ones are combined at once. */
    private void start(Request request, long[] entries) {
        var lengths = Arrays.stream(entries).mapToInt(Strings::length).summaryStatistics();
        if (lengths.getSum() > SOURCE_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "BITOP can combine at most " + (SOURCE_BYTES_MAX >> 30) + " GiB");
        }
        longest = lengths.getMax();

        long target = result.ensure(longest + (long) Long.BYTES, 0);
        Memory.fill(target, longest, (byte) 0);
        Memory.fill(target, operator == Operator.AND || operator == Operator.NOT ? lengths.getMin() : 0, (byte) -1);
        for (int i = 0; i < entries.length; i++) {
            if (entries[i] != 0 && Entry.isLarge(entries[i])) {
                remaining.add(Strings.retain(request, FIRST_SOURCE + i, entries[i]));
            } else if (entries[i] != 0) {
                Entry.copyValue(entries[i], 0, Entry.valueLength(entries[i]), buffer);
                combine(0, Entry.valueLength(entries[i]));
            }
        }
    }

    private void advance() {
        LargeValue source = remaining.getFirst();
        int length = Math.min(BitSearch.STEP_BYTES, source.length() - done);
        source.copy(done, length, buffer);
        combine(done, length);
        done += length;
        if (done == source.length()) {
            remaining.removeFirst().close();
            done = 0;
        }
    }

    private void combine(int offset, int length) {
        Memory.fill(buffer + length, -length & 7, (byte) 0);
        long target = result.address() + offset;
        for (int i = 0; i < length; i += Long.BYTES) {
            long left = Memory.getLong(target + i);
            long right = Memory.getLong(buffer + i);
            Memory.putLong(
                    target + i,
                    operator == Operator.AND ? left & right : operator == Operator.OR ? left | right : left ^ right);
        }
    }

    private void finish(Request request) {
        if (longest == 0) {
            Strings.delete(request, DESTINATION);
        } else {
            Strings.set(request, DESTINATION, KeyEvent.SET, result.address(), longest, false);
        }
        request.reply().integer(longest);
    }

    @Override
    public void close() {
        remaining.forEach(LargeValue::close);
        remaining.clear();
        result.shrinkTo(BitSearch.STEP_BYTES);
        versions = new long[0];
        done = 0;
        isRunning = false;
    }
}
