package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One connection to Synap and one to a peer, both empty at first, which must answer with the same bytes. The servers are shared by all
 * tests. A test is skipped if its peer is not installed.
 */
public final class RedisComparisonFixture implements AutoCloseable {

    /** It is fixed, because a rare case of a peer must not fail a build that has nothing to do with it. */
    private static final long SEED = TestSeed.get();

    /** The scripts set times to live that are multiples of this. */
    private static final int TTL_STEP_SECONDS = 100;

    private static final Map<String, RedisProcess> RUNNING = new HashMap<>();
    private static @Nullable RespTestServer server;

    private final RawRespConnection ours;
    private final RawRespConnection theirs;
    private final int version;

    private RedisComparisonFixture(int ourPort, int theirPort, int version) throws IOException {
        this.ours = new RawRespConnection(ourPort);
        this.theirs = new RawRespConnection(theirPort);
        this.version = version;
        ours.call("HELLO", "" + version);
        theirs.call("HELLO", "" + version);
        same("FLUSHALL");
    }

    /** Beside Redis 7.0, in this version of the protocol. */
    public static RedisComparisonFixture redis(int version) throws IOException {
        return beside("redis-server", version);
    }

    /** Beside Valkey, for what Redis 7.0 lacks. */
    public static RedisComparisonFixture valkey(int version) throws IOException {
        return beside("valkey-server", version);
    }

    private static synchronized RedisComparisonFixture beside(String program, int version) throws IOException {
        RedisProcess peer = RUNNING.get(program);
        if (peer == null) {
            peer = RedisProcess.start(program);
            assumeTrue(peer != null, program + " is not installed, so there is nothing to compare with");
            RUNNING.put(program, peer);
            Runtime.getRuntime().addShutdownHook(new Thread(Objects.requireNonNull(peer)::close));
        }
        if (server == null) {
            server = RespTestServer.start();
        }
        return new RedisComparisonFixture(server.port(), peer.port(), version);
    }

    /** Numbers from the seed that a failure prints. */
    public SplittableRandom random() {
        return new SplittableRandom(SEED + version);
    }

    public RawRespConnection ours() {
        return ours;
    }

    public RawRespConnection theirs() {
        return theirs;
    }

    /** Compares the replies to a command, and returns ours. */
    public String same(String... command) throws IOException {
        return same(
                command[0].equalsIgnoreCase("TTL") ? RedisComparisonFixture::asItWasSet : UnaryOperator.identity(),
                command);
    }

    /** Rounds a time to live up, since the two servers are asked at different moments. */
    private static String asItWasSet(String reply) {
        return reply.matches(":[1-9]\\d*\r\n")
                ? Math.ceilDiv(Long.parseLong(reply.strip().substring(1)), TTL_STEP_SECONDS) + " steps"
                : reply;
    }

    /** Compares the replies after both have been brought into a form, for example {@link #unordered}. */
    public String same(UnaryOperator<String> form, String... command) throws IOException {
        String expected = theirs.call(command);
        String actual = ours.call(command);
        if (!actual.equals(expected)) {
            assertThat(form.apply(actual))
                    .as("RESP%d, seed %d: %s", version, SEED, List.of(command))
                    .isEqualTo(form.apply(expected));
        }
        return actual;
    }

    /** Compares the commands of a resource, one a line. A first word {@code ~} or {@code ~2} allows any order of elements or pairs. */
    public void play(String resource) throws IOException {
        for (List<String> line : RedisComparisonTest.script(resource)) {
            int width = line.isEmpty() ? -1 : List.of("~", "~2").indexOf(line.getFirst()) + 1;
            if (width > 0) {
                same(unordered(width), line.subList(1, line.size()).toArray(String[]::new));
            } else if (width == 0) {
                same(line.toArray(String[]::new));
            }
        }
    }

    /** Sorts a flat reply of strings without line breaks, in groups of this many elements. */
    public static UnaryOperator<String> unordered(int width) {
        return reply -> {
            List<String> lines = List.of(reply.split("\r\n", -1));
            List<String> groups = new ArrayList<>();
            for (int at = 1; at < lines.size(); at += 2 * width) {
                groups.add(String.join(" ", lines.subList(at, Math.min(at + 2 * width, lines.size()))));
            }
            Collections.sort(groups);
            return lines.getFirst() + groups;
        };
    }

    @Override
    public void close() throws IOException {
        try (ours) {
            theirs.close();
        }
    }
}
