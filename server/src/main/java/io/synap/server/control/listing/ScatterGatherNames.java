package io.synap.server.control.listing;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import java.util.ArrayList;
import java.util.List;

/** The names that a scatter-gather over the shard groups has collected. Confined to one thread. */
public final class ScatterGatherNames {
    private static final long BYTES_MAX = 8L << 20;

    /** The heap overhead of a name. */
    private static final int OVERHEAD_BYTES = 40;

    private final List<Bytes> names = new ArrayList<>();
    private long bytes;

    /** @throws SynapException REPLY_TOO_LARGE */
    public void add(Bytes name) {
        bytes += name.length() + OVERHEAD_BYTES;
        if (bytes > BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.REPLY_TOO_LARGE,
                    "the groups of the cluster have too many names for one reply; read them in pages");
        }
        names.add(name);
    }

    public List<Bytes> list() {
        return names;
    }
}
