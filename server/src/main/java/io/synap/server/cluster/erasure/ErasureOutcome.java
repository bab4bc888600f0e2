package io.synap.server.cluster.erasure;

import io.synap.server.cluster.erasure.ErasureReport.Copy;
import java.util.List;
import java.util.function.Function;

/**
 * The outcome of an erasure on one or more servers. Immutable.
 *
 * @param servers the servers that have finished
 * @param replicaNames the names under which those servers replicate, as spares and in a full sync
 * @param obstacles one sentence for each server or group that has not finished
 */
record ErasureOutcome(List<String> servers, List<String> replicaNames, List<Copy> copies, List<String> obstacles) {
    static ErasureOutcome blocked(String subject, String obstacle) {
        return new ErasureOutcome(List.of(), List.of(), List.of(), List.of(subject + ": " + obstacle));
    }

    static ErasureOutcome ofCopies(List<Copy> copies) {
        return new ErasureOutcome(List.of(), List.of(), copies, List.of());
    }

    static ErasureOutcome merge(List<ErasureOutcome> parts) {
        return new ErasureOutcome(
                concat(parts, ErasureOutcome::servers),
                concat(parts, ErasureOutcome::replicaNames),
                concat(parts, ErasureOutcome::copies),
                concat(parts, ErasureOutcome::obstacles));
    }

    private static <T> List<T> concat(List<ErasureOutcome> parts, Function<ErasureOutcome, List<T>> field) {
        return parts.stream().map(field).flatMap(List::stream).toList();
    }

    /** Returns the report, without the replicas that are erased servers themselves. */
    ErasureReport toReport() {
        return new ErasureReport(
                servers,
                copies.stream()
                        .filter(copy ->
                                copy.kind() != ErasureReport.Kind.REPLICA || !replicaNames.contains(copy.name()))
                        .toList());
    }
}
