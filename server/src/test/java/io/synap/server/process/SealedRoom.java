package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient.ErrorReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A room that seals all it can, and the events that it must have. Confined to the test's thread. */
public final class SealedRoom {
    /** Sends a command to one server; the reply is null if it does not answer. */
    @FunctionalInterface
    public interface Redis {
        @Nullable
        Object call(String... command);
    }

    /** So many events make a file. */
    public static final int EVENTS_PER_RUN = 3;

    private static final int RANDOM_BYTES = 67_500;
    private static final Pattern FILES = Pattern.compile("sealed_files:(\\d+)");

    private final String name;

    /** The seeds of the values, by the first part of the id. */
    private final TreeMap<Long, Long> events = new TreeMap<>();

    private long next = 1;

    public SealedRoom(String name, Redis leader) {
        this.name = name;
        Eventually.untilAskingRarely(() -> leader.call("SCONFIGURE", name, "MEMORYBYTES", "1") instanceof String);
    }

    /** An incompressible value. */
    public static String value(long seed) {
        byte[] bytes = new byte[RANDOM_BYTES];
        new Random(seed).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    /** The id of the next event has this first part. */
    public long next() {
        return next;
    }

    /** Appends events until the leader has so many more files. It waits for each, or the leader could seal two runs as one. */
    public void append(Redis leader, int runs) {
        if (next == 1) {
            // The last event stays in memory.
            appendEvent(leader);
        }
        for (int run = 0; run < runs; run++) {
            long before = fileCount(leader);
            for (int i = 0; i < EVENTS_PER_RUN; i++) {
                appendEvent(leader);
            }
            Eventually.until(() -> fileCount(leader) > before);
        }
    }

    /** It repeats an append whose outcome is unknown. */
    private void appendEvent(Redis leader) {
        String id = next + "-0";
        long seed = next + name.hashCode();
        Eventually.untilAskingRarely(() -> {
            Object reply = leader.call("XADD", name, id, "v", value(seed));
            return id.equals(reply) || String.valueOf(reply).contains("equal or smaller");
        });
        events.put(next++, seed);
    }

    private static long fileCount(Redis server) {
        Matcher count = FILES.matcher(String.valueOf(server.call("INFO", "everything")));
        return count.find() ? Long.parseLong(count.group(1)) : 0;
    }

    public void remove(Redis leader, long event) {
        assertThat(leader.call("XDEL", name, event + "-0")).isEqualTo(1L);
        events.remove(event);
    }

    /** Removes all earlier events. */
    public void trimTo(Redis leader, long event) {
        Eventually.untilAskingRarely(() -> leader.call("XTRIM", name, "MINID", event + "-0") instanceof Long);
        events.headMap(event).clear();
    }

    /** The reply to reading the whole room. */
    public @Nullable Object read(Redis server) {
        return server.call("XRANGE", name, "-", "+");
    }

    /** Waits until the server has as many events, and then compares one reply with all of them. */
    public void assertServedBy(Redis server) {
        Eventually.untilAskingRarely(() -> Long.valueOf(events.size()).equals(server.call("XLEN", name)));
        List<Object> expected = new ArrayList<>();
        events.forEach((id, seed) -> expected.add(List.of(id + "-0", List.of("v", value(seed)))));
        // After a full sync, a member restarts. It closes its connections, and then redirects until it has caught up.
        AtomicReference<@Nullable Object> lastReply = new AtomicReference<>();
        Eventually.untilAskingRarely(() -> {
            lastReply.set(read(server));
            return lastReply.get() != null && !isRedirect(lastReply.get());
        });
        Object reply = lastReply.get();
        assertThat(expected.equals(reply))
                .as("the events of %s, instead of %.300s", name, reply)
                .isTrue();
    }

    private static boolean isRedirect(@Nullable Object reply) {
        return reply instanceof ErrorReply error && error.message().startsWith("MOVED ");
    }

    /** The names of the history files in a data directory, sorted. */
    public static List<String> files(Path data) {
        String[] names = data.resolve("history").toFile().list();
        return names == null
                ? List.of()
                : Stream.of(names)
                        .filter(each -> HistoryFileId.parse(each) != null)
                        .sorted()
                        .toList();
    }

    /** Waits until all directories have the same files, at least so many, and returns their names. */
    public static List<String> awaitSameFiles(int countMin, Path... directories) {
        List<String> same = new ArrayList<>();
        Eventually.until(() -> {
            same.clear();
            same.addAll(files(directories[0]));
            return same.size() >= countMin
                    && Stream.of(directories).allMatch(each -> files(each).equals(same));
        });
        return same;
    }

    public static Path file(Path data, String name) {
        return data.resolve("history").resolve(name);
    }

    /** Changes a bit in the middle of a file. */
    public static void damage(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }
}
