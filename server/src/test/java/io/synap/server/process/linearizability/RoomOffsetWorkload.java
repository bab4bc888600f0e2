package io.synap.server.process.linearizability;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.RespClient.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A room whose events must keep their offsets, which have no gaps. Thread-safe. */
final class RoomOffsetWorkload implements ClusterWorkload {

    /** The data of the first event. */
    static final String FIRST = "\"e1\"";

    private static final int PAGE = 100;

    private final boolean seals;
    private final String room;
    private final AtomicInteger events = new AtomicInteger();
    // Guarded by this.
    private final SortedMap<Long, String> seen = new TreeMap<>();
    private final List<String> wrong = new ArrayList<>();

    RoomOffsetWorkload(String prefix) {
        this(prefix, false);
    }

    /** @param seals whether the room seals its events, which are then large enough to fill files */
    RoomOffsetWorkload(String prefix, boolean seals) {
        this.seals = seals;
        room = prefix + "events";
    }

    void create(ClusterProcesses members, int leader) {
        if (seals) {
            members.create(leader, "SCREATE", room, "MEMORYBYTES", "1");
        } else {
            members.create(leader, "SCREATE", room);
        }
    }

    boolean use(RespClient leader, Random random) throws IOException {
        if (random.nextInt(4) == 0) {
            int distance = random.nextInt(seals && random.nextBoolean() ? size() + 1 : PAGE);
            return read(leader, Math.max(0, size() - distance)) >= 0;
        }
        return publish(leader);
    }

    boolean publish(RespClient leader) throws IOException {
        int number = events.incrementAndGet();
        // The first events are larger, so that a short round on a slow machine seals too.
        int padding = number <= PAGE ? 30_000 : 1_000;
        String event = "\"e" + number + ".".repeat(seals ? padding : 0) + '"';
        if (leader.call("SPUBLISH", room, "e", event) instanceof Long offset) {
            see(offset, event);
            return true;
        }
        return false;
    }

    /** Returns how many events there were; -1 if the member refuses. */
    int read(RespClient member, long from) throws IOException {
        Object reply = member.call("SREAD", room, "reader", Long.toString(from), Integer.toString(PAGE));
        if (reply instanceof ErrorReply || reply == null) {
            return -1;
        }
        long next = from;
        for (Object each : (List<?>) reply) {
            List<?> event = (List<?>) each;
            long offset = (Long) event.get(event.indexOf("offset") + 1);
            if (offset != next) {
                complain("offset " + next + " is missing before " + offset);
            }
            see(offset, String.valueOf(event.get(event.indexOf("data") + 1)));
            next = offset + 1;
        }
        return (int) (next - from);
    }

    String name() {
        return room;
    }

    /** The offset after the last event that any client has seen. */
    synchronized long end() {
        return seen.isEmpty() ? 0 : seen.lastKey() + 1;
    }

    synchronized void see(long offset, String event) {
        String before = seen.putIfAbsent(offset, event);
        if (before != null && !before.equals(event)) {
            complain("offset " + offset + " has " + event + " and had " + before);
        }
    }

    synchronized void complain(String problem) {
        wrong.add(problem);
    }

    @Override
    public synchronized int size() {
        return seen.size();
    }

    @Override
    public List<String> verify(RespClient leader) throws IOException {
        if (!readAll(leader)) {
            throw new IOException("the room cannot be read");
        }
        return violations();
    }

    synchronized List<String> violations() {
        return List.copyOf(wrong);
    }

    /** Compares the whole room with what was seen, when no client is left; false if the member refuses. */
    boolean readAll(RespClient leader) throws IOException {
        long next = 0;
        int count = read(leader, next);
        while (count > 0) {
            next += count;
            count = read(leader, next);
        }
        if (count == 0 && !seen.isEmpty() && next != Objects.requireNonNull(seen.lastKey()) + 1) {
            wrong.add("the room ends before offset " + next + ", but contained " + seen.lastKey());
        }
        return count == 0;
    }
}
