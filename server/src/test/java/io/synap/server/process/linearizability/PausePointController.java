package io.synap.server.process.linearizability;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.JavaAgents;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Holds threads and Raft RPCs of the members whose data folders are in one folder. Thread-safe. The test and each member's
 * {@link PauseAgent} share its state through files, so a pause outlasts a restart.
 */
final class PausePointController {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final String UNGUARDED = "unguarded";
    private static final String LEADERS = "leaders";

    private final Path folder;

    PausePointController(Path parent) {
        this.folder = parent.resolve("pauses");
    }

    // --- The test ---

    /** Gives the agent to the members that start from here on. */
    static PausePointController install(Path parent) throws IOException {
        PausePointController pauses = new PausePointController(parent);
        Files.createDirectories(pauses.folder);
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            JavaAgents.add(PauseAgent.class, parent.resolve("n" + i));
        }
        return pauses;
    }

    /** The members start without their {@code RaftTermGuard}. */
    PausePointController withoutTermGuard() throws IOException {
        Files.createFile(folder.resolve(UNGUARDED));
        return this;
    }

    /** Holds the first thread of these members that reaches a point. */
    void arm(PausePoint point, int... members) throws IOException {
        Files.deleteIfExists(held(point));
        for (int each : members) {
            Files.writeString(armed(point, "n" + each), "");
        }
    }

    /** As {@link #arm}, from when the member receives the entry with the first of the {@link RoomOffsetWorkload}. */
    void armAtFirstEvent(PausePoint point, int member) throws IOException {
        arm(point);
        Files.createSymbolicLink(deferred("n" + member), armed(point, "n" + member));
    }

    /** As {@link #cut}, from that entry on. */
    void cutAtFirstEvent(int from, int to) throws IOException {
        Files.createSymbolicLink(deferred("n" + to), link("n" + from, "n" + to));
    }

    boolean isHeld(PausePoint point) {
        return Files.isSymbolicLink(held(point));
    }

    int heldMember(PausePoint point) throws IOException {
        return Integer.parseInt(Files.readSymbolicLink(held(point)).toString().substring(1));
    }

    void release(PausePoint point) throws IOException {
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            Files.deleteIfExists(armed(point, "n" + i));
        }
    }

    /** Delays the RPCs from one member to another until {@link #heal}. Replies to earlier ones still arrive. */
    void cut(int from, int to) throws IOException {
        Files.writeString(link("n" + from, "n" + to), "");
    }

    /** Cuts the links of a member, and heals those between the others. */
    void isolate(int member) throws IOException {
        for (int other = 0; other < ClusterProcesses.COUNT; other++) {
            cut(member, other);
            cut(other, member);
        }
        healExcept(member);
    }

    void heal() throws IOException {
        healExcept(-1);
    }

    private void healExcept(int member) throws IOException {
        for (int from = 0; from < ClusterProcesses.COUNT; from++) {
            Files.deleteIfExists(deferred("n" + from));
            for (int to = 0; to < ClusterProcesses.COUNT; to++) {
                if (from != member && to != member) {
                    Files.deleteIfExists(link("n" + from, "n" + to));
                }
            }
        }
    }

    /** The members that have become the leader, by term. */
    NavigableMap<Long, Set<String>> leaders() throws IOException {
        NavigableMap<Long, Set<String>> byTerm = new TreeMap<>();
        for (String line : Files.readAllLines(folder.resolve(LEADERS))) {
            String[] words = line.split(" ", 2);
            byTerm.computeIfAbsent(Long.parseLong(words[0]), _ -> new TreeSet<>())
                    .add(words[1]);
        }
        return byTerm;
    }

    // --- The members ---

    boolean hasTermGuard() {
        return !Files.exists(folder.resolve(UNGUARDED));
    }

    void reach(PausePoint point, String member) throws IOException {
        if (Files.exists(armed(point, member)) && claim(point, member)) {
            awaitDeletion(armed(point, member));
        }
    }

    private boolean claim(PausePoint point, String member) throws IOException {
        try {
            // A link gets its name and its content in one step.
            Files.createSymbolicLink(held(point), Path.of(member));
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        }
    }

    void receive(String from, String to, Supplier<String> content) throws IOException {
        if (Files.isSymbolicLink(deferred(to)) && content.get().contains(RoomOffsetWorkload.FIRST)) {
            // This creates the file that the link names.
            Files.writeString(deferred(to), "");
        }
        awaitDeletion(link(from, to));
    }

    void leads(String member, long term) throws IOException {
        Files.writeString(
                folder.resolve(LEADERS),
                term + " " + member + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    /** A thread that gets no CPU notices an interrupt only afterwards. */
    private static void awaitDeletion(Path file) {
        boolean interrupted = false;
        while (Files.exists(file)) {
            interrupted |= Thread.interrupted();
            LockSupport.parkNanos(POLL_NANOS);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private Path armed(PausePoint point, String member) {
        return folder.resolve(point + "-" + member);
    }

    private Path deferred(String member) {
        return folder.resolve("deferred-" + member);
    }

    private Path held(PausePoint point) {
        return folder.resolve(point + "-held");
    }

    private Path link(String from, String to) {
        return folder.resolve("cut-" + from + "-" + to);
    }
}
