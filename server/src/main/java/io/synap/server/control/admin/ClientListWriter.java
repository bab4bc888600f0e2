package io.synap.server.control.admin;

import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.Map;

/**
 * Writes the connections of all transports, a limited number in a turn of the event loop. Confined to it. Metrics of
 * other event loops can be slightly old.
 */
final class ClientListWriter implements SlicedReplyWriter {
    private static final int CLIENTS_PER_TURN = 256;

    private final List<ClientListEntry> http;
    private final List<Map<String, Object>> others;
    private final long nowNanos;
    private int next;

    ClientListWriter(HttpConnectionRegistry http, ServerAdmin admin) {
        this.http = http.list();
        this.others = admin.clients();
        this.nowNanos = System.nanoTime();
    }

    static void begin(ResultEncoder out) {
        out.beginObject().name("clients").beginArray();
    }

    @Override
    public boolean write(ResultEncoder out) {
        int all = http.size() + others.size();
        int end = Math.min(all, next + CLIENTS_PER_TURN);
        for (; next < end; next++) {
            out.any(next < http.size() ? http.get(next).describe(nowNanos) : others.get(next - http.size()));
        }
        if (next < all) {
            return false;
        }
        out.endArray().name("count").number(all).endObject();
        return true;
    }
}
