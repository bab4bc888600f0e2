package io.synap.logs.admin.benchmark;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One benchmark run, in its stored and displayed form. Immutable.
 *
 * @param durationMs the time limit for measuring each operation
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record BuiltInBenchmarkRun(
        String id,
        String status,
        long startedMs,
        List<String> families,
        int clients,
        int valueBytes,
        long durationMs,
        List<Result> results,
        @Nullable String error) {
    static final String RUNNING = "running";
    static final String COMPLETED = "completed";
    static final String CANCELLED = "cancelled";
    static final String FAILED = "failed";

    static final String MEASURES = "Calls of the Java client inside the server, on one shard, beside the load of other"
            + " clients. They include the engine and the operation log, but no network and no parsing of requests.";

    /**
     * The results of one operation.
     *
     * @param slowerPercent the increase in time per call, relative to the run {@code comparedWith}
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Result(
            String operation,
            long count,
            long perSecond,
            double p50Ms,
            double p99Ms,
            double maxMs,
            @Nullable String comparedWith,
            @Nullable Double slowerPercent,
            @Nullable String verdict) {
        Result comparedTo(String run, Result earlier) {
            // Compute the slowdown in percent, rounded to one decimal.
            double slower = Math.round(1000.0 * earlier.perSecond / perSecond - 1000) / 10.0;
            String newVerdict =
                    slower >= 50 ? "critical" : slower >= 25 ? "regression" : slower >= 20 ? "warning" : "ok";
            return new Result(operation, count, perSecond, p50Ms, p99Ms, maxMs, run, slower, newVerdict);
        }

        /** Formats {@code slowerPercent} for display, or returns an empty string if there is no baseline run. */
        String formatChange() {
            return slowerPercent == null ? "" : String.format(Locale.ROOT, "%+.1f %%", slowerPercent);
        }
    }

    boolean inProgress() {
        return status.equals(RUNNING);
    }

    /**
     * Returns a copy with the result appended. The result is compared with the latest completed run that had the same
     * settings.
     *
     * @param earlier the previous runs, newest first
     */
    BuiltInBenchmarkRun withResult(Result result, List<BuiltInBenchmarkRun> earlier) {
        Result compared = earlier.stream()
                .filter(run -> run.status.equals(COMPLETED)
                        && run.clients == clients
                        && run.valueBytes == valueBytes
                        && run.durationMs == durationMs)
                .flatMap(run -> run.find(result.operation).map(old -> result.comparedTo(run.id, old)).stream())
                .findFirst()
                .orElse(result);
        List<Result> all = Stream.concat(results.stream(), Stream.of(compared)).toList();
        return new BuiltInBenchmarkRun(id, status, startedMs, families, clients, valueBytes, durationMs, all, error);
    }

    private Optional<Result> find(String operation) {
        return results.stream()
                .filter(result -> result.operation.equals(operation))
                .findFirst();
    }

    BuiltInBenchmarkRun ended(String finalStatus, @Nullable String reason) {
        return new BuiltInBenchmarkRun(
                id, finalStatus, startedMs, families, clients, valueBytes, durationMs, results, reason);
    }
}
