package io.synap.server.control.admin;

import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.Map;

/**
 * Writes the list of connections of all transports, one bounded batch per event loop iteration. Confined to that event
 * loop. Values from other event loops may be slightly stale.
 */
final class ClientListWriter implements SlicedReplyWriter {
    private static final int CLIENTS_PER_BATCH = 256;

    private final List<ClientListEntry> httpClients;
    private final List<Map<String, Object>> otherClients;
    private final long nowNanos;
    private int nextIndex;

    ClientListWriter(HttpConnectionRegistry httpClients, ServerAdmin admin) {
        this.httpClients = httpClients.list();
        this.otherClients = admin.clients();
        this.nowNanos = System.nanoTime();
    }

    static void begin(ResultEncoder out) {
        out.beginObject().name("clients").beginArray();
    }

    @Override
    public boolean write(ResultEncoder out) {
        int total = httpClients.size() + otherClients.size();
        int end = Math.min(total, nextIndex + CLIENTS_PER_BATCH);
        for (; nextIndex < end; nextIndex++) {
            out.any(
                    nextIndex < httpClients.size()
                            ? httpClients.get(nextIndex).describe(nowNanos)
                            : otherClients.get(nextIndex - httpClients.size()));
        }
        if (nextIndex < total) {
            return false;
        }
        out.endArray().name("count").number(total).endObject();
        return true;
    }
}
