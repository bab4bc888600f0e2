package io.synap.server.collection.bits;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.server.collection.CollectionCommands.Table;
import io.synap.server.collection.CollectionKeys;

/** The handlers of this package. */
public final class BitCommands {

    private static final int KEYS_MAX = 10_000;

    private BitCommands() {}

    /** Creates the handlers for one thread. */
    public static void register(Table table) {
        BitFields fields = new BitFields();
        table.add("GETBIT", CollectionKeys.locked(1, fields::getBit));
        table.add("SETBIT", CollectionKeys.locked(1, fields::setBit));
        table.add("BITFIELD", request -> fields.bitField(request, false));
        table.add("BITFIELD_RO", request -> fields.bitField(request, true));

        NativeBuffer buffer = new NativeBuffer(BitSearch.STEP_BYTES);
        table.add("BITCOUNT", request -> BitSearch.count(request, buffer.address()));
        table.add("BITPOS", request -> BitSearch.position(request, buffer.address()));
        // One at a time takes steps, because it keeps memory for its result between them.
        BitOperation inSteps = new BitOperation(buffer.address(), true);
        BitOperation atOnce = new BitOperation(buffer.address(), false);
        table.add("BITOP", request -> (inSteps.isRunning() ? atOnce : inSteps).execute(request));

        HyperLogLogCommands sketches = new HyperLogLogCommands();
        table.add("PFADD", CollectionKeys.locked(1, sketches::add));
        table.add("PFCOUNT", sketches::count);
        table.add("PFMERGE", sketches::merge);
        table.add("LCS", CommonSubsequence::execute);
    }

    static void ensureFewKeys(int keys) {
        if (keys > KEYS_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a command can combine at most " + KEYS_MAX + " keys");
        }
    }
}
