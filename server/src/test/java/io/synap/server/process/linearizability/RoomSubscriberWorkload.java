package io.synap.server.process.linearizability;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.process.ClusterProcesses;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.util.function.BooleanSupplier;

/**
 * An SSE subscriber of a room. It must receive each event once and in order, also across connections. Without a cursor it must start
 * after all events that any client had seen. It reports to the room's history. Confined to one thread at a time.
 */
final class RoomSubscriberWorkload {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String DATA = "data: ";
    private static final int SILENCE_MILLIS_MAX = 8_000;

    private final ClusterProcesses members;
    private final RoomOffsetWorkload room;
    private String cursor = "";
    private long next;
    private int received;

    RoomSubscriberWorkload(ClusterProcesses members, RoomOffsetWorkload room) {
        this.members = members;
        this.room = room;
    }

    int received() {
        return received;
    }

    boolean hasAll() {
        return next >= room.end();
    }

    void forgetCursor() {
        cursor = "";
    }

    /** Receives events until the connection ends, or the condition holds after one. */
    void follow(int member, BooleanSupplier done) throws IOException {
        long seenBefore = room.end();
        String path = "/streams/" + room.name() + "/events/live" + (cursor.isEmpty() ? "" : "?cursor=" + cursor);
        HttpURLConnection request = members.request(member, path, SILENCE_MILLIS_MAX);
        try {
            int status = request.getResponseCode();
            if (status / 100 == 4 && status != 429) {
                room.complain("n" + member + " answers " + path + " with " + status);
            }
            BufferedReader lines = new BufferedReader(new InputStreamReader(request.getInputStream(), UTF_8));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith(DATA)) {
                    check(member, JSON.readTree(line.substring(DATA.length())), seenBefore);
                    if (done.getAsBoolean()) {
                        return;
                    }
                }
            }
        } finally {
            request.disconnect();
        }
    }

    private void check(int member, JsonNode message, long seenBefore) {
        String type = message.path("type").asText();
        if (type.equals("end")) {
            return;
        }
        long offset = message.path("offset").asLong(-1);
        if (cursor.isEmpty() ? offset < seenBefore : offset != next) {
            room.complain("a subscriber of n" + member + " expects offset "
                    + (cursor.isEmpty() ? seenBefore + " or later" : next) + ", and receives " + message);
        }
        cursor = message.path("cursor").asText();
        next = offset;
        if (type.equals("event")) {
            room.see(offset, message.path("data").asText());
            next++;
            received++;
        }
    }
}
