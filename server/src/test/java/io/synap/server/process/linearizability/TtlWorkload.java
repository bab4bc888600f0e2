package io.synap.server.process.linearizability;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A key whose TTL must pass as the time of this process does, whatever the members' clocks show. For one client. */
final class TtlWorkload implements ClusterWorkload {
    /** The time to live at some moment between two others. */
    private record Reading(long leftMillis, long beginNanos, long endNanos) {}

    private static final String KEY = "countdown";
    private static final long LIVES_MILLIS = TimeUnit.DAYS.toMillis(1_000);
    /** The time that a member has from the leader can be wrong by as long as the answer took. */
    private static final long WRONG_MILLIS_MAX = 5_000;

    private final List<String> wrong = new ArrayList<>();
    private @Nullable Reading last;
    private int readings;

    static void create(ClusterProcesses members, int leader) {
        members.create(leader, "SET", KEY, "x", "PX", Long.toString(LIVES_MILLIS));
    }

    boolean use(RespClient member, Random random) throws IOException {
        long begin = System.nanoTime();
        if (!(member.call("PTTL", KEY) instanceof Long left)) {
            return false;
        }
        Reading next = new Reading(left, begin, System.nanoTime());
        if (last != null) {
            long passed = last.leftMillis() - left;
            long least = TimeUnit.NANOSECONDS.toMillis(begin - last.endNanos());
            long most = TimeUnit.NANOSECONDS.toMillis(next.endNanos() - last.beginNanos());
            if (passed < least - WRONG_MILLIS_MAX || passed > most + WRONG_MILLIS_MAX) {
                wrong.add("in " + least + " to " + most + " ms, " + passed + " ms have passed for the cluster");
            }
        }
        last = next;
        readings++;
        return true;
    }

    @Override
    public int size() {
        return readings;
    }

    @Override
    public List<String> verify(RespClient leader) throws IOException {
        if (!use(leader, new Random(0))) {
            throw new IOException("the time to live cannot be read");
        }
        return wrong;
    }
}
