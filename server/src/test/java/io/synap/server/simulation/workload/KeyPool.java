package io.synap.server.simulation.workload;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The keys of a workload with their histories, which are checked after every reply. Confined to simulated threads.
 *
 * <p>A key with a full history is replaced and never written again. So its final read detects a lost or late write that
 * a further write would have hidden.
 */
final class KeyPool {
    private final WorkloadContext context;
    private final Supplier<List<String>> newKeys;
    private final Function<String, KeyOperation> read;
    private final List<KeyHistory> histories = new ArrayList<>();
    private final Map<Integer, KeyHistory> active = new HashMap<>();
    private final Map<Request, KeyHistory> abandonedWrites = new LinkedHashMap<>();
    private final ClusterClient auditor;

    KeyPool(WorkloadContext context, Supplier<List<String>> newKeys, Function<String, KeyOperation> read) {
        this.context = context;
        this.newKeys = newKeys;
        this.read = read;
        auditor = new ClusterClient(context, "auditor").timeout(500).retries(3);
    }

    void start() {
        context.spawn(auditor.name, () -> {
            while (!context.isStopping()) {
                Thread.sleep(1000);
                auditFencedWrites();
            }
        });
    }

    /** Reads a key as soon as an abandoned write to it is fenced, so that a later read exposes a late effect. */
    private void auditFencedWrites() throws InterruptedException {
        Set<KeyHistory> affected = new LinkedHashSet<>();
        for (Request write : abandonedWrites.keySet().stream()
                .filter(context.sessions::isFenced)
                .toList()) {
            write.end = context.timestamp();
            affected.add(requireNonNull(abandonedWrites.remove(write)));
            context.count("fenced writes");
        }
        for (KeyHistory history : affected) {
            read(auditor, history);
        }
    }

    /** Returns the current key with this index. */
    KeyHistory get(int index) {
        KeyHistory history = active.get(index);
        if (history == null || history.isFull()) {
            history = add(newKeys.get());
            active.put(index, history);
        }
        return history;
    }

    /** Adds keys that the caller has named. */
    KeyHistory add(List<String> keys) {
        histories.add(new KeyHistory(keys));
        return histories.getLast();
    }

    void read(ClusterClient client, KeyHistory history) throws InterruptedException {
        var _ = execute(client, history, List.of(read.apply(context.pick(history.keys))));
    }

    /** Executes and checks a pipeline, and returns its last request. */
    Request execute(ClusterClient client, KeyHistory history, List<KeyOperation> operations)
            throws InterruptedException {
        List<Request> requests = new ArrayList<>();
        for (KeyOperation operation : operations) {
            requests.add(client.prepare(operation.command()));
            history.add(operation, requests.getLast());
        }
        client.execute(requests);
        requests.forEach(request -> fenceLostWrites(history, request, client.transport()));
        history.check();
        for (Request request : requests) {
            if (request.outcome == Request.Outcome.UNKNOWN
                    && request.abandonedAt != Request.NEVER
                    && request.command.retry() != Command.Retry.ALWAYS) {
                abandonedWrites.put(request, history);
            }
        }
        return requests.getLast();
    }

    private void fenceLostWrites(KeyHistory history, Request later, ClusterClient.Transport transport) {
        abandonedWrites.forEach((lost, itsHistory) -> {
            if (itsHistory.equals(history)
                    && lost.fencedBy == null
                    && MemberSessionExpiry.isFencedBy(lost, later, transport)) {
                lost.fencedBy = later;
                context.count("writes after lost ones");
            }
        });
    }

    void verify() throws InterruptedException {
        for (KeyHistory history : histories) {
            for (String key : history.keys) {
                KeyOperation operation = read.apply(key);
                history.add(operation, auditor.callUntilSuccess(operation.command()));
            }
            history.check();
        }
    }
}
