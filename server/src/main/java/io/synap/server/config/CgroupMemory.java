package io.synap.server.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the memory limits of a process's cgroup and of all its ancestors. Immutable. Each call reads the files again,
 * because limits can change.
 *
 * <p>The JDK ignores {@code memory.high}, and with cgroup v2 also the ancestors, such as a systemd slice. Source: the
 * kernel's cgroup-v2.rst.
 */
final class CgroupMemory {
    private static final String SOCKET_KEY = "sock ";

    private final List<Path> limitFiles = new ArrayList<>();

    /** The {@code memory.stat} files of cgroup v2, from the process's group upwards. */
    private final List<Path> statFiles = new ArrayList<>();

    /**
     * @param membership the process's file {@code cgroup}, whose lines are {@code ID:CONTROLLERS:PATH}
     * @param mount the mount point of cgroup v2, or the directory with those of the v1 controllers
     */
    CgroupMemory(Path membership, Path mount) {
        for (String line : readLines(membership)) {
            String[] fields = line.split(":", 3);
            if (fields.length < 3) {
                continue;
            }
            if (fields[1].isEmpty()) {
                for (Path group : groupAndAncestors(mount, fields[2])) {
                    limitFiles.add(group.resolve("memory.max"));
                    limitFiles.add(group.resolve("memory.high"));
                    statFiles.add(group.resolve("memory.stat"));
                }
            } else if (List.of(fields[1].split(",", -1)).contains("memory")) {
                for (Path group : groupAndAncestors(mount.resolve("memory"), fields[2])) {
                    limitFiles.add(group.resolve("memory.limit_in_bytes"));
                }
            }
        }
    }

    /** Returns the lowest limit at which the kernel throttles or kills the process; {@link Long#MAX_VALUE} if there is none. */
    long limitBytes() {
        long lowest = Long.MAX_VALUE;
        for (Path file : limitFiles) {
            for (String line : readLines(file)) {
                lowest = Math.min(lowest, parseBytes(line, Long.MAX_VALUE));
            }
        }
        return lowest;
    }

    /**
     * Returns the memory of the kernel's socket buffers in the nearest group with a memory controller. It is 0 with
     * cgroup v1, which does not count them against the memory limit.
     */
    long socketBytes() {
        for (Path file : statFiles) {
            for (String line : readLines(file)) {
                if (line.startsWith(SOCKET_KEY)) {
                    return parseBytes(line.substring(SOCKET_KEY.length()), 0);
                }
            }
        }
        return 0;
    }

    /** A container may see the path that its group has on the host. Then only the root exists, and is that group. */
    private static List<Path> groupAndAncestors(Path root, String path) {
        Path group;
        try {
            group = Path.of(root.toString(), path).normalize();
        } catch (InvalidPathException e) {
            // The locale cannot encode the group's name.
            group = root;
        }
        List<Path> groups = new ArrayList<>();
        for (; group != null && group.startsWith(root); group = group.getParent()) {
            groups.add(group);
        }
        return groups;
    }

    /** Returns the fallback for the word {@code max}, and for a number above the range of a long. */
    private static long parseBytes(String text, long fallback) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            return fallback;
        }
    }

    /** Returns no lines if the file cannot be read, as on macOS, or in a group without the memory controller. */
    private static List<String> readLines(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }
}
