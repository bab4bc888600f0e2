package io.synap.monitoring.trace;

import static io.synap.monitoring.descriptor.TraceDescriptors.FROM;
import static io.synap.monitoring.descriptor.TraceDescriptors.LIMIT;
import static io.synap.monitoring.descriptor.TraceDescriptors.TIMEOUT_MS;
import static io.synap.monitoring.descriptor.TraceDescriptors.TO;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The results and limits of one trace search. Each source (requests, events, jobs, messages and logs) has its own
 * result limit and time budget. Confined to one thread.
 */
final class TraceSearchState {
    /** A source whose results are incomplete, with the reason. */
    record Gap(String source, String reason) {}

    /** A paged scan of a room, queue or project. */
    interface Scan {
        /** Reads one page and returns whether more pages remain. */
        boolean readNextPage();
    }

    final ExtensionRequest.Caller caller;
    /** The projects that the caller may read. */
    final List<String> projects;

    final long fromMillis;
    final long toMillis;
    final Set<Gap> gaps = new LinkedHashSet<>();

    private final int limit;
    private final Duration sourceTimeout;
    private final Map<String, TraceTreeNode> nodes = new LinkedHashMap<>();
    private final Map<TraceTreeNode.Kind, Integer> counts = new EnumMap<>(TraceTreeNode.Kind.class);
    private long deadlineNanos;

    TraceSearchState(ExtensionRequest request, List<String> projects) {
        request.checkTimeRange();
        this.caller = request.caller();
        this.projects = projects;
        fromMillis = request.time(FROM, Long.MIN_VALUE);
        toMillis = request.time(TO, Long.MAX_VALUE);
        limit = (int) request.integer(LIMIT, 200);
        sourceTimeout = Duration.ofMillis(request.integer(TIMEOUT_MS, 2000));
    }

    /**
     * Adds a node and returns false if the limit for its kind is exceeded. Callers pass only readable nodes, so others
     * never count toward the limit.
     */
    boolean add(TraceTreeNode node) {
        if (node.timeMillis < fromMillis || node.timeMillis >= toMillis || nodes.containsKey(node.key)) {
            return true;
        }
        if (counts.merge(node.kind, 1, Integer::sum) > limit) {
            markIncomplete(node.kind, "limit");
            return false;
        }
        nodes.put(node.key, node);
        return true;
    }

    Collection<TraceTreeNode> nodes() {
        return nodes.values();
    }

    List<TraceTreeNode> nodes(TraceTreeNode.Kind kind) {
        return nodes.values().stream().filter(node -> node.kind == kind).toList();
    }

    void markIncomplete(TraceTreeNode.Kind kind, String reason) {
        gaps.add(new Gap(kind.text() + "s", reason));
    }

    /** Returns the remaining time budget of the current source. */
    Duration remainingTime() {
        return Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    }

    /** Runs the scans round-robin, so that a large scan cannot starve the others. A scan may enqueue more scans. */
    void run(TraceTreeNode.Kind kind, Deque<Scan> scans) {
        deadlineNanos = System.nanoTime() + sourceTimeout.toNanos();
        while (!scans.isEmpty() && counts.getOrDefault(kind, 0) <= limit && !caller.isDisconnected()) {
            if (remainingTime().isZero()) {
                markIncomplete(kind, "time");
                return;
            }
            Scan scan = scans.remove();
            try {
                if (scan.readNextPage()) {
                    scans.add(scan);
                }
            } catch (SynapClientException e) {
                if (isOnOtherShardGroup(e)) {
                    markIncomplete(kind, "other_group");
                } else if (!e.is(ErrorCode.QUEUE_NOT_FOUND) && !e.is(ErrorCode.ROOM_NOT_FOUND)) {
                    throw e;
                }
            }
        }
    }

    void run(TraceTreeNode.Kind kind, Stream<Scan> scans) {
        run(kind, new ArrayDeque<>(scans.toList()));
    }

    /** Whether a call has failed because another shard group is unavailable or too old, or cannot send so large a page. */
    static boolean isOnOtherShardGroup(SynapClientException failed) {
        return failed.is(ErrorCode.MOVED)
                || failed.is(ErrorCode.SHARD_MOVING)
                || failed.is(ErrorCode.NO_LEADER)
                || failed.is(ErrorCode.REPLY_TOO_LARGE)
                || failed.is(ClientFault.DEADLINE_PASSED);
    }
}
