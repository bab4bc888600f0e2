package io.synap.server.data.collection.bits;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.transport.resp.RespCommandTable;

/** Registers the RESP handlers for bitmaps, HyperLogLogs and LCS. */
public final class RespBitmapFamily {

    private static final int KEYS_MAX = 10_000;

    private RespBitmapFamily() {}

    /** Creates the handlers for one thread. */
    public static void register(RespCommandTable table) {
        RespBitFieldCommands fields = new RespBitFieldCommands();
        table.add(BitmapDescriptors.GETBIT, CollectionAccessor.locked(1, fields::getBit));
        table.add(BitmapDescriptors.SETBIT, CollectionAccessor.locked(1, fields::setBit));
        table.add(BitmapDescriptors.BITFIELD, request -> fields.bitField(request, /* isReadOnly= */ false));
        table.add(BitmapDescriptors.BITFIELD_RO, request -> fields.bitField(request, /* isReadOnly= */ true));

        NativeBuffer buffer = new NativeBuffer(RespBitScanCommand.STEP_BYTES);
        table.add(BitmapDescriptors.BITCOUNT, request -> RespBitScanCommand.count(request, buffer.address()));
        table.add(BitmapDescriptors.BITPOS, request -> RespBitScanCommand.position(request, buffer.address()));
        // Only one BITOP at a time runs in steps, because it holds its result's memory between them.
        RespBitOpCommand sliced = new RespBitOpCommand(buffer.address(), /* mayYield= */ true);
        RespBitOpCommand unsliced = new RespBitOpCommand(buffer.address(), /* mayYield= */ false);
        table.add(BitmapDescriptors.BITOP, request -> (sliced.isRunning() ? unsliced : sliced).execute(request));

        RespHyperLogLogCommands sketches = new RespHyperLogLogCommands();
        table.add(BitmapDescriptors.PFADD, CollectionAccessor.locked(1, sketches::add));
        table.add(BitmapDescriptors.PFCOUNT, sketches::count);
        table.add(BitmapDescriptors.PFMERGE, sketches::merge);
        table.add(BitmapDescriptors.LCS, RespLcsCommand::execute);
    }

    static void checkKeyCount(int keyCount) {
        if (keyCount > KEYS_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a command can combine at most " + KEYS_MAX + " keys");
        }
    }
}
