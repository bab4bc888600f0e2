package io.synap.server.core.node;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The maximum number of connections of the process, over all transports and servers in it. Each connection needs an
 * open file and some heap, and the log, snapshots and backups must always be able to open a file. Thread-safe. The
 * limits belong to the process, so this state is static.
 */
public final class ConnectionLimit {
    /** Files for snapshots, backups, libraries and metrics, and for connections that are refused with a message. */
    static final int RESERVED_FILES = 48;

    /** The heap of a connection, and the heap that is reserved for everything else. */
    private static final long HEAP_BYTES_EACH = 8 << 10;

    private static final long OTHER_HEAP_BYTES = 44L << 20;

    /** The number of connections that is always allowed by the heap. */
    private static final int LEAST_BY_HEAP = 100;

    /** The number of connections above the limit that are accepted only to reply with an error. */
    public static final int TOLD_MAX = 16;

    private static final AtomicInteger OPEN = new AtomicInteger();
    private static volatile int byFiles = Integer.MAX_VALUE;
    private static volatile int byHeap = Integer.MAX_VALUE;

    private ConnectionLimit() {}

    /**
     * Calculates the limit. Must be called when all services are loaded, before the first client connects.
     *
     * @param logFiles maximum number of open segments of the log
     * @return the maximum number of connections; not positive if there can be none
     */
    public static int measure(long logFiles) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            long others = system.getOpenFileDescriptorCount() - OPEN.get();
            byFiles = capacityByFiles(system.getMaxFileDescriptorCount(), others + logFiles);
            byHeap = capacityByHeap(Runtime.getRuntime().maxMemory());
        }
        return max();
    }

    static int capacityByHeap(long heapBytes) {
        long room = Math.max(LEAST_BY_HEAP, (heapBytes - OTHER_HEAP_BYTES) / HEAP_BYTES_EACH);
        return (int) Math.min(Integer.MAX_VALUE, room);
    }

    /** @param filesMax not positive if there is no limit */
    static int capacityByFiles(long filesMax, long others) {
        return filesMax <= 0
                ? Integer.MAX_VALUE
                : (int) Math.min(Integer.MAX_VALUE, filesMax - others - RESERVED_FILES);
    }

    /** Counts a new connection. Returns by how many the limit is exceeded, 0 if it is not. */
    public static int opened(DataNode node) {
        return Math.max(0, OPEN.incrementAndGet() - Math.min(byFiles / filesEach(node), byHeap));
    }

    /** A member of a cluster can open a connection for each client: to its leader, and to that of each other group. */
    private static int filesEach(DataNode node) {
        if (node.leadership() == null) {
            return 1;
        }
        return (node.role() == ReplicationRole.PRIMARY ? 1 : 2)
                + node.groups().others().size();
    }

    /** Counts the end of a connection. */
    public static void closed() {
        OPEN.decrementAndGet();
    }

    /** The maximum number of connections. */
    public static int max() {
        return Math.min(byFiles, byHeap);
    }
}
